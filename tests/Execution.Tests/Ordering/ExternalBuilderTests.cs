using Cloud.Execution.Building;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Ordering;
using Cloud.Execution.Pool;
using Cloud.Execution.Tests.Building;
using Cloud.Execution.Tests.Pool;
using Cloud.Execution.Verification;

namespace Cloud.Execution.Tests.Ordering;

public sealed class ExternalBuilderTests
{
    private const ulong Id = 7;

    private static readonly Wallet Alice = new(1);
    private static readonly Wallet Bob = new(2);
    private static readonly Transaction Cheap = Alice.Send(0, tip: 1);
    private static readonly Transaction Dear = Bob.Send(0, tip: 9);
    private static readonly Wallet Carol = new(3);
    private static readonly Address Reverts = Address.Parse("0x00000000000000000000000000000000000000fd");
    private static readonly Address Slow = Address.Parse("0x00000000000000000000000000000000000000cc");

    private readonly ChunkFixture _chain = new(
        new MemoryLayer().With(Alice.Address, ChunkFixture.Rich).With(Bob.Address, ChunkFixture.Rich)
            .With(Carol.Address, ChunkFixture.Rich).With(Reverts, 0, code: [0x5f, 0x5f, 0xfd])
            .With(Slow, 0, code: Convert.FromHexString("5b5f5f5f5f600a61c350fa56")),
        new AlarmTime());

    private readonly ExternalBuilder _external;
    private readonly List<BuilderFaultKind> _refused = [];
    private BuiltBy? _builtBy;

    public ExternalBuilderTests()
    {
        _external = new(BuilderMode.Enabled, ChunkFixture.Interval, _chain.Time)
        {
            Refused = (fault, _) => _refused.Add(fault.Kind),
            Built = (_, _, by) => _builtBy = by,
        };
        _chain.Add(Cheap, Dear);
    }

    [Fact]
    public void The_builder_orders_a_chunk_behind_its_deposits_and_its_true_roots_pass()
    {
        _chain.Context = _chain.Context with { Deposits = ChunkFixture.Deposits((Bob.Address, Bob.Address, 5, 0)) };
        Transaction dear = Bob.Send(1, tip: 9);
        using DraftChunk draft = new(_chain.Plan);
        Assert.Null(draft.TryAdd(Cheap, Alice.Address, _chain.Limits));
        Assert.Null(draft.TryAdd(dear, Bob.Address, _chain.Limits));
        ChunkPrefix part = draft.Close();
        Pass();
        BuiltChunk chunk = Build(
            index => index > 0 ? [Frame(index)] : [Frame(0, [.. part.Transactions]) with { BlockHash = part.Hash }]);
        Assert.Equal(part.Hash, chunk.Block.Hash);
        Assert.Equal(BuiltBy.Builder, _builtBy);
        Assert.Empty(_refused);
    }

    [Theory]
    [InlineData(BuilderFaultKind.WrongRoot)]
    [InlineData(BuilderFaultKind.InvalidTransaction)]
    [InlineData(BuilderFaultKind.OverLimit)]
    [InlineData(BuilderFaultKind.Gap)]
    [InlineData(BuilderFaultKind.Silent)]
    public void After_a_fault_what_was_shown_stays_and_the_mempool_goes_on_in_the_same_chunk(BuilderFaultKind kind)
    {
        Transaction foreign = Alice.Send(1);
        BuilderFrame[] wrong = kind switch
        {
            BuilderFaultKind.WrongRoot => [Frame(1, foreign) with { StateRoot = Cheap.Hash }],
            BuilderFaultKind.InvalidTransaction => [Frame(1, foreign, Cheap)],
            BuilderFaultKind.OverLimit => [Frame(1, foreign, Bob.Send(0, gas: 30_000_000))],
            BuilderFaultKind.Gap => [Frame(2, foreign)],
            _ => [],
        };
        Pass();
        List<BuiltFlashblock> shown = [];
        BuiltChunk chunk = Build(index => index == 0 ? [Frame(0, Cheap)] : index == 1 ? wrong : [], shown.Add);
        Assert.Equal([Cheap.Hash, Dear.Hash], HashesOf(chunk));
        Assert.Single(shown[kind == BuilderFaultKind.Silent ? 2 : 1].Prefix.Transactions);
        Assert.Equal([kind], _refused);
        Assert.Equal(BuiltBy.Both, _builtBy);
        Assert.False(_external.Leads);
    }

