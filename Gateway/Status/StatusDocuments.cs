using System.Globalization;
using Cloud.Ethereum.Crypto;
using Cloud.Gateway.Status.Documents;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Settlement.Slashing;

namespace Cloud.Gateway.Status;

/// <summary>Turns what the node says into the status API's words.</summary>
internal static class StatusDocuments
{
    private const int ShortId = 16;

    /// <summary>The word for a status.</summary>
    public static TransactionState StateOf(TransactionStatus status) => status switch
    {
        TransactionStatus.Dropped => TransactionState.Dropped,
        TransactionStatus.Pending => TransactionState.Pending,
        TransactionStatus.Ordered => TransactionState.Ordered,
        TransactionStatus.Stored => TransactionState.Stored,
        TransactionStatus.Preconfirmed => TransactionState.Preconfirmed,
        TransactionStatus.Proposed => TransactionState.Proposed,
        TransactionStatus.Attested => TransactionState.Attested,
        TransactionStatus.Locked => TransactionState.Locked,
        TransactionStatus.Checkpointed => TransactionState.Checkpointed,
        TransactionStatus.Proven => TransactionState.Proven,
        TransactionStatus.Finalized => TransactionState.Finalized,
        _ => throw new InvalidOperationException("Not a known status."),
    };

    /// <summary>Why a promise did not hold.</summary>
    public static BreakReasonDocument Of(BreakReason reason) => reason switch
    {
        BreakReason.SlotUnpublished unpublished => new BreakReasonDocument(
            "slot-unpublished", Text($"No checkpoint of slot {unpublished.Slot} was on L1 when block {unpublished.Block.Number} came, and none can be posted any more."))
        {
            Slot = unpublished.Slot,
            L1Block = unpublished.Block,
        },
        BreakReason.CheckpointMissing missing => new BreakReasonDocument("checkpoint-missing", Text($"No checkpoint of slot {missing.Slot} was proposed in time."))
        {
            Slot = missing.Slot,
            Deadline = missing.Deadline,
        },
        BreakReason.CheckpointNotSynced notSynced => new BreakReasonDocument(
            "checkpoint-not-synced", Text($"The chunks of the checkpoint of slot {notSynced.Slot} could not be fetched and re-executed in time."))
        {
            Slot = notSynced.Slot,
            PayloadHash = notSynced.PayloadHash,
            Deadline = notSynced.Deadline,
        },
        BreakReason.CertifiedOtherwise { Certificate: var certificate } => new BreakReasonDocument(
            "certified-otherwise", Text($"The committee certified another chunk {certificate.Index} of slot {certificate.Slot}."))
        {
            Slot = certificate.Slot,
            Chunk = certificate.Index,
            Certificate = certificate.Encode(),
        },
        BreakReason.LockedOtherwise { Certificate: var held } => new BreakReasonDocument(
            "locked-otherwise", Text($"The committee locked another checkpoint of slot {held.Checkpoint.Slot}."))
        {
            Slot = held.Checkpoint.Slot,
            PayloadHash = held.Checkpoint.Hash,
            Certificate = held.Encode(),
        },
        BreakReason.BatchExpired { Batch: var batch } => new BreakReasonDocument(
            "batch-expired", Text($"Its batch of slot {batch.Round.Slot} expired, or was overtaken, before a proposer listed it. It waits in the pool."))
        {
            Slot = batch.Round.Slot,
            PayloadHash = batch.Hash,
            Deadline = DateTimeOffset.FromUnixTimeMilliseconds((long)batch.Expiry),
        },
        BreakReason.NotExecuted { Slot: var ordered, Batch: var batch } => new BreakReasonDocument(
            "not-executed",
            Text($"It was ordered in slot {ordered} and not executed. Its sender's balance, nonce or fee cap did not let it run at its place, or the slot ended first. It waits in the pool."))
        {
            Slot = ordered,
            PayloadHash = batch.Hash,
        },
        BreakReason.DataLost => new BreakReasonDocument(
            "data-lost", "The node lost data or rebuilt its chain from L1, and the chain does not have it there."),
        BreakReason.L1Mismatch mismatch => new BreakReasonDocument("l1-mismatch", Text($"Checkpoint {mismatch.Number} on L1 has other blocks."))
        {
            Checkpoint = mismatch.Number,
            PayloadHash = mismatch.PayloadHash,
            L1Block = mismatch.Block,
        },
        BreakReason.L1Reorged reorged => new BreakReasonDocument("l1-reorged", Text($"L1 reorganised the blocks above {reorged.Ancestor.Number}.")) { L1Block = reorged.Ancestor },
        BreakReason.DepositsReorged displaced => new BreakReasonDocument(
            "deposits-reorged",
            Text($"L1 took back a deposit of slot {displaced.Slot}, and has settled another one in its place."))
        {
            Slot = displaced.Slot,
            L1Block = displaced.Block,
        },
        BreakReason.CheckpointInvalidated invalidated => new BreakReasonDocument(
            "checkpoint-invalidated", Text($"L1 has removed checkpoint {invalidated.Number} and all above it: its attestations were bad, or the provers disputed it."))
        {
            Checkpoint = invalidated.Number,
            L1Block = invalidated.Block,
        },
        BreakReason.EpochUnproven unproven => new BreakReasonDocument(
            "epoch-unproven", Text($"No proof came within the window; the chain went back to checkpoint {unproven.ProvenNumber}."))
        {
            Checkpoint = unproven.ProvenNumber,
            L1Block = unproven.Block,
        },
        BreakReason.FlashblockAbandoned abandoned => new BreakReasonDocument(
            "flashblock-abandoned", Text($"Chunk {abandoned.Chunk} of slot {abandoned.Slot} was sealed without it, or another chunk took its place."))
        {
            Slot = abandoned.Slot,
            Chunk = abandoned.Chunk,
            Evidence = abandoned.Evidence is { } evidence ? Of(evidence, new SigningDomains(evidence.Context), null) : null,
        },
        _ => throw new InvalidOperationException("Not a known reason."),
    };

