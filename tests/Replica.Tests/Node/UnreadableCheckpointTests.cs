using Cloud.Protocol.Messages;
using Cloud.Replica.Statuses;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Node;

public sealed class UnreadableCheckpointTests
{
    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time;

    public UnreadableCheckpointTests() => _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));

    [Theory]
    [InlineData(AttestationVerdict.Valid)]
    [InlineData(AttestationVerdict.Insufficient)]
    public void A_checkpoint_without_a_header_is_skipped_until_it_is_invalidated(AttestationVerdict verdict) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, _time);
            Hash256 sent = await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
            await node.BuildAsync(1, 0, isLast: true);
            CheckpointHeader checkpoint = node.Checkpoint(1);
            await node.Node.CheckpointArrivedAsync(NodeRollup.Valid(_rollup.Propose(checkpoint)));

            await node.Node.L1MovedAsync(
                NodeRollup.L1(100, 12, "", new RollupChange.UnreadableLanded(1, sent, verdict)));
            TestNode restarted = await node.RestartAsync();
            Assert.Equal(1UL, restarted.Node.View.Checkpoints);
            Assert.Equal(0UL, restarted.Node.View.Tips.Checkpointed.Number);

            await restarted.Node.L1MovedAsync(NodeRollup.L1(
                101, 14, "", new RollupChange.CheckpointInvalidated(1, sent),
                new RollupChange.CheckpointLanded(1, checkpoint, AttestationVerdict.Valid)));
            Assert.IsType<TransactionStatus.Checkpointed>(restarted.StatusOf(sent));

            await restarted.Node.L1MovedAsync(NodeRollup.L1(
                102, 16, "", new RollupChange.UnreadableLanded(2, sent, verdict), new RollupChange.EpochProven(1)));
            Assert.IsType<TransactionStatus.Proven>(restarted.StatusOf(sent));
        });
}