    [Theory]
    [InlineData(BuilderFaultKind.WrongBase)]
    [InlineData(BuilderFaultKind.WrongDeposits)]
    public void A_first_frame_of_another_block_leaves_the_whole_chunk_to_the_mempool(BuilderFaultKind kind)
    {
        Pass();
        Address other = Wallet.Somebody;
        _chain.Context = _chain.Context with { Deposits = ChunkFixture.Deposits((other, other, 5, 0)) };
        BuilderFrame first = Frame(0, Cheap);
        first = kind == BuilderFaultKind.WrongBase ? first with { Base = first.Base! with { GasLimit = 1 } } : first;
        BuiltChunk chunk = Build(index => index == 0 ? [first] : []);
        Assert.Equal([_chain.Context.Deposits[0].Hash, Dear.Hash, Cheap.Hash], HashesOf(chunk));
        Assert.Equal([kind], _refused);
        Assert.Equal(BuiltBy.Local, _builtBy);
    }

    [Fact]
    public void A_repeat_and_a_frame_of_another_payload_change_nothing()
    {
        Pass();
        BuiltChunk chunk = Build(index => index > 0
            ? [Frame(index)]
            : [Frame(0, Cheap), Frame(0, Dear), Frame(1, Dear) with { PayloadId = Id + 1 }]);
        Assert.Equal([Cheap.Hash], HashesOf(chunk));
        Assert.Equal([BuilderFaultKind.Repeat, BuilderFaultKind.OtherPayload], _refused);
        Assert.True(_external.Leads);
    }

    [Fact]
    public void A_transaction_whose_anchor_is_lost_is_refused_from_the_builder_too()
    {
        Transaction anchored = Alice.Send(1);
        Hash256 anchor = PoolFixture.BlockHash(99);
        Assert.IsType<PoolAdmission.Added>(_chain.Pool.Add(anchored, anchor));
        _chain.Pool.SetHead(_chain.Pool.Head, [], [], new HashSet<Hash256> { anchor });
        Pass();
        Assert.Equal([Cheap.Hash, Dear.Hash], HashesOf(Build(index => index == 0 ? [Frame(0, Cheap, anchored)] : [])));
        Assert.Equal([BuilderFaultKind.InvalidTransaction], _refused);
    }

    [Fact]
    public void A_builder_cannot_include_a_transaction_against_its_conditions()
    {
        Transaction early = Carol.Send(0);
        _chain.Pool.AddAll([early], new Conditions { MinBlock = _chain.Context.Number + 1 });
        Assert.Equal([Cheap.Hash, Dear.Hash], RefuseAfterCheap(early));
    }

    [Fact]
    public void A_builder_cannot_split_a_bundle()
    {
        Transaction[] bundle = AddBundle(Carol.Send(0, tip: 5), Carol.Send(1, tip: 5));
        Assert.Equal([Cheap.Hash, Dear.Hash, bundle[0].Hash, bundle[1].Hash], RefuseAfterCheap(bundle[0]));
    }

    [Fact]
    public void A_builder_cannot_charge_a_reverting_bundle()
    {
        Transaction[] bundle = AddBundle(Carol.Send(0, gas: 50_000, to: Reverts));
        Assert.Equal([Cheap.Hash, Dear.Hash], RefuseAfterCheap(bundle));
        Assert.True(_chain.Pool.Status(bundle[0].Hash) is PoolStatus.Dropped { Reason: DropReason.ConditionFailed });
    }

    [Fact]
    public void A_builder_cannot_charge_a_bundle_that_was_replaced()
    {
        Transaction[] bundle = AddBundle(Carol.Send(0, gas: 50_000, to: Reverts));
        Transaction replacement = Carol.Send(0, tip: 5, cap: 200);
        _chain.Add(replacement);
        Assert.Equal([Cheap.Hash, Dear.Hash, replacement.Hash], RefuseAfterCheap(bundle));
    }

    [Fact]
    public void The_mempool_includes_a_bundle_at_the_end_of_a_chunk_and_the_builder_stays_in_the_lead()
    {
        Transaction[] bundle = AddBundle(Carol.Send(0, tip: 20), Carol.Send(1, tip: 20));
        Pass();
        List<BuiltFlashblock> shown = [];
        BuiltChunk chunk = Build(index => [index > 0 ? Frame(index) : Frame(0, Cheap, Dear)], shown.Add);
        Assert.Equal([Cheap.Hash, Dear.Hash, bundle[0].Hash, bundle[1].Hash], HashesOf(chunk));
        Assert.Equal(bundle, shown[^1].Prefix.Transactions);
        Assert.Empty(_refused);
        Assert.True(_external.Leads);
    }

