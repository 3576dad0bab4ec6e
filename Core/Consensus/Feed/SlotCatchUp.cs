using System.Collections.Immutable;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Voting;
using Cloud.Duties;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Feed;

/// <summary>Exchanges with a slot's tally what either of the two lacks. Runs in the silo's turns.</summary>
internal sealed class SlotCatchUp(
    SiloAttester attester,
    CertificateBook certificates,
    VotingInbox votes,
    Adoptions adoptions,
    IGossip gossip,
    PipelineOptions options,
    ILocal<IReplicaReader> replica,
    ISlotTallies slotTallies,
    DutyScope scope)
{
    /// <summary>Takes part in a slot, and catches up with what its grain has.</summary>
    /// <returns>Whether its chunks were here, but for the newest, which may be on its way.</returns>
    internal async Task<bool> Enter(ulong slot)
    {
        SlotSnapshot? view = await slotTallies.Enter(slot).Within(options.CallTimeout, scope);
        if (view is null)
        {
            return false;
        }

        bool isWhole = view.Chunks.Count(notice => !replica.Node.View.HasChunk(slot, notice.Index)) <= 1
            || replica.Node.View.CheckpointedSlot >= slot;
        gossip.OnEntered(view);
        foreach (ChunkAnnouncement notice in view.Chunks)
        {
            attester.Consider(notice);
        }

        foreach (ChunkCertificate certificate in view.Certificates)
        {
            await certificates.Take(certificate);
        }

        await votes.TakeAsync(view.Votes.Concat(view.OfCheckpoint));
        await RepeatCertificatesAsync(slot, view);
        await adoptions.RepeatAsync(slot, view.Chunks);
        return isWhole;
    }

    /// <summary>Rule 8: a tally lacks what its second activation has certified, and other silos ask only it.</summary>
    private Task RepeatCertificatesAsync(ulong slot, SlotSnapshot tally)
    {
        ImmutableArray<VotingMessage> lacking =
        [
            .. replica.Node.View.Views.All.Where(known => known.View.Slot == slot
                && !tally.Votes.OfType<ViewCertificate>().Any(its => its.Implies(known))),
        ];
        return lacking.IsEmpty
            ? Task.CompletedTask
            : slotTallies.Count(slot, lacking, null).Within(options.CallTimeout, scope);
    }
}
