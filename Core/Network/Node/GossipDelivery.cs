using Cloud.Consensus.Feed;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Network.Gossiping;
using Cloud.Network.Voting;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;
using Cloud.Replica.Node;

namespace Cloud.Network.Node;

/// <summary>Gives what peers have sent to this process's duties and to the installation's tallies.</summary>
/// <remarks>Thread-safe. Nothing here waits, so a slow grain holds up no link.</remarks>
internal sealed class GossipDelivery(
    FeedReceiver receiver,
    IHandover handover,
    GossipPool pool,
    PeerBatchVotes batchVotes,
    RollupSettings rollup,
    ILocal<IImportingReplica> replica,
    IChunkTallies chunkTallies,
    ISlotTallies slotTallies,
    ISlasher slasher,
    DutyScope scope)
{
    /// <summary>Delivers new, verified messages.</summary>
    /// <param name="items">The messages of one frame.</param>
    /// <param name="isTallied">Whether another silo of the cluster has given them to the tallies.</param>
    internal void Deliver(List<GossipItem> items, bool isTallied)
    {
        items.ForEach(ToProcess);
        if (isTallied)
        {
            return;
        }

        // The votes of one position go to its tally in one call.
        foreach (IGrouping<(GossipKey Key, Hash256?), GossipItem> position in items.GroupBy(static item =>
            (item.Key with { Signer = default }, item.Message is ChunkAttestation ? (Hash256?)null : item.Subject)))
        {
            scope.Runner.Start(DutyKind.Import, position.Key.Key.Slot, () => ToTallies([.. position]));
        }
    }

    private bool IsTimely(ulong slot) =>
        scope.Now <= rollup.Timetable.Consensus.ReceiveDeadline(slot) + ConsensusTimetable.ClockTolerance;

    private void ToProcess(GossipItem item)
    {
        ulong slot = item.Key.Slot;
        switch (item.Message)
        {
            case Flashblock flashblock:
                Validity signed = new Validity.Accepted(flashblock.Payload.Producer);
                scope.Runner.Start(
                    DutyKind.Import, slot, () => replica.Node.FlashblockArrivedAsync(new(flashblock, signed)));
                break;
            case ChunkProposal chunk when IsTimely(slot):
                scope.Runner.Start(DutyKind.Import, slot, () => receiver.TakeChunks([chunk.Encode()]));
                break;
            case CheckpointProposal checkpoint when IsTimely(slot):
                scope.Runner.Start(DutyKind.Import, slot, () => receiver.TakeCheckpoints([checkpoint.Encode()]));
                break;
            case ChunkCertificate certificate:
                receiver.Certified(certificate);
                break;
            case CheckpointCertificate certificate:
                receiver.Certified(certificate);
                break;
            case LockCertificate held:
                receiver.Locked(held);
                break;
            case CertifiedBatch { Certificate: var certificate, Batch: var batch }:
                scope.Runner.Start(
                    DutyKind.Batch, slot, () => receiver.TakeBatch([certificate.Encode(), batch.Encode()]));
                break;
            case PeerNote request when item.Key.Topic == GossipTopic.BatchRequest:
                scope.Runner.Start(DutyKind.Request, slot, () => batchVotes.AnswerAsync(request, item.Key.Signer));
                break;
            default:
                break;
        }
    }

    private Task ToTallies(GossipItem[] items)
    {
        (_, ulong slot, uint chunk, uint index, _) = items[0].Key;
        IEnumerable<object> messages = items.Select(static item => item.Message);
        switch (items[0].Message)
        {
            case ChunkProposal proposal when IsTimely(slot):
                return chunkTallies.Propose(slot, chunk, handover.ForTally(proposal));
            case CheckpointProposal proposal when IsTimely(slot):
                return slotTallies.Propose(slot, proposal);
            case CheckpointProposal or CheckpointCertificate:
                return KeepCertified(slot);
            case FlashblockVote { BlockHash: var block }:
                return chunkTallies.Attest(
                    slot, chunk, index, block, [.. messages.Cast<FlashblockVote>().Select(static vote => vote.Signed)]);
            case ChunkAttestation:
                return chunkTallies.Attest(slot, chunk, [.. messages.Cast<ChunkAttestation>()]);
            case CheckpointAttestation:
                return slotTallies.Attest(slot, [.. messages.Cast<CheckpointAttestation>()]);
            case Evidence:
                messages.Cast<Evidence>().ToList().ForEach(slasher.Report);
                return Task.CompletedTask;
            default:
                return Task.CompletedTask;
        }
    }

    /// <summary>A quorum has signed the checkpoint, so it came in time, also if it is late here.</summary>
    private Task KeepCertified(ulong slot) =>
        pool.At<CheckpointCertificate>(GossipKey.CertificateOf(slot)) is not [var certificate] ? Task.CompletedTask
        : pool.At<CheckpointProposal>(new(GossipTopic.Checkpoint, slot))
            .FirstOrDefault(known => known.Header.Hash == certificate.CheckpointHash) is { } proposal
            ? slotTallies.Remind(slot, proposal, certificate)
        : slotTallies.Keep(slot, certificate);
}
