using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Events;

namespace Cloud.Consensus.Ports;

/// <summary>Everything that depends on where the rest of the committee runs. A process has one.</summary>
/// <remarks>
/// The duties call every member in every mode, and never ask which mode it is. The members for transactions run in the
/// silo's turns. All others may be called from any thread.
/// </remarks>
internal interface ITransport : ISigningHost
{
    /// <summary>Whether the replica has had, once since the start, what others know of the running slots.</summary>
    bool HasCaughtUp { get; }

    /// <summary>Whether other installations may know of a slot's end, so that the replica must keep it.</summary>
    bool AwaitsPeers => false;

    /// <summary>Whether a process is there now that can host this one's validators.</summary>
    bool HasPeers { get; }

    /// <summary>The latest time at which a client of any process may have waited for the next block.</summary>
    DateTimeOffset AwaitedAt { get; }

    /// <summary>How long the validators here may take to sign a flashblock before they skip some.</summary>
    TimeSpan SigningBudget { get; }

    /// <summary>Starts to receive, and starts the transport's own loops. Called once, in the silo's turns.</summary>
    void Start(ITransportInbox inbox, DutyLoops loops);

    // What outlives this process.

    /// <summary>The form in which a chunk's tally keeps the chunk for other replicas.</summary>
    ChunkProposal ForTally(ChunkProposal proposal);

    /// <summary>
    /// That form, from this process's batches, for a chunk that came without bodies; null if it fails.
    /// </summary>
    ChunkProposal? FromBatches(ChunkProposal outline) => outline;

    /// <summary>Brings into the replica what the proposer signed for the slot in another process.</summary>
    Task TakeOverAsync(ulong slot, Address proposer, ISigningLedger ledger, CancellationToken cancellationToken);

    // Proposals. Delivery is not waited for.

    /// <summary>Sends a flashblock that is durable.</summary>
    void Announce(Flashblock flashblock);

    /// <summary>Sends a sealed chunk, given as <see cref="ForTally"/> returned it.</summary>
    void Announce(ChunkProposal proposal);

    /// <summary>Sends a checkpoint, its last chunk given as <see cref="ForTally"/> returned it.</summary>
    void Announce(CheckpointProposal proposal);

    /// <summary>Sends a batch's certificate, and the batch to those who may lack it.</summary>
    void Announce(BatchCertificate certificate, Batch batch, bool isRepeated);

    // Transactions.

    /// <summary>Queues a transaction that was submitted here, until <see cref="Flush"/> at the latest.</summary>
    void Offer(ReplicaEvent.TransactionAccepted accepted, TransactionRoute route);

    /// <summary>Nobody knows any more which of the pool's transactions the others have.</summary>
    void OfferPoolAgain();

    /// <summary>Sends the queued transactions.</summary>
    /// <returns>How long the next ones have to gather, for links that limit the rate of frames.</returns>
    TimeSpan Flush();

    // What the heartbeat finds.

    /// <summary>The heartbeat has entered the running slots once more.</summary>
    void OnBeat();

    /// <summary>A slot's tally has said who takes part in the slot.</summary>
    void OnEntered(SlotSnapshot slot);

    /// <summary>The replica has all that the running slots' tallies know.</summary>
    void OnCaughtUp();

    /// <summary>A validator has answered from a process.</summary>
    /// <returns>Whether that is another one, whose death <see cref="ITransportInbox.OnPeerLost"/> will tell.</returns>
    bool NoteHost(Address validator, string host);

    /// <summary>Another silo has said whether it can take its gossip in batches.</summary>
    void NoteStandby(string silo, bool isOnStandby)
    {
    }
}
