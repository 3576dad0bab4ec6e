using Cloud.Execution.Pool;
using Cloud.Replica.Node;

namespace Cloud.Silo.Health;

/// <summary>What a replica has accepted and not finished.</summary>
internal static class ReplicaBacklog
{
    /// <summary>Whether the mempool has a transaction for the next block. One below the base fee is none.</summary>
    public static bool HasExecutable(ReplicaNode replica)
    {
        using PoolSelection selection = replica.Pool.Select(replica.Pool.Head.BaseFeePerGas);
        return selection.TryNext(out _, out _);
    }

    /// <summary>As <see cref="HasExecutable"/>, without bundles that wait for a later block.</summary>
    /// <remarks>One that waits for a time counts: it could be preconfirmed while the node stops.</remarks>
    public static bool HasDue(ReplicaNode replica) =>
        (replica.Pool.HasPlainNext || replica.Pool.HasConditionalFor(replica.Pool.Head.Number + 1, ulong.MaxValue))
        && HasExecutable(replica);
}
