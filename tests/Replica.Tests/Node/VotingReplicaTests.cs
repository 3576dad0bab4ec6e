using System.Collections.Immutable;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Options;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Node;

/// <summary>A node's verdicts on proposals, and the certificates in its journal.</summary>
public sealed class VotingReplicaTests
{
    private static readonly ViewId FirstView = new(1, 0);

    private static readonly ReplicaOptions Options = new()
    {
        CompactAfter = 64,
        Chain = new ChainOptions { SettleDepth = 2, Late = new LateInclusion(32, 30) },
    };

    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time;

    public VotingReplicaTests() => _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_longer_header_is_valid_only_if_it_extends_the_certified_shorter_one(bool isAdopted, bool isRival) =>
        VirtualRun.Run(_time, async () =>
        {
            (TestNode node, TestNode other) = (await OpenAsync(), await OpenAsync());
            await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
            await Task.WhenAll(node.BuildAsync(1, 0), other.BuildAsync(1, 0));
            CheckpointHeader shorter = (isRival ? other : node).Checkpoint(1);
            await node.BuildAsync(1, 1);
            Proposal longer = Proposal.Of(isAdopted ? new(2, 0) : new(1, 1), FirstView, [node.Checkpoint(1)], true);
            Assert.False(await IsValidAsync(node, longer));

            await node.AgreeAsync(Proposal.Of(FirstView, null, [shorter], isLast: false));
            Assert.Equal(!isRival, await IsValidAsync(node, longer));
        });

    [Fact]
    public void A_proposal_that_leaves_out_a_shown_chunk_is_valid_only_once_its_slot_is_overdue() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await OpenAsync();
            await node.BuildAsync(1, 0);
            Proposal passing = Proposal.Empty(new ViewId(2, 0), null, default);

