using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;

namespace Cloud.Network.Gossiping;

/// <summary>Which messages a node accepts from its peers, and for how long. Thread-safe.</summary>
internal sealed class GossipRules(
    RollupSettings rollup, ICommittees committees, NoteRules notes, GossipPool pool, TimeProvider time)
{
    private const ulong EvidenceSlots = 64;

    private ConsensusTimetable Timetable => rollup.Timetable.Consensus;

    /// <summary>Whether two signatures are all the proof. Each node finds other faults in its own chain.</summary>
    internal static bool Travels(Evidence evidence) => evidence is Evidence.Equivocation or Evidence.FalseEntry;

    /// <summary>After this instant a message is neither accepted nor kept. Its slot must be near.</summary>
    internal DateTimeOffset ExpiryOf(GossipKey key) => key.Topic switch
    {
        GossipTopic.Flashblock or GossipTopic.FlashblockVote => Timetable.ReceiveDeadline(key.Slot),
        GossipTopic.ChunkVote or GossipTopic.ViewChange or GossipTopic.CertifiedBatch =>
            Timetable.AttestationDeadline(key.Slot),
        GossipTopic.Chunk or GossipTopic.BatchRequest or GossipTopic.BatchAnswer =>
            Timetable.AttestationDeadline(key.Slot + 1),
        GossipTopic.Evidence => Timetable.AttestationDeadline(key.Slot + EvidenceSlots),
        _ => Timetable.LockWindow(key.Slot).End,
    } + ConsensusTimetable.ClockTolerance;

    internal bool IsCurrent(GossipKey key) =>
        rollup.IsNear(key.Slot, time.GetUtcNow()) && time.GetUtcNow() <= ExpiryOf(key);

    /// <summary>Whether a block belongs at its chunk's position. A proposer can sign any block into its slot.</summary>
    internal bool IsInPlace(ChunkHeader chunk) =>
        chunk.Block.Timestamp == Timetable.ChunkTimestamp(chunk.Slot, chunk.Index);

    /// <summary>Whether a checkpoint has its certificate here. Nothing else proves a closing one.</summary>
    internal bool IsCertified(CheckpointHeader header) =>
        pool.At<CheckpointCertificate>(GossipKey.CertificateOf(header.Slot)) is [var certificate]
        && certificate.CheckpointHash == header.Hash;

    /// <summary>Whether a certified closing checkpoint ends with a chunk, which then needs no signature.</summary>
    internal bool EndsClosing(ChunkHeader last) =>
        pool.At<CheckpointProposal>(new(GossipTopic.Checkpoint, last.Slot)).Any(
            known => known.IsClosing && known.Header.Chunks - 1 == last.Index && IsCertified(known.Header)
                && known.Header.CommitsTo(
                [
                    .. pool.Find(GossipTopic.ChunkCertificate, last.Slot).Where(item => item.Key.Chunk < last.Index)
                        .OrderBy(static item => item.Key.Chunk).Select(static item => item.Subject),
                    last.Hash,
                ]));

    /// <summary>Checks a message's signatures and form, however old it is.</summary>
    /// <returns>The message with its signer if it is valid. Neither that nor a fault if nobody is to blame.</returns>
    internal async ValueTask<(GossipItem? Valid, Validity.Rejected? Fault)> VerifyAsync(GossipItem item)
    {
        if (await committees.OfNearSlot(rollup, time, item.Key.Slot) is not { } committee)
        {
            return default;
        }

        Validity? validity = item.Message switch
        {
            PeerNote note => await notes.VerifyAsync(note, committee),
            Evidence evidence => Verify(evidence, committee),
            _ => Verify(item.Message, committee),
        };
        return validity switch
        {
            Validity.Accepted { Signer: var signer } => (item.Key.Topic switch
            {
                GossipTopic.Evidence => OfOffence(item.By(signer)),
                GossipTopic.FlashblockVote or GossipTopic.ChunkVote or GossipTopic.CheckpointVote
                    or >= GossipTopic.Choice => item.By(signer),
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

    /// <summary>One piece of evidence is enough for each offender, slot and kind of message.</summary>
    private static GossipItem OfOffence(GossipItem item)
    {
        Evidence evidence = (Evidence)item.Message;
        uint kind = evidence is Evidence.FalseEntry ? 1u : 0;
        return item with { Key = item.Key with { Chunk = kind, Index = (uint)evidence.Position.Kind } };
    }

    private Validity? Verify(object message, Committee committee)
    {
        SlotCommittee known = new SlotCommittee.Known(committee);
        MessageValidator validator = rollup.Validator;
        uint chunks = (uint)Timetable.Timing.MaxChunksPerSlot;
        return message switch
        {
            Flashblock it => validator.Validate(it, known, InTime(it.Payload.Slot)),
            // The certificate may be on its way, so nobody is to blame without it.
            ChunkProposal { Bodies: null } it when it.Signature == default =>
                EndsClosing(it.Header) ? new Validity.Accepted(default) : null,
            CheckpointProposal { IsClosing: true, LastChunk: null } it =>
                IsCertified(it.Header) ? validator.Revalidate(it, committee, time.GetUtcNow()) : null,
            ChunkProposal it => it.Bodies is { } bodies && bodies.Length != it.Header.Transactions.Length
                ? Reject(RejectReason.Inconsistent)
                : validator.Validate(it, known, InTime(it.Header.Slot)),
            CheckpointProposal { LastChunk: null } it => validator.Validate(it, known, InTime(it.Header.Slot)),
            FlashblockVote it => Verify(it, committee),
            ChunkAttestation { Attestation: AttestationKind.Executed } it when it.Index < chunks =>
                validator.Validate(it, known, time.GetUtcNow()),
            CheckpointAttestation { Attestation: AttestationKind.Locked } it =>
                validator.Validate(it, known, time.GetUtcNow()),

            // No tally counts a late one, but it shows that a certificate may exist.
            CheckpointAttestation it => validator.Validate(it, known, InTime(it.Slot)),
            ChunkCertificate { Attestation: AttestationKind.Executed } it => Of(it.Check(rollup.Domains, committee)),
            CheckpointCertificate { Attestation: not AttestationKind.Locked } it =>
                Of(it.Check(rollup.Domains, committee)),

            // A relay could cut off the blobs, and the rest would keep the whole lock out.
            LockCertificate { Data: null } when rollup.LocksNameBlobs => null,
            LockCertificate it => Of(it.Check(rollup.Domains, committee)),
            CertifiedBatch it when rollup.Batches is { } batches =>
                batches.Validate(it.Certificate, committee, time.GetUtcNow()) switch
                {
                    null => new Validity.Accepted(default),
                    { Fault: BatchFault.Expired or BatchFault.TooFarAhead } => null,
                    _ => Reject(RejectReason.InvalidSignature),
                },
            _ => Reject(RejectReason.Inconsistent),
        };
    }

    /// <summary>A late proposal is valid, because it may get a certificate. Until then it has no effect.</summary>
    private DateTimeOffset InTime(ulong slot) =>
        time.GetUtcNow() is var now && now < Timetable.ReceiveDeadline(slot) ? now : Timetable.ReceiveDeadline(slot);

    private Validity Verify(FlashblockVote vote, Committee committee)
    {
        Duty duty = Duty.FlashblockAttestation(vote.Slot, committee.ProposerAt(vote.Slot), vote.Chunk, vote.Index);
        return Signature.DecodeStrict(vote.Signed, out Signature signature) == SignatureFault.None
            && rollup.Domains.TryRecover(new Statement(duty, vote.BlockHash), signature, out Address signer)
            && committee.IndexOf(signer) >= 0
                ? new Validity.Accepted(signer)
                : Reject(RejectReason.InvalidSignature);
    }

    private Validity Verify(Evidence evidence, Committee committee) => Travels(evidence)
        && evidence.Verify(rollup.Domains) is EvidenceVerdict.Proven { Offender: var offender }
        && committee.IndexOf(offender) >= 0
            ? new Validity.Accepted(offender)
            : Reject(RejectReason.InvalidSignature);
}
