using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Network.Gossiping;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Replica.Node;

namespace Cloud.Network.Voting;

/// <summary>Finds out whether a quorum has seen no certificate for a slot.</summary>
/// <remarks>
/// A member that skips a slot can never vote to lock it. If it did so while cut off from members that have voted, the
/// lock could be neither completed nor released. So an installation's own empty tally is not enough.
/// </remarks>
internal sealed class SlotTimeouts(
    GossipPool pool,
    NoteSigner notes,
    Gossip gossip,
    SlotCloser closer,
    IValidatorKeys keys,
    RollupSettings rollup,
    ILocal<IReplicaReader> replica,
    ICommittees committees,
    ISlotTallies slotTallies,
    Requests requests,
    TimeProvider time)
{
    private ConsensusTimetable Timetable => rollup.Timetable.Consensus;

    /// <summary>Whether the validators here, which have no certificate, are a quorum with those who said so.</summary>
    internal bool HasTimedOut(ulong slot, Committee committee) =>
        keys.Validators.Concat(pool.Find(GossipTopic.Timeout, slot).Select(static item => item.Key.Signer))
            .Distinct().Count(member => committee.IndexOf(member) >= 0) >= committee.Quorum;

    /// <summary>Tells the others of the recent slots that have ended without a certificate here.</summary>
    internal async Task AnnounceAsync()
    {
        ulong building = Timetable.BuildingSlotAt(time.GetUtcNow()) ?? 0;
        ulong recent = ConsensusTimetable.LateSlots + (ulong)Timetable.Timing.InclusionWindow;
        ulong first = Math.Max(replica.Node.View.SettledSlot + 1 ?? 0, building - Math.Min(building, recent));
        for (ulong slot = first; slot <= building; slot++)
        {
            if (!closer.MayClose(slot) && IsOver(slot, pool.Has(new(GossipTopic.Checkpoint, slot)))
                && !pool.Has(GossipKey.CertificateOf(slot)) && !pool.Has(new(GossipTopic.Lock, slot))
                && await committees.OfSlot(slot) is { } committee)
            {
                await AnnounceAsync(slot, committee);
            }
        }
    }

    private bool IsOver(ulong slot, bool isProposed) => time.GetUtcNow() - ConsensusTimetable.ClockTolerance
        > (isProposed ? Timetable.AttestationDeadline(slot) : Timetable.ReceiveDeadline(slot));

    private async Task AnnounceAsync(ulong slot, Committee committee)
    {
        GossipKey[] due =
        [
            .. committee.Members.Select(member => new GossipKey(GossipTopic.Timeout, slot, Signer: member))
                .Where(notes.IsDue),
        ];

        // After a restart the tally has more than the pool.
        if (due.Length == 0 || await requests.Ask(slotTallies.View(slot)) is not { } view)
        {
            return;
        }

        if (view.Certificate is not null)
        {
            gossip.PublishTally(view);
        }
        else if (IsOver(slot, view.Proposal is not null))
        {
            foreach (GossipKey position in due)
            {
                await notes.PublishAsync(position, Bytes.Empty);
            }
        }
    }
}
