using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Events;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Tests.Node;

/// <summary>Somebody's conditions reach a node before the sender's plain transaction does.</summary>
public sealed class PlainCopyTests
{
    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time;
    private readonly Transaction _plain;
    private ulong _copies;

    public PlainCopyTests()
    {
        _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));
        _plain = _rollup.Send(_rollup.Accounts[0], 0);
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(null, true)]
    [InlineData(TermsOrigin.Trusted, false)]
    [InlineData(TermsOrigin.Trusted, true)]
    [InlineData(TermsOrigin.Stranger, false)]
    [InlineData(TermsOrigin.Stranger, true)]
    public void Conditions_get_no_more_time_after_a_plain_copy_from_anybody(TermsOrigin? peer, bool restarts) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await OpenWrappedAsync();
            Assert.Equal(
                new SubmitOutcome.Refused(new PoolRefusal.AlreadyKnown()),
                await (peer is { } origin
                    ? node.Node.TransactionArrivedAsync(_plain.Raw.Memory, default, origin)
                    : node.Node.SubmitAsync(_plain.Raw.Memory)));
            await AssertEndsAsync(restarts ? await node.RestartAsync() : node);
        });

    [Fact]
    public void Without_a_plain_copy_a_bundle_is_renewed() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await OpenWrappedAsync();
        await RenewAsync(node);
        Assert.NotNull(node.Node.Pool.TermsOf(_plain.Hash)?.Conditions);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_plain_copy_counts_at_the_next_host(bool isWrappedThere) => VirtualRun.Run(_time, async () =>
    {
        TestNode former = await OpenWrappedAsync();
        await former.Node.SubmitAsync(_plain.Raw.Memory);
        TestNode next = isWrappedThere ? await OpenWrappedAsync() : await TestNode.OpenAsync(_rollup, _time);
        await next.Node.TakeOverAsync(_plain.Raw.Memory, former.Node.Pool.TermsOf(_plain.Hash)!.Value);
        await AssertEndsAsync(await next.RestartAsync());
    });

    [Fact]
    public void Each_node_tells_its_peers_of_a_plain_copy_once() => VirtualRun.Run(_time, async () =>
    {
        TestNode follower = await TestNode.OpenAsync(_rollup, _time);
        await follower.Node.SubmitAsync([_plain.Raw], Wrap(_plain, _rollup.Send(_rollup.Accounts[1], 0)));
        TestNode member = await OpenWrappedAsync();
        TestNode proposer = await TestNode.OpenAsync(_rollup, _time);
        _ = (follower.Events(), member.Events());

        await follower.Node.SubmitAsync(_plain.Raw.Memory);
        await follower.Node.SubmitAsync(_plain.Raw.Memory);
        await member.Node.TransactionArrivedAsync(_plain.Raw.Memory, SentBy(follower), TermsOrigin.Stranger);
        await proposer.Node.TransactionArrivedAsync(_plain.Raw.Memory, SentBy(member));
        await Task.WhenAll(AssertEndsAsync(member), AssertEndsAsync(proposer));

        static InclusionTerms SentBy(TestNode node) => new(
            null,
            Assert.Single(node.Events().OfType<ReplicaEvent.TransactionAccepted>(), static one => one.IsOwn)
                .Conditions);
    });

    [Fact]
    public void A_plain_copy_counts_after_a_lost_slot() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        Conditions once = new() { MaxTimestamp = _rollup.Timetable.Consensus.ChunkTimestamp(1, 0) };
        await node.Node.SubmitAsync([_plain.Raw], once);
        await node.Node.SubmitAsync(_plain.Raw.Memory);
        Assert.Equal([_plain.Hash], (await node.BuildAsync(1, 0)).Header.Transactions);
        await node.Node.L1MovedAsync(NodeRollup.L1(100, 24));
        Assert.Equal(0UL, node.Node.View.Latest.Number);
        await Task.Delay(TimeSpan.FromSeconds(30), _time);
        AssertPlain(node, _plain);
    });

    [Fact]
    public void A_conditional_transaction_that_fails_after_a_restart_becomes_plain() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        await node.Node.SubmitAsync([_plain.Raw], new Conditions { PaysCoinbase = ulong.MaxValue });
        await node.Node.SubmitAsync(_plain.Raw.Memory);
        node = await node.RestartAsync();
        await Task.Delay(TimeSpan.FromSeconds(11), _time);
        Assert.IsType<SubmitOutcome.Refused>(await node.Node.SubmitAsync([_plain.Raw], new Conditions { Stamp = 1 }));
        AssertPlain(node, _plain);
    });

    [Fact]
    public void A_bundle_that_is_taken_back_leaves_the_plain_transaction() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await OpenWrappedAsync();
        await node.Node.SubmitAsync(_plain.Raw.Memory);

        // As when a later transaction of the bundle is refused. The next bundle is there before the node's turn.
        Assert.True(node.Node.Pool.Remove(_plain.Hash));
        Assert.IsType<SubmitOutcome.Refused>(await node.Node.SubmitAsync([_plain.Raw], Wrap(_plain)));
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        AssertPlain(node, _plain);
    });

    [Fact]
    public void Later_nonces_whose_conditions_end_first_become_plain_too() => VirtualRun.Run(_time, async () =>
    {
        ReplicaOptions options = new() { Pool = new PoolOptions { MaxQueuedPerSender = 1 } };
        TestNode node = await TestNode.OpenAsync(_rollup, _time, options: options);
        Transaction[] sent = [_plain, _rollup.Send(_rollup.Accounts[0], 1), _rollup.Send(_rollup.Accounts[0], 2)];
        InclusionTerms terms = new(null, Wrap(sent[2], sent[1], sent[0]));
        foreach (Transaction transaction in sent)
        {
            await node.Node.TransactionArrivedAsync(transaction.Raw.Memory, terms, TermsOrigin.Stranger);
            await node.Node.SubmitAsync(transaction.Raw.Memory);
        }

        Assert.True(node.Node.Pool.Remove(sent[2].Hash));
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        Assert.All(sent, one => AssertPlain(node, one));
    });

    private static void AssertPlain(TestNode node, Transaction transaction)
    {
        Assert.Equal(default(InclusionTerms), node.Node.Pool.TermsOf(transaction.Hash));
        Assert.IsType<PoolStatus.Pending>(node.Node.Pool.Status(transaction.Hash));
        Assert.IsType<TransactionStatus.Pending>(node.StatusOf(transaction.Hash));
    }

    /// <summary>A bundle for a block that is far ahead, and another one each time.</summary>
    private Conditions Wrap(params Transaction[] transactions) => new()
    {
        MinBlock = 1_000 + _copies++,
        Bundle = [.. transactions.Select(static one => new BundleMember(one.Hash, MayRevert: false))],
    };

    private async Task<TestNode> OpenWrappedAsync()
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        Assert.IsType<SubmitOutcome.Accepted>(await node.Node.SubmitAsync([_plain.Raw], Wrap(_plain)));
        return node;
    }

    /// <summary>Sends a copy shortly before the conditions' time ends, and waits until it has ended.</summary>
    private async Task RenewAsync(TestNode node)
    {
        await Task.Delay(Conditions.Lifetime - TimeSpan.FromSeconds(10), _time);
        Assert.NotNull(node.Node.Pool.TermsOf(_plain.Hash)?.Conditions);
        Assert.IsType<SubmitOutcome.Accepted>(await node.Node.SubmitAsync([_plain.Raw], Wrap(_plain)));
        await Task.Delay(TimeSpan.FromSeconds(20), _time);
    }

    private async Task AssertEndsAsync(TestNode node)
    {
        await RenewAsync(node);
        Assert.IsType<SubmitOutcome.Refused>(await node.Node.SubmitAsync([_plain.Raw], Wrap(_plain)));
        AssertPlain(node, _plain);
    }
}
