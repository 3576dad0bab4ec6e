using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Events;
using Cloud.Replica.Production;

namespace Cloud.Replica.Tests.Node;

/// <summary>Slot 1 is late, and slot 2 wants the same parent. A node shows only one of the two.</summary>
public sealed class LateSlotTests
{
    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time;

    public LateSlotTests() => _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public void A_stalled_slot_shows_nothing_once_the_next_signs(int bothStallFor) => Run(async () =>
    {
        TestNode node = await OpenAsync();
        (HeldSigner first, HeldSigner second) = (new(node), new(node));
        Task<BuildOutcome> late = node.Node.BuildAsync(Begin(node, 1), first);
        await UntilSlotAsync(2);
        Task<BuildOutcome> next = node.Node.BuildAsync(Begin(node, 2), second);
        await Task.Delay(TimeSpan.FromSeconds(1 + bothStallFor), _time);

        first.Release();
        Assert.IsType<BuildOutcome.Superseded>(await late);
        second.Release();
        ChunkHeader built = Assert.IsType<BuildOutcome.Sealed>(await next).Header;
        Assert.IsType<AdoptOutcome.Adopted>(await node.Node.AdoptAsync(_rollup.Propose(built)));
        Assert.Single(built.Transactions);
        AssertShowsOnly(2, node);
    });

    [Fact]
    public void The_next_slot_gives_way_while_it_has_signed_nothing_and_then_builds_on_top() => Run(async () =>
    {
        TestNode node = await OpenAsync();
        HeldSigner first = new(node);
        Task<BuildOutcome> late = node.Node.BuildAsync(Begin(node, 1), first);
        await UntilSlotAsync(2);
        Task<BuildOutcome> next = node.Node.BuildAsync(Begin(node, 2), node);
        await Task.Delay(TimeSpan.FromMilliseconds(50), _time);

        first.Release();
        ChunkHeader built = Assert.IsType<BuildOutcome.Sealed>(await late).Header;
        Assert.IsType<BuildOutcome.TooFewTransactions>(await next);
        Assert.IsType<AdoptOutcome.Adopted>(await node.Node.AdoptAsync(_rollup.Propose(built)));
        AssertShowsOnly(1, node);
        Assert.IsType<BuildOutcome.Sealed>(await node.Node.BuildAsync(Begin(node, 2), node));
    });

    [Fact]
    public void A_build_that_starts_after_the_next_slots_is_not_signed() => Run(async () =>
    {
        TestNode node = await OpenAsync();
        HeldSigner second = new(node);
        await UntilSlotAsync(2);
        Task<BuildOutcome> next = node.Node.BuildAsync(Begin(node, 2), second);
        await Task.Delay(TimeSpan.FromSeconds(1), _time);

        node.MaySign = static payload => payload.Slot == 2 ? true : throw new InvalidOperationException();
        Assert.IsType<BuildOutcome.SigningRefused>(await node.Node.BuildAsync(Begin(node, 1), node));
        second.Release();
        Assert.IsType<BuildOutcome.Sealed>(await next);
        AssertShowsOnly(2, node);
    });

    [Fact]
    public void A_flashblock_from_another_silo_is_not_shown_once_the_next_slot_has_begun() => Run(async () =>
    {
        Flashblock late = await FirstFlashblockAsync();
        TestNode node = await OpenAsync();
        HeldSigner signer = new(node);
        await UntilSlotAsync(2);
        Task<BuildOutcome> next = node.Node.BuildAsync(Begin(node, 2), signer);
        await Task.Delay(TimeSpan.FromMilliseconds(50), _time);

        await node.Node.FlashblockArrivedAsync(NodeRollup.Valid(late));
        signer.Release();
        Assert.IsType<BuildOutcome.Sealed>(await next);
        AssertShowsOnly(2, node);
    });

    [Fact]
    public void A_slot_whose_window_went_unused_displaces_no_flashblock() => Run(async () =>
    {
        Flashblock late = await FirstFlashblockAsync();
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        await UntilSlotAsync(2);
        Assert.IsType<BuildOutcome.TooFewTransactions>(
            await node.Node.BuildAsync(Begin(node, 2) with { MinTransactions = 1 }, node));

        await node.Node.FlashblockArrivedAsync(NodeRollup.Valid(late));
        AssertShowsOnly(1, node);
    });

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void A_slot_gives_way_to_a_chunk_that_was_shown_after_it_chose_its_parent(ulong slot) => Run(async () =>
    {
        Flashblock late = await FirstFlashblockAsync();
        TestNode node = await OpenAsync();
        await UntilSlotAsync(slot);
        Assert.IsType<ParentChoice.Chosen>(await node.Node.ChooseParentAsync(slot));
        await node.Node.FlashblockArrivedAsync(NodeRollup.Valid(late));

        Assert.IsType<BuildOutcome.TooFewTransactions>(await node.Node.BuildAsync(Begin(node, slot), node));
        AssertShowsOnly(1, node);
    });