            Assert.False(await IsValidAsync(node, passing, overdueBefore: 1));
            Assert.True(await IsValidAsync(node, passing, overdueBefore: 2));
            Assert.True(await IsValidAsync(node, Proposal.Of(passing.View, null, [node.Checkpoint(1)], true), 1));
        });

    [Fact]
    public void The_flashblock_that_vouches_for_an_unsigned_chunk_survives_a_restart() =>
        VirtualRun.Run(_time, async () =>
        {
            (TestNode proposer, TestNode voter) = (await OpenAsync(), await OpenAsync());
            await proposer.BuildAsync(1, 0);
            Flashblock end = proposer.Emitted[^1];
            await voter.Voting.KeepSealAsync(end);

            TestNode restarted = await voter.RestartAsync(Options);
            Assert.Equal(end.Encode(), restarted.Voting.FindFlashblock(1, 0, end.Payload.Diff.BlockHash)?.Encode());
        });

    [Fact]
    public void A_compacted_journal_keeps_the_blocks_that_a_reorganised_L1_has_put_in_place_of_a_later_slot() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode other = await OpenAsync();
            await other.BuildAsync(1, 0, isLast: true);
            await other.BuildAsync(2, 0, isLast: true);
            RollupChange.CheckpointLanded one = new(1, other.Checkpoint(1), AttestationVerdict.Valid);
            RollupChange.CheckpointLanded two = new(2, other.Checkpoint(2, one.Header.Hash), AttestationVerdict.Valid);
            TestNode node =
                await TestNode.OpenAsync(_rollup, _time, source: new PullingSource(other), options: Options);
            await node.BuildAsync(3, 0, isLast: true);
            await node.AgreeAsync(Proposal.Of(new ViewId(3, 0), null, [node.Checkpoint(3)], true), isCommit: true);
            for (ulong number = 30; number <= 100; number++)
            {
                await node.Node.L1MovedAsync(NodeRollup.L1(number, number));
            }

            await node.Node.L1MovedAsync(NodeRollup.L1(101, 101, "", one, two));
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            Assert.Equal(two.Header.BlockHash, node.Node.View.Latest.Hash);

            // The committee goes on from there. The first slot settles, and the record of the replaced block goes.
            await node.AgreeAsync(Proposal.Empty(new ViewId(4, 0), null, two.Header.Hash));
            await node.Node.L1MovedAsync(new L1Update.Reorged(NodeRollup.L1(100, 100).Id));
            await node.Node.L1MovedAsync(NodeRollup.L1(101, 101, "", one));
            await node.Node.L1MovedAsync(NodeRollup.L1(102, 102, "", two));
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            await node.Node.L1MovedAsync(NodeRollup.L1(103, 103));
            Assert.NotEqual(0, node.Journal.FirstSequence);

            TestNode restarted = await node.RestartAsync(Options);
            Assert.Equal(two.Header.BlockHash, restarted.Node.View.Latest.Hash);
        });

    [Fact]
    public void A_header_with_another_parent_or_with_chunks_that_are_not_here_is_not_valid() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await OpenAsync();
            await node.BuildAsync(1, 0);
            Proposal good = Proposal.Of(FirstView, null, [node.Checkpoint(1)], isLast: false);
            Proposal bad = Proposal.Of(FirstView, null, [node.Checkpoint(1, NodeRollup.Digest("other"))], false);

            Assert.True(await IsValidAsync(node, good));
            Assert.False(await IsValidAsync(node, bad));
            Assert.False(await IsValidAsync(await OpenAsync(), good));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restart_has_the_same_certificates_and_chain(bool compacts) => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await OpenAsync();
        ViewId? previous = null;
        for (uint index = 0; index < 6; index++)
        {
            await node.BuildAsync(1, index, isLast: index == 5);
            Proposal proposal = Proposal.Of(new ViewId(1, index), previous, [node.Checkpoint(1)], index == 5);
            await node.AgreeAsync(proposal);
            await node.AgreeAsync(proposal, isCommit: true);
            previous = proposal.View;
        }

        // Slot 2 is closed after its first chunk, and its second one is passed.
        CheckpointHeader first = node.Checkpoint(1);
        await node.BuildAsync(2, 0);
        CheckpointHeader second = node.Checkpoint(2, first.Hash);
        await node.AgreeAsync(Proposal.Of(new ViewId(2, 0), previous, [second], isLast: false));
        Hash256 passed = await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        await node.BuildAsync(2, 1);
        Proposal closing = Proposal.Empty(new ViewId(3, 0), new ViewId(2, 0), second.Hash);
        await node.AgreeAsync(closing);
        await node.AgreeAsync(closing, isCommit: true);
        await node.Node.L1MovedAsync(
            NodeRollup.L1(100, 26, "", new RollupChange.CheckpointLanded(1, first, AttestationVerdict.Valid)));
        if (compacts)
        {
            await node.Node.L1MovedAsync(NodeRollup.L1(101, 28));
            await node.Node.L1MovedAsync(NodeRollup.L1(102, 30));
        }

        Assert.Equal(compacts, node.Journal.FirstSequence > 0);
        ChainStanding before = await node.Voting.FindStandingAsync(maySeal: false);
        TestNode restarted = await node.RestartAsync(Options);
        if (compacts)
        {
            // The base does not say which windows its L1 block has closed, so none counts until the next one settles.
            Assert.Equal(0UL, (await restarted.Voting.FindStandingAsync(maySeal: false)).LapsedBefore);
            await restarted.Node.L1MovedAsync(NodeRollup.L1(103, 32));
        }

        ChainStanding after = await restarted.Voting.FindStandingAsync(maySeal: false);

        Assert.Equal(before.Views.All.Select(Encode), after.Views.All.Select(Encode));
        Assert.True(before.IsSameAs(after with { Views = before.Views }));
        Assert.Equal(second, after.Closed[^1].Header);
        Assert.Equal(second.BlockHash, restarted.Node.View.Latest.Hash);
        Assert.True(restarted.Node.Pool.TryGet(passed, out _));
        Assert.Contains(second.Hash, await restarted.Voting.FindValidAsync([], [second], 0));

        static string Encode(ViewCertificate certificate) => Convert.ToHexString(certificate.Encode());
    });

    [Fact]
    public void A_node_that_was_shown_a_chunk_as_the_last_follows_the_quorum_that_goes_on_after_it() =>
        VirtualRun.Run(_time, async () =>
        {
            (TestNode proposer, TestNode misled) = (await OpenAsync(), await OpenAsync());
            await proposer.BuildAsync(1, 0);
            await proposer.BuildAsync(1, 1);
            CheckpointHeader whole = proposer.Checkpoint(1);
            ImmutableArray<ChunkProposal> chunks = proposer.Node.View.FindChunks(whole)!.Value;

            await misled.Voting.ImportAsync([chunks[0].WithLast(true)]);
            await misled.Voting.ImportAsync(chunks);
            await misled.Node.WaitForVerdictAsync(chunks[1].Header.Hash, TestContext.Current.CancellationToken);

            Assert.Contains(whole.Hash, await misled.Voting.FindValidAsync([], [whole], 0));
            Assert.Equal(
                chunks.Select(static one => one.Header),
                misled.Node.View.FindChunks(whole)!.Value.Select(static one => one.Header));
        });

    // With all slots overdue, only the content decides.
    private static async Task<bool> IsValidAsync(TestNode node, Proposal proposal, ulong overdueBefore = 100) =>
        (await node.Voting.FindValidAsync([proposal], [], overdueBefore)).Contains(proposal.Hash);

    private Task<TestNode> OpenAsync() => TestNode.OpenAsync(_rollup, _time, options: Options);
}