    [Fact]
    public void The_mempool_includes_an_anchored_transaction_that_the_builder_lacks()
    {
        Transaction anchored = Carol.Send(0);
        Assert.IsType<PoolAdmission.Added>(_chain.Pool.Add(anchored, _chain.Context.ParentHash));
        Pass();
        BuiltChunk chunk = Build(index => [index > 0 ? Frame(index) : Frame(0, Cheap, Dear)]);
        Assert.Equal([Cheap.Hash, Dear.Hash, anchored.Hash], HashesOf(chunk));
        Assert.True(_external.Leads);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_mempool_includes_what_has_waited_for_long_and_only_empty_frames_are_a_fault(bool isEmpty)
    {
        _chain.Time.Advance(TimeSpan.FromSeconds(2));
        DateTimeOffset now = _chain.Time.GetUtcNow();
        _chain.Schedule = new(now, now + TimeSpan.FromSeconds(2), ChunkFixture.Interval);
        Pass();
        BuiltChunk chunk = Build(index => [index > 0 || isEmpty ? Frame(index) : Frame(0, Dear)]);
        Assert.Equal([Dear.Hash, Cheap.Hash], HashesOf(chunk));
        Assert.Equal(isEmpty ? BuilderFaultKind.Empty : null, _external.Fault?.Kind);
    }

    [Theory]
    [InlineData(21_000, 0, true, true)]
    [InlineData(100_000, 4, true, false)]
    [InlineData(1_000_000, 4, false, false)]
    [InlineData(1_000_000, 0, false, false)]
    public void Under_a_debt_empty_frames_are_a_fault_only_if_a_transfer_waits(
        ulong gas, int dataLength, bool isIncluded, bool isFault)
    {
        // The base fee keeps out the two transfers that wait in every test.
        _chain.Context = _chain.Context with
        {
            Pace = ProverPace.First(_chain.Context.GasLimit) with { Debt = _chain.Context.GasLimit },
            BaseFeePerGas = Dear.MaxFeePerGas + 1,
        };
        Transaction waiting = Carol.Send(0, cap: 1_000, gas: gas, dataLength: dataLength);
        _chain.Add(waiting);
        _chain.Time.Advance(TimeSpan.FromSeconds(2));
        DateTimeOffset now = _chain.Time.GetUtcNow();
        _chain.Schedule = new(now, now + TimeSpan.FromSeconds(2), ChunkFixture.Interval);
        Pass();

        Assert.Equal(isIncluded ? [waiting.Hash] : [], HashesOf(Build(index => [Frame(index)])));
        Assert.Equal(isFault ? BuilderFaultKind.Empty : null, _external.Fault?.Kind);
    }

    [Fact]
    public void A_builder_gives_up_a_transaction_that_four_payloads_in_a_row_had_in_vain()
    {
        UnwantedTransactions unwanted = new(_chain.Pool);
        unwanted.Note([Cheap.Hash]);
        for (int i = 0; i < 3; i++)
        {
            unwanted.Note([Cheap.Hash, Dear.Hash]);
        }

        Assert.IsType<PoolStatus.Dropped>(_chain.Pool.Status(Cheap.Hash));
        Assert.IsType<PoolStatus.Pending>(_chain.Pool.Status(Dear.Hash));
        _chain.Add(Cheap);
    }

    [Fact]
    public void Nothing_overtakes_a_transaction_that_waits_for_its_share_of_gas()
    {
        Transaction large = Alice.Send(0, gas: 10_000_000);
        Pass();
        BuiltChunk chunk = Build(index => [index > 0 ? Frame(index) : Frame(0, large, Dear)]);
        Assert.Equal([large.Hash, Dear.Hash], HashesOf(chunk));
    }

    [Fact]
    public void A_builder_that_exceeds_the_limit_on_slow_gas_gives_way_to_the_mempool()
    {
        // Each loops over point evaluations, which is more slow gas than the block's limit.
        static Transaction Call(ulong nonce) => Carol.Send(nonce, gas: 3_200_000, to: Slow);
        _chain.Add(Call(0), Call(1), Call(2));
        Pass();
        BuiltChunk chunk = Build(i => i == 0 ? [Frame(0, Call(0), Cheap)] : i == 5 ? [Frame(5, Call(1))] : [Frame(i)]);
        Assert.Equal([Call(0).Hash, Cheap.Hash, Dear.Hash], HashesOf(chunk));
        Assert.Equal([BuilderFaultKind.OverLimit], _refused);
    }

    [Theory]
    [InlineData(BuilderMode.Enabled, true)]
    [InlineData(BuilderMode.DryRun, false)]
    public void The_mempool_orders_a_dry_run_and_a_new_builders_first_chunk(BuilderMode mode, bool leadsAfterwards)
    {
        _external.Mode = mode;
        Assert.Equal([Dear.Hash, Cheap.Hash], HashesOf(Build(index => [index > 0 ? Frame(index) : Frame(0, Cheap)])));
        Assert.Equal(BuiltBy.Local, _builtBy);
        Assert.Equal(leadsAfterwards, _external.Leads);
    }

    [Fact]
    public void Disabling_acts_in_the_open_chunk_and_blames_nobody()
    {
        Pass();
        BuiltChunk chunk = Build(i => i == 0 ? [Frame(0, Cheap)] : [], _ => _external.Mode = BuilderMode.Disabled);
        Assert.Equal([Cheap.Hash, Dear.Hash], HashesOf(chunk));
        Assert.Empty(_refused);
    }

    [Fact]
    public void Silence_at_the_end_of_a_chunk_counts_in_the_next_one()
    {
        AlarmTime time = (AlarmTime)_chain.Time;
        using (BuilderOrdering before = _external.Begin(0, 0))
        {
            using FrameCheck first = Ask(before);
            first.Take(Frame(0));
            time.Advance(ChunkFixture.Interval);
        }

        using BuilderOrdering ordering = _external.Begin(1, 0);
        using FrameCheck check = Ask(ordering);
        Assert.True(_external.Leads);
        time.Advance(ChunkFixture.Interval / 2);
        time.Ring();
        Assert.Equal([BuilderFaultKind.Silent], _refused);
    }

    [Fact]
    public void A_second_attempt_at_a_chunk_gets_the_frames_of_the_first()
    {
        Pass();
        using BuilderOrdering ordering = _external.Begin(1, 0);
        using FrameCheck check = Ask(ordering);
        check.Take(Frame(0, Cheap));
        using ITransactionSource again = ordering.Open(_chain.Plan, _chain.Pool);
        Assert.True(again.TryNext(out Transaction? first, out _));
        Assert.Equal(Cheap.Hash, first.Hash);
    }

    private static Hash256[] HashesOf(BuiltChunk chunk) => [.. chunk.Block.Transactions.Select(one => one.Hash)];

    private BuilderFrame Frame(ulong index, params Transaction[] transactions) =>
        new(Id, index, index == 0 ? _chain.Context.ToBase() : null, [.. transactions.Select(one => one.Raw)]);

    private Transaction[] AddBundle(params Transaction[] members)
    {
        Conditions conditions = new() { Bundle = [.. members.Select(one => new BundleMember(one.Hash, false))] };
        Assert.All(_chain.Pool.AddAll(members, conditions), added => Assert.IsType<PoolAdmission.Added>(added));
        return members;
    }

    /// <summary>Builds a chunk whose builder leads, and is refused at the second transaction of its frame.</summary>
    private Hash256[] RefuseAfterCheap(params Transaction[] refused)
    {
        Pass();
        BuiltChunk chunk = Build(index => [index > 0 ? Frame(index) : Frame(0, [Cheap, .. refused])]);
        Assert.Equal([BuilderFaultKind.InvalidTransaction], _refused);
        return HashesOf(chunk);
    }

    private FrameCheck Ask(BuilderOrdering ordering)
    {
        ordering.Open(_chain.Plan, _chain.Pool).Dispose();
        Assert.True(_external.Asked.TryRead(out BuilderSession? session));
        return new FrameCheck(session, Id, _chain.Senders);
    }

    /// <summary>A dry run without a fault, after which the builder leads.</summary>
    private void Pass()
    {
        using BuilderOrdering ordering = _external.Begin(0, 0);
        using FrameCheck check = Ask(ordering);
        check.Take(Frame(0, [.. _chain.Context.Deposits]));
    }

    /// <summary>Builds a chunk, with some frames before each of its flashblocks.</summary>
    private BuiltChunk Build(Func<ulong, BuilderFrame[]> framesBefore, Action<BuiltFlashblock>? shown = null)
    {
        using BuilderOrdering ordering = _external.Begin(1, 0);
        using FrameCheck check = Ask(ordering);
        using ChunkBuilder builder = _chain.Builder(_chain.Plan with { Ordering = ordering });
        Array.ForEach(framesBefore(0), check.Take);
        _chain.Build(builder, flashblock =>
        {
            shown?.Invoke(flashblock);
            ((AlarmTime)_chain.Time).Ring();
            Array.ForEach(framesBefore((ulong)flashblock.Index + 1), check.Take);
        });
        ordering.Sealed();
        Assert.IsType<VerificationResult.Valid>(_chain.Verify(builder.Chunk!));
        return builder.Chunk!;
    }
}
