using static System.FormattableString;

namespace Cloud.Load.Age;

/// <summary>How old a made chain is. Checkpoint n is that of slot n, and all have the same number of blocks.</summary>
/// <param name="Blocks">Blocks after block 0.</param>
/// <param name="Checkpoints">Checkpoints; all are proven.</param>
/// <param name="Accounts">Accounts that transactions create.</param>
/// <param name="Deposits">Messages from L1, spread evenly over the checkpoints.</param>
internal sealed record ChainSize(int Blocks, int Checkpoints, int Accounts, int Deposits)
{
    private const int LongestLogQuery = 10_000;
    private const int FewestBlocks = 1000;
    private const int MostBlocksPerCheckpoint = 10;
    private const int MostDepositsPerCheckpoint = 64;

    internal int BlocksPerCheckpoint => Blocks / Checkpoints;

    /// <summary>The chain that this one is compared with: it has just the blocks that one log query covers.</summary>
    internal ChainSize New
    {
        get
        {
            int checkpoints = Math.Min(LongestLogQuery, Blocks / 10) / BlocksPerCheckpoint;
            return new ChainSize(checkpoints * BlocksPerCheckpoint, checkpoints, 0, 1);
        }
    }

    /// <summary>Messages that the checkpoints up to one have consumed.</summary>
    internal ulong DepositsThrough(ulong checkpoint) =>
        Math.Min((ulong)Deposits, ((checkpoint * (ulong)Deposits) + (ulong)Checkpoints - 1) / (ulong)Checkpoints);

    /// <summary>Why no chain of this size can be made; null if one can.</summary>
    internal string? FindFault() =>
        Blocks < FewestBlocks ? Invariant($"--blocks is at least {FewestBlocks}")
        : Checkpoints < 1 || Blocks % Checkpoints != 0 || BlocksPerCheckpoint > MostBlocksPerCheckpoint
            ? Invariant($"--blocks is 1 to {MostBlocksPerCheckpoint} whole times --checkpoints")
        : Accounts < 0 || Accounts / ChainTraffic.AccountsPerBlock > Blocks / 2
            ? Invariant($"--accounts is 0 to {ChainTraffic.AccountsPerBlock / 2} times --blocks")
        : Deposits < 1 || Deposits > (long)MostDepositsPerCheckpoint * Checkpoints
            ? Invariant($"--deposits is at least 1, and at most {MostDepositsPerCheckpoint} times --checkpoints")
        : null;

    public override string ToString() =>
        Invariant($"{Blocks} blocks, {Checkpoints} checkpoints, {Accounts} accounts, {Deposits} deposits");
}
