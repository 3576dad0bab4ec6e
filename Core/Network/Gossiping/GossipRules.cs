using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Network.Gossiping;

/// <summary>Which messages a node accepts from its peers, and for how long. Thread-safe.</summary>
internal sealed class GossipRules(
    RollupSettings rollup,
    ICommittees committees,
    NoteRules notes,
    GossipPool pool,
    ILocal<IReplicaReader> replica,
    TimeProvider time)
{
    private const ulong EvidenceSlots = 64;

    private ConsensusTimetable Timetable => rollup.Timetable.Consensus.BetweenOperators;

    /// <summary>Whether two signatures are all the proof. Each node finds other faults in its own chain.</summary>
    internal static bool Travels(Evidence evidence) =>
        evidence is Evidence.Equivocation or Evidence.SkippedCommit;

    /// <summary>After this instant the pool forgets a message. Its slot must be near.</summary>
    /// <remarks>Whoever has signed or stored one of the agreement offers it again while it is needed.</remarks>
    internal DateTimeOffset ExpiryOf(GossipKey key) => key.Topic switch
    {
        _ when key.IsAgeless => time.GetUtcNow() + (Timetable.Timing.Slot * ConsensusTimetable.LateSlots),
        GossipTopic.CertifiedBatch when key.Chunk == 1 && time.GetUtcNow() > Timetable.AttestationDeadline(key.Slot)
            && replica.Node.Lists?.Unlocked.Contains(key.Slot) == true => time.GetUtcNow() + Timetable.Timing.Slot,
        GossipTopic.ChunkCertificate when time.GetUtcNow() > Timetable.AttestationDeadline(key.Slot + 1)
            && IsUndecided(key.Slot) => time.GetUtcNow() + Timetable.Timing.Slot,
        GossipTopic.Flashblock or GossipTopic.FlashblockVote => Timetable.ReceiveDeadline(key.Slot),
        GossipTopic.ChunkVote => Timetable.AttestationDeadline(key.Slot),
        GossipTopic.CertifiedBatch or GossipTopic.BatchOffer or GossipTopic.BatchReceipt =>
            key.Chunk == 0 && rollup.Batches is { } batches
                ? Timetable.FrameEnd(key.Slot) + batches.Rules.Lifetime
                : Timetable.AttestationDeadline(key.Slot),
        GossipTopic.Evidence => Timetable.AttestationDeadline(key.Slot + EvidenceSlots),
        _ => Timetable.AttestationDeadline(key.Slot + 1),
    } + ConsensusTimetable.ClockTolerance;

    /// <summary>Whether a message is of use now. A member could sign one for each slot that there ever was.</summary>
    internal bool IsCurrent(GossipKey key)
    {
        DateTimeOffset now = time.GetUtcNow();
        if (!rollup.IsNear(key.Slot, now) || !key.IsAgeless)
        {
            return rollup.IsNear(key.Slot, now) && now <= ExpiryOf(key);
        }

        ReplicaView view = replica.Node.View;
        ulong expired = replica.Node.Options.Chain.Late.FirstOpen(Timetable.BuildingSlotAt(now) ?? 0);
        return now <= Timetable.AttestationDeadline(key.Slot + 1)
            || (key.Slot >= view.NeededFrom && key.Topic switch
            {
                GossipTopic.CheckpointVote => view.Views.All.Any(
                    known => known.Proposal.Checkpoints.Any(header => header.Slot == key.Slot)),
                GossipTopic.Skip => key.Slot >= expired,
                _ => true,
            });
    }

    /// <summary>Whether a block belongs at its chunk's position. A proposer can sign any block into its slot.</summary>
    internal bool IsInPlace(ChunkHeader chunk) =>
        chunk.Block.Timestamp == Timetable.ChunkTimestamp(chunk.Slot, chunk.Index);

    /// <summary>Checks a message's signatures and form, however old it is.</summary>
    /// <returns>The message with its signer if it is valid. Neither that nor a fault if nobody is to blame.</returns>
    internal async ValueTask<(GossipItem? Valid, Validity.Rejected? Fault)> VerifyAsync(GossipItem item)
    {
        Committee? committee = await committees.OfNearSlot(rollup, time, item.Key.Slot);
        if (committee is null && !(item.Message is Skip && rollup.IsNear(item.Key.Slot, time.GetUtcNow())))
        {
            return default;
        }

        Validity? validity = item.Message switch
        {
            Skip skip => await committees.ValidateAsync(skip, rollup, replica.Node.View.Views, time.GetUtcNow()),
            PeerNote note => await notes.VerifyAsync(note, committee!),
            Evidence evidence => Verify(evidence, committee!),
            _ => Verify(item.Message, committee!),
        };
        return validity switch
        {
            Validity.Accepted { Signer: var signer } => (item.Key.Topic switch
            {
                GossipTopic.Evidence => OfOffence(item.By(signer)),
                GossipTopic.FlashblockVote or GossipTopic.ChunkVote or GossipTopic.CheckpointVote
                    or GossipTopic.Ballot or GossipTopic.Skip or >= GossipTopic.BatchReceipt => item.By(signer),
                _ => item,
            }, null),

            // The sender's clock is ahead. It offers the message again.
            Validity.Rejected { Reason: not RejectReason.OutsideWindow } rejected => (null, rejected),
            _ => (null, null),
        };
    }

    private static Validity.Rejected Reject(RejectReason reason) => new(reason, PeerPenalty.MidTolerance);

    private static Validity Of(CertificateCheck check) =>
        check is CertificateCheck.Valid ? new Validity.Accepted(default) : Reject(RejectReason.InvalidSignature);

    private static Validity? Of(BatchRefusal? refusal) => refusal switch
    {
        null => new Validity.Accepted(default),
        { Fault: BatchFault.Expired or BatchFault.TooFarAhead } => null,
        _ => Reject(RejectReason.InvalidSignature),
    };

    /// <summary>One piece of evidence is enough for each offender, slot and kind of message.</summary>
    private static GossipItem OfOffence(GossipItem item)
    {
        Evidence evidence = (Evidence)item.Message;
        uint kind = evidence is Evidence.SkippedCommit ? 2u : 0;
        return item with { Key = item.Key with { Chunk = kind, Index = (uint)evidence.Position.Kind } };
    }

    private Validity? Verify(IMessage message, Committee committee)
    {
        SlotCommittee known = new SlotCommittee.Known(committee);
        MessageValidator validator = rollup.Validator;
        uint chunks = (uint)Timetable.Timing.MaxChunksPerSlot;
        return message switch
        {
            Flashblock it => validator.Validate(it, known, InTime(it.Payload.Slot)),
            ChunkProposal it => it.Bodies is { } bodies && bodies.Length != it.Header.Transactions.Length
                ? Reject(RejectReason.Inconsistent)
                : validator.Validate(it, known, InTime(it.Header.Slot)),
            Ballot it => VotingMessages.Validate(it, rollup.Domains, Timetable, committee, time.GetUtcNow()),
            ViewCertificate it => Of(it.Check(rollup.Domains, committee)),
            FlashblockVote it => Verify(it, committee),
            ChunkAttestation { Attestation: AttestationKind.Executed } it when it.Index < chunks =>
                validator.Validate(it, known, time.GetUtcNow()),
            CheckpointAttestation { Attestation: not AttestationKind.Stored } it =>
                validator.Validate(it, known, time.GetUtcNow()),
            ChunkCertificate { Attestation: AttestationKind.Executed } it => Of(it.Check(rollup.Domains, committee)),
            CheckpointCertificate { Attestation: AttestationKind.Executed } it =>
                Of(it.Check(rollup.Domains, committee)),

            // A relay could cut off the blobs, and the rest would keep the whole lock out.
            LockCertificate { Data: null } when rollup.LocksNameBlobs => null,
            LockCertificate it => Of(it.Check(rollup.Domains, committee)),
            CertifiedBatch it when rollup.Batches is { } batches => Of(batches.Validate(
                it.Certificate, committee, replica.Node.Lists!.JudgedAt(it.Batch.Header, time.GetUtcNow()))),
            BatchOffer it when rollup.Batches is { } batches =>
                Of(batches.Validate(it.Proposal, committee, time.GetUtcNow())),
            BatchReceipt it =>
                Array.Find(pool.At<BatchProposal>(it.Offer), offer => offer.Header.Hash == it.Hash) is { } answered
                    ? Verify(answered.Header.Statement, it.Signed, committee)
                    : null,
            _ => Reject(RejectReason.Inconsistent),
        };
    }

    /// <summary>Whether a proposal may still adopt chunks of a slot.</summary>
    private bool IsUndecided(ulong slot) => replica.Node.View is var view && slot >= view.NeededFrom
        && !(slot <= view.CheckpointedSlot) && !(slot < view.Views.Newest?.Proposal.Next.Slot);

    /// <summary>A late proposal is valid, because it may get a certificate. Until then it has no effect.</summary>
    private DateTimeOffset InTime(ulong slot) =>
        time.GetUtcNow() is var now && now < Timetable.ReceiveDeadline(slot) ? now : Timetable.ReceiveDeadline(slot);

    private Validity Verify(FlashblockVote vote, Committee committee)
    {
        Duty duty = Duty.FlashblockAttestation(vote.Slot, committee.ProposerAt(vote.Slot), vote.Chunk, vote.Index);
        return Verify(new Statement(duty, vote.BlockHash), vote.Signed, committee);
    }

    private Validity Verify(Statement statement, byte[] signed, Committee committee) =>
        Signature.DecodeStrict(signed, out Signature signature) == SignatureFault.None
        && rollup.Domains.TryRecover(statement, signature, out Address signer) && committee.IndexOf(signer) >= 0
            ? new Validity.Accepted(signer)
            : Reject(RejectReason.InvalidSignature);

    private Validity Verify(Evidence evidence, Committee committee) => Travels(evidence)
        && evidence.Verify(rollup.Domains) is EvidenceVerdict.Proven { Offender: var offender }
        && committee.IndexOf(offender) >= 0
            ? new Validity.Accepted(offender)
            : Reject(RejectReason.InvalidSignature);
}
