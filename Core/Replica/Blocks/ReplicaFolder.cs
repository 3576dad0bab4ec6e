namespace Cloud.Replica.Blocks;

/// <summary>Where a node keeps what L1 can rebuild.</summary>
public static class ReplicaFolder
{
    /// <summary>The replica's folder in a data folder.</summary>
    public const string Name = "replica";

    /// <summary>The folder of the gateway's address index, in the replica's.</summary>
    internal const string AddressesName = "addresses";

    /// <summary>The folder of the blocks before a snapshot, as far as they are restored.</summary>
    internal const string EarlierBlocksName = "earlier-blocks";

    internal static string ChainOf(string replica) => Path.Combine(replica, "chain");

    internal static string JournalOf(string replica) => Path.Combine(replica, "journal");

    internal static string BlocksOf(string replica) => Path.Combine(ChainOf(replica), "blocks");

    internal static string EarlierBlocksOf(string replica) => Path.Combine(ChainOf(replica), EarlierBlocksName);

    internal static string StateOf(string replica) => Path.Combine(ChainOf(replica), "state");
}
