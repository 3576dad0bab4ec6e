using System.Collections.Immutable;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;

namespace Cloud.Network.Node;

/// <summary>Gives what peers have sent to this process's duties and to the installation's tallies.</summary>
/// <remarks>Thread-safe. Nothing here waits, so a slow grain holds up no link.</remarks>
internal sealed class GossipDelivery(
    FeedReceiver receiver,
    IHandover handover,
    PeerBatchVotes batchVotes,
    OfferAnswers offers,
    GossipPool pool,
    RollupSettings rollup,
    ILocal<IImportingReplica> replica,
    IChunkTallies chunkTallies,
    ISlotTallies slotTallies,
    ISlasher slasher,
    DutyScope scope)
{
    /// <summary>Delivers new, verified messages.</summary>
    /// <param name="items">The messages.</param>
    /// <param name="isTallied">Whether the silo with the link has given them to the tallies.</param>
    /// <param name="source">The peer that has gossiped them; null for a pull.</param>
    internal void Deliver(List<GossipItem> items, bool isTallied, PeerSession? source = null)
    {
        items.ForEach(item => ToProcess(item, source));

        // The signatures of one position go to its tally in one call. A silo may not have entered the slot of an old
        // certificate, so it hears from that tally only in the answer to its own call.
        foreach (IGrouping<(GossipKey Key, Hash256?), GossipItem> position in items
            .Where(item => !isTallied || item.Message is ViewCertificate)
            .GroupBy(static item => (
                item.Key with { Signer = default },
                item.Message is FlashblockVote or ChunkProposal ? item.Subject : (Hash256?)null)))
        {
            scope.Runner.Start(DutyKind.Import, position.Key.Key.Slot, () => ToTallies([.. position]));
        }
    }

    private bool IsTimely(ulong slot) => scope.Now
        <= rollup.Timetable.Consensus.BetweenOperators.ReceiveDeadline(slot) + ConsensusTimetable.ClockTolerance;

    private void ToProcess(GossipItem item, PeerSession? source)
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
            case ChunkCertificate certificate:
                receiver.Certified(certificate);
                break;
            case Skip or CheckpointCertificate or LockCertificate:
                receiver.Take([(VotingMessage)item.Message]);
                break;
            case CertifiedBatch { Certificate: var certificate, Batch: var batch }:
                scope.Runner.Start(
                    DutyKind.Batch, slot, () => receiver.TakeBatch([certificate.Encode(), batch.Encode()]));
                break;
            case BatchOffer offer:
                scope.Runner.Start(DutyKind.Batch, slot, () => offers.AnswerAsync(item.Key, offer, source));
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
        IEnumerable<IMessage> messages = items.Select(static item => item.Message);
        switch (items[0].Message)
        {
            case ChunkProposal proposal when IsTimely(slot):
                return chunkTallies.Propose(slot, chunk, handover.ForTally(proposal));
            case ChunkProposal when pool.At<ChunkProposal>(items[0].Key) is [var first, var second, ..]
                && first.Header.Producer == second.Header.Producer:
                // No tally takes a late chunk, but beside another one it still proves the fault.
                slasher.Report(Evidence.Equivocation.Of(rollup.Context, first, second));
                return Task.CompletedTask;
            case FlashblockVote { BlockHash: var block }:
                return chunkTallies.Attest(
                    slot, chunk, index, block, [.. messages.Cast<FlashblockVote>().Select(static vote => vote.Signed)]);
            case ChunkAttestation:
                return chunkTallies.Attest(slot, chunk, [.. messages.Cast<ChunkAttestation>()]);
            case VotingMessage and not Skip:
                return CountAsync(slot, [.. messages.Cast<VotingMessage>()]);
            case Evidence:
                messages.Cast<Evidence>().ToList().ForEach(slasher.Report);
                return Task.CompletedTask;
            default:
                return Task.CompletedTask;
        }
    }

    private async Task CountAsync(ulong slot, ImmutableArray<VotingMessage> messages) =>
        receiver.Take([.. await slotTallies.Count(slot, messages)]);
}
