using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Pool;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Batches;
using Cloud.Replica.Events;
using Cloud.Replica.Head;
using Cloud.Replica.Options;
using Cloud.Replica.Views;

namespace Cloud.Replica.Node;

/// <summary>What every duty may read of a replica. <see cref="ReplicaNode"/> describes the members.</summary>
internal interface IReplicaReader
{
    ReplicaOptions Options { get; }

    ReplicaView View { get; }

    ReplicaEvents Events { get; }

    TransactionPool Pool { get; }

    BatchStore? Batches { get; }

    AcceptedLists? Lists { get; }

    RunAheadGuard? RunAhead { get; }

    ImmutableArray<Flashblock> FindFlashblocks(ulong slot, uint chunk);

    /// <summary>The flashblock of a chunk that gives a block; null if it is not here.</summary>
    Flashblock? FindFlashblock(ulong slot, uint chunk, Hash256 block);

    ImmutableArray<Bytes> FindTransactions(ReadOnlySpan<Hash256> hashes);

    Task<LockCertificate?> FindLockAsync(ulong slot);

    Task<L1Tip> FindL1TipAsync();

    Task<CheckpointProposal?> FindProposalAsync(ulong slot, Hash256 checkpoint);
}
