using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Options;
using Cloud.Replica.Production;
using Cloud.Replica.Statuses;
using Cloud.Settlement.L1Events;
using Cloud.Storage.Journals;

namespace Cloud.Replica.Tests.Node;

/// <summary>A proposer whose key is in the process: it signs first, and the journal's one write decides.</summary>
public sealed class OwnTermTests
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(10);

    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time;
    private readonly ReplicaOptions _options = new()
    {
        Budgets = LocalBudgets.Cluster with { FlashblockSpacing = TimeSpan.FromMilliseconds(2) },
        CompactAfter = 64,
        Chain = new ChainOptions { SettleDepth = 2 },
    };

    public OwnTermTests() => _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));

    [Fact]
    public void No_reader_gets_a_signature_before_the_disk_has_its_flashblock() => VirtualRun.Run(_time, async () =>
    {
        HeldJournal journal = new();
        TestNode node = await TestNode.OpenAsync(_rollup, _time, journal: journal, options: _options);
        Hash256 hash = await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        journal.Hold();
        _ = node.Node.BuildAsync(node.Request(1, 0, node.Node.View.Latest.Hash), new InProcess(node));
        await journal.Appended;
        await Task.Delay(Moment, _time);
        Assert.Empty(node.Node.FindFlashblocks(1, 0));
        Assert.IsType<TransactionStatus.Pending>(node.StatusOf(hash));
        Assert.Empty(node.Emitted);

        journal.Release();
        await Task.Delay(Moment, _time);
        Assert.Equal(node.Emitted, node.Node.FindFlashblocks(1, 0));
        Assert.IsType<TransactionStatus.Preconfirmed>(node.StatusOf(hash));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_position_is_not_signed_again_after_a_restart(bool compacts) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, _time, options: _options);
            Address producer = _rollup.Committee.ProposerAt(1);
            await node.Node.BeginTermAsync(1, producer);
            await node.BuildAsync(1, 0);
            if (compacts)
            {
                await LandAsync(node);
                Assert.True(node.Journal.FirstSequence > 0, "the journal was not written anew");
            }

            TestNode next = await node.RestartAsync(_options);
            Assert.True(await next.Node.HasTermAsync(1, producer));
            Assert.False(await next.Node.HasTermAsync(2, producer));
            BuildRequest again = next.Request(1, 0, next.Node.View.Latest.Hash);
            Assert.IsType<BuildOutcome.SigningRefused>(await next.Node.BuildAsync(again, new InProcess(next)));
            Assert.IsType<BuildOutcome.SigningRefused>(await next.Node.BuildAsync(again, next));
            Assert.Empty(next.Emitted);
        });

    [Theory]
    [InlineData(0, typeof(BuildOutcome.Sealed))]
    [InlineData(1, typeof(BuildOutcome.SigningRefused))]
    public void A_term_goes_on_only_if_its_journal_has_not_lost_its_end(int lost, Type expected) =>
        VirtualRun.Run(_time, async () =>
        {
            using TemporaryFolder folder = new();
            ReplicaOptions options = _options with { TermPath = Path.Combine(folder.Path, "term") };
            TestNode node = await TestNode.OpenAsync(_rollup, _time, options: options);
            await node.Node.BeginTermAsync(1, _rollup.Committee.ProposerAt(1));
            BuildRequest request = node.Request(1, 0, node.Node.View.Latest.Hash);
            _ = node.Node.BuildAsync(request, new InProcess(node));
            await Task.Delay(TimeSpan.FromMilliseconds(700), _time);
            await node.Node.DisposeAsync();
            MemoryJournal cut = new();
            foreach (JournalRecord record in node.Journal.Read().SkipLast(lost))
            {
                await cut.AppendAsync(record.Content, TestContext.Current.CancellationToken);
            }

            TestNode next = await TestNode.OpenAsync(_rollup, _time, node.Storage, cut, options: options);
            Assert.IsType(expected, await next.Node.BuildAsync(request, new InProcess(next)));
            Assert.DoesNotContain(next.Emitted, again => again.Payload.Index < node.Emitted.Count);
            await next.Node.DisposeAsync();
        });

    /// <summary>Settles slot 1 and the next ones, so that the journal lets go of their flashblocks.</summary>
    private async Task LandAsync(TestNode node)
    {
        Hash256 parent = default;
        await node.Node.L1MovedAsync(NodeRollup.L1(100, 0));
        for (ulong slot = 1; slot <= 4; slot++)
        {
            for (uint index = slot == 1 ? 1u : 0; index < 3; index++)
            {
                await node.BuildAsync(slot, index, isLast: index == 2);
            }

            CheckpointHeader checkpoint = node.Checkpoint(slot, parent);
            parent = checkpoint.Hash;
            RollupChange landed = new RollupChange.CheckpointLanded(slot, checkpoint, AttestationVerdict.Valid);
            await node.Node.L1MovedAsync(NodeRollup.L1(100 + slot, 12 * slot, "", landed));
        }
    }

    private sealed class InProcess(TestNode node) : IFlashblockPublisher
    {
        public bool NeedsIntent => false;

        public ValueTask<Signature?> SignAsync(FlashblockPayload payload, CancellationToken cancellationToken) =>
            node.SignAsync(payload, cancellationToken);

        public ValueTask EmitAsync(Flashblock flashblock, CancellationToken cancellationToken) =>
            node.EmitAsync(flashblock, cancellationToken);
    }
}
