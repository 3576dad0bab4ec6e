using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Proposing;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Events;
using Cloud.Silo.Archiving;

namespace Cloud.Silo.Transports;

/// <summary>One process holds the whole committee. It sends nothing, and after a crash its journal is enough.</summary>
internal sealed class LocalTransport(LocalReplica replica, ArchiveLease? lease = null)
    : IGossip, ISyncStatus, IMembership, IHandover, ISigningHost
{
    private static readonly Task<bool> Allowed = Task.FromResult(true);

    public bool HasCaughtUp => true;

    public bool IsOnlyProcess => true;

    public bool HasPeers => false;

    /// <summary>Every client asks this process.</summary>
    public DateTimeOffset AwaitedAt => replica.Node.AwaitedAt;

    public void Start(ITransportInbox inbox, DutyLoops loops)
    {
    }

    public Task<bool> MayActAsync() => lease?.MayActAsync() ?? Allowed;

    public IFlashblockLog OpenLog(Address key, ulong slot) => new JournalLog(replica, key, slot);

    /// <summary>A remote signer's signature has left a process, and outlives a crash of this one.</summary>
    public bool NeedsIntent(IValidatorSigner key) => !key.IsInProcess;

    /// <summary>There is no other replica, so the journal is the one place of a chunk's transactions.</summary>
    public ChunkProposal ForTally(ChunkProposal proposal) => proposal.WithoutBodies();

    public Task TakeOverAsync(
        ulong slot, Address proposer, ISigningLedger ledger, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>There is no other process. Between two slots of this one, the replica decides.</summary>
    public Task<bool> EndUnusedAsync(ulong slot, Address proposer, CancellationToken cancellationToken) => Allowed;

    public void Announce(Flashblock flashblock)
    {
    }

    public void Announce(ChunkProposal proposal)
    {
    }

    public void Announce(ImmutableArray<Skip> skips)
    {
    }

    public void Announce(BatchCertificate certificate, Batch batch, bool isRepeated)
    {
    }

    public void Offer(ReplicaEvent.TransactionAccepted accepted, TransactionRoute route)
    {
    }

    public void OfferPoolAgain()
    {
    }

    public TimeSpan Flush() => TimeSpan.Zero;

    public void OnBeat()
    {
    }

    public void OnEntered(SlotSnapshot slot)
    {
    }

    public void OnCaughtUp()
    {
    }

    public bool NoteHost(Address validator, string host) => false;
}
