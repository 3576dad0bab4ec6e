namespace Cloud.Storage;

/// <summary>What an operator is told to do about damaged data. No remedy touches keys or slashing protection.</summary>
public static class StorageRemedy
{
    /// <summary>For blocks, state and journal. They depend on each other, so they are only rebuilt together.</summary>
    public const string Rebuild =
        "A node repairs this by itself when it finds it. By hand: stop the process, move the whole folders replica, "
        + "follower and claim (of a prover: state), and the folder of this file, out of the data folder, and start it "
        + "again: it rebuilds them from L1. Leave all other files: they hold the keys, the blobs and the slashing "
        + "protection.";

    /// <summary>For data that L1 cannot rebuild, such as the slashing-protection database.</summary>
    public const string Restore =
        "Do not delete it or replace it with an older copy: validators could sign twice. A node repairs this by itself "
        + "when it finds it. By hand: stop the process, make a new data folder with cloud backup and cloud restore, "
        + "copy the folder blobs into it, and start there.";

    /// <summary>For the incidents and proofs of a gateway.</summary>
    public const string Salvage =
        "A node repairs this by itself when it finds it, and keeps the intact records. By hand: stop the process, and "
        + "restore the folder status from a copy or move it out of the data folder.";
}
