using Cloud.Consensus.Signing;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Ports;

/// <summary>What a slot's proposer leaves for other processes, and takes over from them. Thread-safe.</summary>
internal interface IHandover
{
    /// <summary>The form in which a chunk's tally keeps the chunk for other replicas.</summary>
    ChunkProposal ForTally(ChunkProposal proposal);

    /// <summary>
    /// That form, from this process's batches, for a chunk that came without bodies; null if it fails.
    /// </summary>
    ChunkProposal? FromBatches(ChunkProposal outline) => outline;

    /// <summary>Brings into the replica what the proposer signed for the slot in another process.</summary>
    Task TakeOverAsync(ulong slot, Address proposer, ISigningLedger ledger, CancellationToken cancellationToken);

    /// <summary>Makes sure that no other process begins a slot of this installation any more.</summary>
    /// <returns>False if one may have begun it.</returns>
    Task<bool> EndUnusedAsync(ulong slot, Address proposer, CancellationToken cancellationToken);
}
