using System.Collections.Immutable;
using Cloud.Duties;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Events;

namespace Cloud.Consensus.Ports;

/// <summary>Sends proposals and transactions to the other processes, and does not wait for delivery.</summary>
/// <remarks>The members for transactions run in the silo's turns. All others may be called from any thread.</remarks>
internal interface IGossip
{
    /// <summary>Starts to receive, and starts the transport's own loops. Called once, in the silo's turns.</summary>
    void Start(ITransportInbox inbox, DutyLoops loops);

    /// <summary>A slot's tally has said what it has, and who takes part in the slot.</summary>
    void OnEntered(SlotSnapshot slot);

    /// <summary>Sends a flashblock that is durable.</summary>
    void Announce(Flashblock flashblock);

    /// <summary>Sends a sealed chunk, given as <see cref="IHandover.ForTally"/> returned it.</summary>
    void Announce(ChunkProposal proposal);

    /// <summary>Sends skips. They span slots, so each process counts them itself.</summary>
    void Announce(ImmutableArray<Skip> skips);

    /// <summary>Sends a batch's certificate, and the batch to those who may lack it.</summary>
    void Announce(BatchCertificate certificate, Batch batch, bool isRepeated);

    /// <summary>Queues a transaction that was submitted here, until <see cref="Flush"/> at the latest.</summary>
    void Offer(ReplicaEvent.TransactionAccepted accepted, TransactionRoute route);

    /// <summary>Nobody knows any more which of the pool's transactions the others have.</summary>
    void OfferPoolAgain();

    /// <summary>Sends the queued transactions.</summary>
    /// <returns>How long the next ones have to gather, for links that limit the rate of frames.</returns>
    TimeSpan Flush();
}
