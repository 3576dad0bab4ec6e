using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Protocol.Messages;

namespace Cloud.Network.Voting;

/// <summary>Installations see different quorums, so in each round one member chooses the certificate for all.</summary>
internal sealed class CertificateChoice(
    PeerRouter router,
    GossipPool pool,
    NoteRules rules,
    NoteSigner notes,
    RollupSettings rollup,
    ICommittees committees,
    DutyScope scope)
{
    /// <summary>A member has half a slot to vote. A silent proposer must leave it most of that.</summary>
    private TimeSpan Patience => rollup.Timetable.Consensus.Timing.Slot / 8;

    /// <inheritdoc cref="ISlotTallies.Choose"/>
    internal async ValueTask<CheckpointCertificate> ChooseAsync(CheckpointCertificate stored, bool mayWait)
    {
        ulong slot = stored.Slot;
        if (!router.IsActive || await committees.OfSlot(slot) is not { } committee)
        {
            return stored;
        }

        // The proposer names what it publishes.
        await notes.PublishAsync(PositionOf(0), stored.Encode());

        // The chooser of a later round has nobody to wait for.
        if (mayWait && !notes.IsDue(PositionOf(rules.RoundAt(slot, scope.Now))))
        {
            await pool.Notes.WaitAsync(() => pool.Find(GossipTopic.Choice, slot).Length > 0, Patience, scope.Stopped);
        }

        // A later chooser repeats the choice that it knows, so that those who have it need not pack again.
        CheckpointCertificate chosen = Find(slot) is { } known && known.Statement == stored.Statement ? known : stored;
        await notes.PublishAsync(PositionOf(rules.RoundAt(slot, scope.Now)), chosen.Encode());
        return chosen;

        GossipKey PositionOf(uint round) =>
            new(GossipTopic.Choice, slot, 0, round, NoteRules.ChooserOf(committee, slot, round));
    }

    /// <summary>The choice of a slot's newest round; null for none.</summary>
    internal CheckpointCertificate? Find(ulong slot) =>
        pool.Find(GossipTopic.Choice, slot).MaxBy(static item => item.Key.Index)?.Message is PeerNote note
            ? GossipItem.Read<CheckpointCertificate>(note.Body.Span)
            : null;
}