    [Fact]
    public void A_slot_waits_for_a_first_flashblock_that_is_being_executed() => Run(async () =>
    {
        Flashblock late = await FirstFlashblockAsync();
        HeldWork work = new();
        TestNode node = await TestNode.OpenAsync(_rollup, _time, work: work);
        await UntilSlotAsync(2);
        work.HoldSecond();
        await node.Node.FlashblockArrivedAsync(NodeRollup.Valid(late));

        Assert.True(work.IsHolding);
        Assert.Equal(new ParentChoice.ChunkOpen(1, 0), await node.Node.ChooseParentAsync(2));
    });

    [Fact]
    public void A_chunk_gets_no_more_flashblocks_while_it_is_sealed_for_adoption() => Run(async () =>
    {
        HeldWork work = new();
        TestNode node = await TestNode.OpenAsync(_rollup, _time, work: work);
        HeldSigner signer = new(node, from: 1);
        Task<BuildOutcome> late = node.Node.BuildAsync(Begin(node, 1), signer);
        await Task.Delay(TimeSpan.FromMilliseconds(150), _time);
        await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        await UntilSlotAsync(3);
        work.HoldSecond();
        await node.Voting.SealAsync(new ViewId(1, 0));
        Assert.True(work.IsHolding);

        signer.Release();
        Assert.IsType<BuildOutcome.Superseded>(await late);
        work.Release();
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        Assert.Equal(1UL, node.Node.View.Latest.Slot);
        AssertShowsOnly(1, node);
    });

    [Fact]
    public void A_chunk_that_is_signed_after_it_was_replaced_does_not_displace_its_successor() => Run(async () =>
    {
        TestNode node = await OpenAsync();
        BuildOutcome late = await node.Node.BuildAsync(Begin(node, 1), node);
        await UntilSlotAsync(3);
        BuildRequest request = Begin(node, 3) with { Beginning = new(AdoptsOpen: false, ShowsBy: null) };
        BuildOutcome next = await node.Node.BuildAsync(request, node);

        Assert.IsType<AdoptOutcome.Refused>(await AdoptAsync(late));
        Assert.IsType<AdoptOutcome.Adopted>(await AdoptAsync(next));
        Assert.Equal(3UL, node.Node.View.Latest.Slot);

        Task<AdoptOutcome> AdoptAsync(BuildOutcome built) =>
            node.Node.AdoptAsync(_rollup.Propose(Assert.IsType<BuildOutcome.Sealed>(built).Header));
    });

    private static void AssertShowsOnly(ulong slot, TestNode node)
    {
        List<ReplicaEvent> events = node.Events();
        Assert.Equal(
            [slot], events.OfType<ReplicaEvent.FlashblockShown>().Select(static one => one.Pending.Slot).Distinct());
        Assert.Empty(events.OfType<ReplicaEvent.FlashblocksWithdrawn>());
    }

    private static BuildRequest Begin(TestNode node, ulong slot) =>
        node.Request(slot, 0, node.Node.View.Latest.Hash) with { Beginning = new(AdoptsOpen: true, ShowsBy: null) };

    private async Task<TestNode> OpenAsync()
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        return node;
    }

    private async Task<Flashblock> FirstFlashblockAsync()
    {
        TestNode other = await OpenAsync();
        await other.BuildAsync(1, 0);
        return other.Emitted[0];
    }

    private Task UntilSlotAsync(ulong slot) =>
        Task.Delay(_rollup.Timetable.Consensus.FrameStart(slot) - _time.GetUtcNow(), _time);

    private void Run(Func<Task> test) => VirtualRun.Run(_time, test);

    /// <summary>A key in the process, whose signatures from an index on wait for the test.</summary>
    private sealed class HeldSigner(TestNode node, uint from = 0) : IFlashblockPublisher
    {
        private readonly TaskCompletionSource _released = new();

        public bool NeedsIntent => false;

        public void Release() => _released.SetResult();

        public async ValueTask<Signature?> SignAsync(FlashblockPayload payload, CancellationToken cancellationToken)
        {
            await (payload.Index < from ? Task.CompletedTask : _released.Task);
            return await node.SignAsync(payload, cancellationToken);
        }

        public ValueTask EmitAsync(Flashblock flashblock, CancellationToken cancellationToken) =>
            node.EmitAsync(flashblock, cancellationToken);
    }
}