    /// <summary>Proof of a fault.</summary>
    public static EvidenceDocument Of(Evidence evidence, SigningDomains domains, DateTimeOffset? at)
    {
        byte[] encoded = evidence.Encode();
        (Offence offence, Address offender) = evidence.Verify(domains) switch
        {
            EvidenceVerdict.Proven proven => (proven.Offence, proven.Offender),
            EvidenceVerdict.NeedsReexecution needs => (needs.Offence, needs.Offender),
            _ => (Offence.InvalidChunkProposal, default),
        };
        Duty position = evidence.Position;
        bool hasChunk = position.Kind is MessageKind.Flashblock or MessageKind.ChunkProposal or MessageKind.ChunkAttestation;
        return new EvidenceDocument(
            IdOfEvidence(encoded),
            at,
            offence,
            offender,
            position.Slot,
            hasChunk ? position.Chunk : null,
            position.Kind == MessageKind.Flashblock ? position.Index : null,
            encoded) { Fault = ContractFault.Of(evidence) };
    }

    /// <summary>The id under which encoded evidence is listed.</summary>
    public static string IdOfEvidence(byte[] encoded) => Keccak256.Hash(encoded).ToString()[..ShortId];

    /// <summary>An alarm of a publisher.</summary>
    public static AlarmDocument? Of(LaneAlarm alarm) => alarm switch
    {
        LaneAlarm.FeeCeiling or LaneAlarm.NotMined => new AlarmDocument("fee-ceiling", alarm.Message),
        LaneAlarm.Unfunded or LaneAlarm.LowRunway => new AlarmDocument("unfunded", alarm.Message),
        LaneAlarm.WrongKind => new AlarmDocument("wrong-kind", alarm.Message),
        _ => new AlarmDocument("refused", alarm.Message),
    };

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
