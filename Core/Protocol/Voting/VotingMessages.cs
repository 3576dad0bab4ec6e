using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;

namespace Cloud.Protocol.Voting;

/// <summary>Decodes and checks the messages of the agreement.</summary>
/// <remarks>None of them expires, so only a message that is too early depends on the time.</remarks>
internal static class VotingMessages
{
    private static readonly Validity.Rejected Forged = new(RejectReason.InvalidSignature, PeerPenalty.MidTolerance);

    private static readonly Validity.Rejected Early = new(RejectReason.OutsideWindow, PeerPenalty.HighTolerance);

    private static readonly Validity.Rejected Malformed = new(RejectReason.Inconsistent, PeerPenalty.MidTolerance);

    /// <summary>Null if the bytes are none of these messages.</summary>
    internal static VotingMessage? Decode(ReadOnlySpan<byte> encoded) =>
        !new RlpReader(encoded).TryReadList(out RlpReader fields) || !fields.TryReadUInt64(out ulong kind)
            ? null
            : kind switch
            {
                (ulong)MessageKind.Ballot => Read<Ballot>(encoded),
                (ulong)MessageKind.ViewCertificate => Read<ViewCertificate>(encoded),
                (ulong)MessageKind.Skip => Read<Skip>(encoded),
                (ulong)MessageKind.CheckpointAttestation => Read<CheckpointAttestation>(encoded),
                (ulong)MessageKind.CheckpointCertificate => Read<CheckpointCertificate>(encoded),
                (ulong)MessageKind.LockCertificate => Read<LockCertificate>(encoded),
                _ => null,
            };

    /// <summary>Checks a vote or a commit against the committee of its slot.</summary>
    internal static Validity Validate(
        Ballot ballot, SigningDomains domains, ConsensusTimetable timetable, Committee committee, DateTimeOffset now)
    {
        ViewId view = ballot.Proposal.View;
        Statement statement = ballot.Proposal.StatementOf(ballot.Attestation, committee.ProposerAt(view.Slot));

        // A proposal without a chunk follows a slot's last chunk.
        uint most = (uint)timetable.Timing.MaxChunksPerSlot;
        return ballot.Context != domains.Context || view.Index > most || !ballot.Proposal.IsWellFormed
                || ballot.Proposal.Checkpoints.Any(header => header.Chunks > most) ? Malformed
            : now + ConsensusTimetable.ClockTolerance < timetable.FrameStart(view.Slot) ? Early
            : domains.TryRecover(statement, ballot.Signature, out Address signer) && committee.IndexOf(signer) >= 0
                ? new Validity.Accepted(signer)
            : Forged;
    }

    /// <summary>Checks a skip against the committee of its last slot. Some others may also stand in.</summary>
    /// <returns>Null if the signer may be in a committee that is not known.</returns>
    internal static Validity? Validate(
        Skip skip, SigningDomains domains, Committee? own, IEnumerable<Committee?> others)
    {
        if (skip.Context != domains.Context || skip.Range.From.Slot > skip.Range.To)
        {
            return Malformed;
        }

        if (!domains.TryRecover(skip.Range.MessageOf(skip.Context).Digest, skip.Signature, out Address signer))
        {
            return Forged;
        }

        // A stand-in can come from the committee that was running a moment ago.
        return own?.IndexOf(signer) >= 0 || (skip.Range.IsStandIn && others.Any(one => one?.IndexOf(signer) >= 0))
            ? new Validity.Accepted(signer)
            : own is null || skip.Range.IsStandIn ? null : Forged;
    }

    private static T? Read<T>(ReadOnlySpan<byte> encoded)
        where T : class, IMessage<T> => (T.Decode(encoded) as Decoded<T>.Ok)?.Value;
}
