using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;

namespace Cloud.Network.Gossiping;

/// <summary>Who may sign which note, and when. Thread-safe.</summary>
internal sealed class NoteRules(RollupSettings rollup, ICommittees committees, TimeProvider time)
{
    /// <summary>How many batches one member may ask signatures for in a slot. Each costs a packing.</summary>
    internal const uint BatchRequestsPerSlot = 16;

    /// <summary>How far back a committee may be that still hands over, or signs a batch of its backlog.</summary>
    internal const ulong EpochsBack = 32;

    /// <summary>Twice the longest wait between two attempts to vote: one for a sender, one for the others.</summary>
    internal static readonly TimeSpan ShortestRound = TimeSpan.FromSeconds(4);

    private static readonly Validity.Rejected Malformed = new(RejectReason.Inconsistent, PeerPenalty.MidTolerance);

    private ConsensusTimetable Timetable => rollup.Timetable.Consensus;

    /// <summary>Who chooses a slot's certificate in a round: the proposer, then the members after it.</summary>
    internal static Address ChooserOf(Committee committee, ulong slot, uint round) =>
        committee.Members[(int)((committee.IndexOf(committee.ProposerAt(slot)) + round) % committee.Size)];

    /// <summary>The newest round of a slot's choice that has begun. Round 0 lasts beyond the slot's frame.</summary>
    internal uint RoundAt(ulong slot, DateTimeOffset now)
    {
        TimeSpan length = Timetable.Timing.Chunk * 2 > ShortestRound ? Timetable.Timing.Chunk * 2 : ShortestRound;
        return (uint)Math.Clamp((now - Timetable.FrameEnd(slot)) / length, 0, int.MaxValue);
    }

    /// <summary>Checks a note, given the committee of its slot.</summary>
    /// <returns>Null if it comes too early, or its committee is not known here.</returns>
    internal async ValueTask<Validity?> VerifyAsync(PeerNote note, Committee committee)
    {
        GossipTopic topic = (GossipTopic)note.Topic;
        ulong back = topic is GossipTopic.ViewChange or GossipTopic.BatchAnswer ? EpochsBack : 0;
        ulong epoch = rollup.Committees.EpochOf(note.Slot);
        if (note.Context != rollup.Context || note.Epoch > epoch || epoch - note.Epoch > back)
        {
            return Malformed;
        }

        if (await committees.OfSlot(note.Epoch * (ulong)rollup.Committees.SlotsPerEpoch) is not { } seats)
        {
            return null;
        }

        if (!rollup.Domains.TryRecover(note.ToMessage().Digest, note.Signature, out Address signer)
            || seats.IndexOf(signer) < 0)
        {
            return new Validity.Rejected(RejectReason.InvalidSignature, PeerPenalty.MidTolerance);
        }

        DateTimeOffset latest = time.GetUtcNow() + ConsensusTimetable.ClockTolerance;
        if (topic == GossipTopic.Choice && note.Round > RoundAt(note.Slot, latest))
        {
            return null;
        }

        bool isValid = topic switch
        {
            GossipTopic.Choice => signer == ChooserOf(committee, note.Slot, note.Round)
                && GossipItem.Read<CheckpointCertificate>(note.Body.Span) is
                { Attestation: AttestationKind.Executed } chosen
                && chosen.Slot == note.Slot && chosen.Check(rollup.Domains, committee) is CertificateCheck.Valid,
            GossipTopic.Timeout => note.Round == 0 && note.Body.IsEmpty,
            GossipTopic.ViewChange => note.Round == 0 && NoteBodies.ReadEntry(note.Body) is not null,
            GossipTopic.BatchRequest =>
                note.Round < BatchRequestsPerSlot && NoteBodies.ReadBatchRequest(note.Body) is not null,
            _ => note.Round < committee.Size * BatchRequestsPerSlot && NoteBodies.ReadBatchVote(note.Body) is not null,
        };
        return isValid ? new Validity.Accepted(signer) : Malformed;
    }
}
