using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Ingress;
using Cloud.Replica.Options;
using Cloud.Replica.Statuses;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Node;

/// <summary>Somebody's conditions or anchor reach a node before the sender's plain transaction does.</summary>
public sealed class PlainCopyTests
{
    private static readonly SubmitOutcome Known = new SubmitOutcome.Refused(new PoolRefusal.AlreadyKnown());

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
    public void Conditions_that_fail_after_a_restart_leave_a_plain_transaction() => VirtualRun.Run(_time, async () =>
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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_clients_plain_copy_takes_an_anchor_off(bool isFromPeer) => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        Hash256 anchor = node.Node.View.Latest.Hash;
        Assert.IsType<SubmitOutcome.Accepted>(await (isFromPeer
            ? node.Node.TransactionArrivedAsync(_plain.Raw.Memory, anchor)
            : node.Node.SubmitAsync(_plain.Raw.Memory, anchor)));
        _ = node.Events();

        Assert.Equal(Known, await node.Node.SubmitAsync(_plain.Raw.Memory));
        Assert.Equal(Known, await node.Node.SubmitAsync(_plain.Raw.Memory));
        await node.Node.SubmitAsync(_plain.Raw.Memory, anchor);
        await node.Node.TransactionArrivedAsync(_plain.Raw.Memory, anchor);
        AssertPlain(node, _plain);
        Assert.True(
            Assert.Single(node.Events().OfType<ReplicaEvent.TransactionAccepted>()) is { IsOwn: true, Anchor: null });
        AssertPlain(await node.RestartAsync(), _plain);
    });

    [Fact]
    public void No_other_copy_takes_an_anchor_off() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        Hash256 anchor = node.Node.View.Latest.Hash;
        await node.Node.SubmitAsync(_plain.Raw.Memory, anchor);
        Assert.Equal(Known, await node.Node.SubmitAsync(_plain.Raw.Memory, anchor));
        Assert.Equal(Known, await node.Node.SubmitAsync(_plain.Raw.Memory, node.Node.View.Latest.Header.StateRoot));
        await node.Node.TransactionArrivedAsync(_plain.Raw.Memory, default, TermsOrigin.Trusted);
        await node.Node.TransactionArrivedAsync(_plain.Raw.Memory, default, TermsOrigin.Stranger);
        await node.Node.TakeOverAsync(_plain.Raw.Memory, default);
        await node.Node.SubmitAsync([_plain.Raw], new Conditions());
        Assert.Equal(anchor, node.Node.Pool.AnchorOf(_plain.Hash));
        Assert.Equal(anchor, (await node.RestartAsync()).Node.Pool.AnchorOf(_plain.Hash));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_peer_that_lifts_conditions_brings_no_anchor_after_a_plain_copy(bool hasPlainCopy) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, _time);
            Hash256 anchor = node.Node.View.Latest.Hash;
            await node.Node.TransactionArrivedAsync(_plain.Raw.Memory, new(null, Wrap(_plain)), TermsOrigin.Stranger);
            if (hasPlainCopy)
            {
                Assert.Equal(Known, await node.Node.SubmitAsync(_plain.Raw.Memory));
            }

            await node.Node.TransactionArrivedAsync(_plain.Raw.Memory, anchor);
            node = await node.RestartAsync();
            Assert.Equal(new InclusionTerms(hasPlainCopy ? null : anchor), node.Node.Pool.TermsOf(_plain.Hash));
        });

    [Fact]
    public void Turning_plain_drops_nothing() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        Transaction[] sent = Nonces(200);
        await node.Node.SubmitAsync([sent[0].Raw, sent[1].Raw], Wrap(sent[0], sent[1]));
        foreach (Transaction transaction in sent)
        {
            await node.Node.SubmitAsync(transaction.Raw.Memory);
        }

        List<PoolChange> changes = [];
        using IDisposable observation = node.Node.Pool.ObserveDrops(changes.AddRange);
        await Task.Delay(Conditions.Lifetime + TimeSpan.FromSeconds(10), _time);
        Assert.All(sent, one => AssertPlain(node, one));
        Assert.DoesNotContain(changes, static change => change.Status is PoolStatus.Dropped);
        node = await node.RestartAsync();
        Assert.All(sent, one => AssertPlain(node, one));
    });

    [Fact]
    public void A_full_mempool_ranks_a_plain_copy_by_its_tip() => VirtualRun.Run(_time, async () =>
    {
        PoolOptions small = new() { MaxTransactions = 2, MaxQueued = 2, MaxPerSender = 2, MaxQueuedPerSender = 2 };
        ReplicaOptions options = new() { Pool = small };
        TestNode node = await TestNode.OpenAsync(_rollup, _time, options: options);
        Transaction[] sent = Nonces(2);
        await node.Node.SubmitAsync([_plain.Raw], Wrap(_plain));
        await node.Node.SubmitAsync(_plain.Raw.Memory);
        await node.SubmitAsync(sent[1]);
        Assert.IsType<SubmitOutcome.Refused>(
            await node.Node.SubmitAsync(_rollup.Send(_rollup.Accounts[1], 0, tip: 999).Raw.Memory));
        Assert.All(sent, one => AssertPlain(node, one));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Later_nonces_survive_a_restart_after_a_copy_and_a_compaction(bool isPlain) =>
        VirtualRun.Run(_time, async () =>
        {
            ReplicaOptions options = new() { Chain = new ChainOptions { SettleDepth = 2 }, CompactAfter = 64 };
            TestNode node = await TestNode.OpenAsync(_rollup, _time, options: options);
            Transaction[] sent = Nonces(101);
            await node.Node.SubmitAsync([_plain.Raw], Wrap(_plain));
            foreach (Transaction transaction in sent.Skip(1))
            {
                await node.SubmitAsync(transaction);
            }

            await (isPlain
                ? node.Node.SubmitAsync(_plain.Raw.Memory)
                : node.Node.SubmitAsync([_plain.Raw], Wrap(_plain)));
            await CompactAsync(node);
            node = await node.RestartAsync(options);
            Assert.All(sent, one => Assert.IsType<PoolStatus.Pending>(node.Node.Pool.Status(one.Hash)));
        });

    [Fact]
    public void Later_nonces_survive_a_restart_when_the_first_was_sent_last() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        Transaction[] sent = Nonces(101);
        await node.SubmitAsync(_plain);
        foreach (Transaction transaction in sent.Skip(1))
        {
            await node.SubmitAsync(transaction);
        }

        // The first nonce comes last among the records that count.
        Assert.True(node.Node.Pool.Remove(_plain.Hash));
        await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0, value: 2));
        node = await node.RestartAsync();
        Assert.Equal(101UL, node.Node.Pool.NextNonce(_rollup.Accounts[0]));
    });

    [Fact]
    public void Senders_with_equal_tips_keep_their_order_across_a_restart() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        Transaction[] sent = [.. Nonces(2), _rollup.Send(_rollup.Accounts[1], 0)];
        await node.Node.SubmitAsync(_plain.Raw.Memory, node.Node.View.Latest.Hash);
        await node.SubmitAsync(sent[1]);
        await node.SubmitAsync(sent[2]);

        // The first one gets a second record.
        await node.Node.SubmitAsync(_plain.Raw.Memory);

        node = await node.RestartAsync();
        Assert.Equal(sent.Select(static one => one.Hash), (await node.BuildAsync(1, 0)).Header.Transactions);
    });

    [Fact]
    public void A_clients_anchor_that_conditions_would_cost_is_refused() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await OpenWrappedAsync();
        SubmitOutcome outcome = await node.Node.SubmitAsync(_plain.Raw.Memory, node.Node.View.Latest.Hash);
        PoolRefusal refusal = Assert.IsType<SubmitOutcome.Refused>(outcome).Reason;
        Assert.Contains("anchor", Assert.IsType<PoolRefusal.ConditionFailed>(refusal).Detail, StringComparison.Ordinal);
        await Task.Delay(Conditions.Lifetime + TimeSpan.FromSeconds(10), _time);
        Assert.IsType<TransactionStatus.Dropped>(node.StatusOf(_plain.Hash));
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

    private Transaction[] Nonces(int count) =>
        [.. Enumerable.Range(0, count).Select(nonce => _rollup.Send(_rollup.Accounts[0], (ulong)nonce))];

    /// <summary>Settles empty slots, within the conditions' time, until the journal has been written anew.</summary>
    private async Task CompactAsync(TestNode node)
    {
        (Hash256 parent, ulong l1) = (default, 100);
        for (ulong slot = 1; slot <= 8; slot++)
        {
            for (uint index = 0; index < 4; index++)
            {
                ChunkProposal chunk = await node.BuildAsync(slot, index, isLast: index == 3);
                await node.Node.CertificateArrivedAsync(_rollup.Certify(chunk.Header));
            }

            CheckpointHeader checkpoint = node.Checkpoint(slot, parent);
            parent = checkpoint.Hash;
            await node.Node.CheckpointArrivedAsync(NodeRollup.Valid(_rollup.Propose(checkpoint)));
            double seconds = (_time.GetUtcNow() - NodeRollup.Start).TotalSeconds;
            await node.Node.L1MovedAsync(NodeRollup.L1(
                l1++, seconds, "", new RollupChange.CheckpointLanded(slot, checkpoint, AttestationVerdict.Valid)));
            await node.Node.L1MovedAsync(NodeRollup.L1(l1++, seconds));
            await node.Node.L1MovedAsync(NodeRollup.L1(l1++, seconds));
        }

        Assert.True(node.Journal.Read().First().Sequence > 0, "the journal was never written anew");
    }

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
