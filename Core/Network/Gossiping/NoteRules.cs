using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Validation;

namespace Cloud.Network.Gossiping;

/// <summary>Who may sign which note, and when. Thread-safe.</summary>
internal sealed class NoteRules(RollupSettings rollup, ICommittees committees)
{
    /// <summary>How many batches one member may ask signatures for in a slot. Each costs a packing.</summary>
    internal const uint BatchRequestsPerSlot = 16;

    /// <summary>How far back a committee may be that still signs a batch of its backlog.</summary>
    internal const ulong EpochsBack = 32;

    private static readonly Validity.Rejected Malformed = new(RejectReason.Inconsistent, PeerPenalty.MidTolerance);

    /// <summary>Checks a note, given the committee of its slot.</summary>
    /// <returns>Null if it comes too early, or its committee is not known here.</returns>
    internal async ValueTask<Validity?> VerifyAsync(PeerNote note, Committee committee)
    {
        GossipTopic topic = (GossipTopic)note.Topic;
        ulong back = topic is GossipTopic.BatchAnswer ? EpochsBack : 0;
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

        bool isValid = topic switch
        {
            GossipTopic.BatchRequest =>
                note.Round < BatchRequestsPerSlot && NoteBodies.ReadBatchRequest(note.Body) is not null,
            _ => note.Round < committee.Size * BatchRequestsPerSlot && NoteBodies.ReadBatchVote(note.Body) is not null,
        };
        return isValid ? new Validity.Accepted(signer) : Malformed;
    }
}
