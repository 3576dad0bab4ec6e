using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ProposeBatchTests(Anvil anvil, ITestOutputHelper output)
{
    [Fact]
    public async Task A_batch_over_two_epochs_has_an_event_for_each_checkpoint_and_is_proven_as_a_whole()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.ProposeInAsync(1);
        await rollup.SetUpAtAsync(6);
        L1Receipt receipt = await PostAsync(rollup, 2, 3, 4);
        Assert.Equal(
            rollup.Records.Index().Skip(2)
                .Select(one => new RollupEvent.CheckpointProposed((ulong)one.Index, one.Item)),
            receipt.Logs.Select(RollupEvent.Read).Cast<RollupEvent.CheckpointProposed>());
        Assert.Equal([false, false, true, true, false], rollup.Records.Select(static record => record.IsInsideBatch));
        await rollup.ProposeInAsync(6);

        Assert.Equal(
            "CheckpointMismatch(number: 3)", (await rollup.RevertAsync(await ProofAsync(rollup, 3))).ToString());
        await rollup.SendAsync(await ProofAsync(rollup, 1));
        await rollup.SendAsync(await ProofAsync(rollup, 4));
        Assert.Equal(new RollupTips(5, 6, 0, 4, false), await rollup.TipsAsync());
    }

    [Fact]
    public async Task A_batch_needs_a_quorum_for_its_own_list_and_blobs()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.GoToSlotAsync(3);
        LockedBatch batch = BatchOf(rollup, 0, 1, 2);
        LockedBatch otherList = new(batch.Checkpoints[1..], batch.Blobs);
        LockedBatch otherBlobs = new(batch.Checkpoints, new LockedBlobs([batch.Blobs.Hash]));
        Assert.Equal("TooFewVotes", await ErrorAsync(rollup, rollup.ProposeBatch(batch, votes: 2)));
        Assert.Equal("BadVote", await ErrorAsync(rollup, rollup.ProposeBatch(batch, signed: otherList)));
        Assert.Equal("BadVote", await ErrorAsync(rollup, rollup.ProposeBatch(batch, signed: otherBlobs)));
        CheckpointLock alone = CheckpointLock.Of(rollup.Lock(batch.Last.Header), rollup.CommitteeOf(2));
        Assert.Equal("BadVote", await ErrorAsync(rollup, BatchCalls.ProposeBatch(default, batch, alone)));

        byte[] changed = rollup.ProposeBatch(batch).ToArray();
        changed[changed.AsSpan().IndexOf(batch.Last.Header.Parent.ToArray())] ^= 1;
        Assert.Equal("MalformedBatch", await ErrorAsync(rollup, changed));
    }

    [Fact]
    public async Task Each_checkpoint_of_a_batch_meets_the_rules_that_it_would_meet_alone()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, change: static p => p with { ForcedAfter = 1 });
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []));
        await rollup.ProposeInAsync(0);
        await rollup.SetUpAtAsync(5);
        Assert.Equal("SlotNotAfterTip", await ErrorOfAsync(0, 1));
        Assert.Equal("MalformedBatch", await ErrorOfAsync(1, 1, 2));
        Assert.Equal("MalformedBatch", await ErrorOfAsync(2, 3));
        Assert.Equal("MalformedBatch", await ErrorOfAsync(1, 3));
        Assert.Equal("SlotNotOpen", await ErrorOfAsync(1, 6));
        Assert.Equal("MessageLeftBehind", await ErrorOfAsync(1, 2, 3));
        Assert.Equal("ParentMismatch", await ErrorAsync(
            rollup, rollup.ProposeBatch(new(BatchOf(rollup, 1, 2, 3).Checkpoints[1..], BatchOf(rollup, 1, 2).Blobs))));

        // The last one takes the message, but the one before it has left it behind.
        ImmutableArray<LockedBatch.Entry> late = BatchOf(rollup, 1, 2, 3).Checkpoints;
        Hash256 inHash = new((await rollup.QueryAsync("inHashOf", 1)).Span);
        LockedBatch Taking(int after) => new(
            [.. late[..after], new(rollup.Header((ulong)after + 1, late[after - 1].Header.Hash, inHash), 1)],
            new LockedBlobs(Sidecars.One.VersionedHashes));
        Assert.Equal("MessageLeftBehind", await ErrorAsync(rollup, rollup.ProposeBatch(Taking(3))));
        await rollup.ProposeBatchAsync(Taking(2), Sidecars.One);

        Task<string> ErrorOfAsync(params ulong[] slots) =>
            ErrorAsync(rollup, rollup.ProposeBatch(BatchOf(rollup, slots)));
    }

    [Fact]
    public async Task A_batch_whose_first_checkpoint_cannot_be_proven_any_more_is_refused()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.SetUpAtAsync(8);
        Assert.Equal("SlotClosed", await ErrorAsync(rollup, rollup.ProposeBatch(BatchOf(rollup, 0, 1, 2, 3, 4))));
    }

    [Fact]
    public async Task What_a_prune_has_left_in_the_ring_is_not_proven_by_a_batch_over_it()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.ProposeInAsync(0);
        await rollup.ProposeInAsync(1);
        await rollup.ProposeInAsync(2);
        await rollup.SetUpAtAsync(8);
        rollup.Records.RemoveRange(1, 3);
        await rollup.ProposeInAsync(8);
        await rollup.GoToSlotAsync(11);
        await PostAsync(rollup, 9, 10, 11);
        await rollup.SendAsync(await ProofAsync(rollup, 4));
        Assert.True((await rollup.NumberAsync("provenHash", 2)).IsZero);
        Assert.True((await rollup.NumberAsync("provenHash", 3)).IsZero);
        Assert.Equal(rollup.Tip.Hash(), new Hash256((await rollup.QueryAsync("provenHash", 4)).Span));
    }

    [Fact]
    public async Task The_numbers_of_a_batch_that_is_pruned_or_invalidated_serve_single_checkpoints_again()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.GoToSlotAsync(2);
        await PostAsync(rollup, 0, 1, 2);
        await rollup.SetUpAtAsync(8);
        rollup.Records.RemoveRange(1, 3);

        // Its blob has no attestations.
        await rollup.ProposeInAsync(8);
        await rollup.GoToSlotAsync(10);
        await PostAsync(rollup, 9, 10);
        await rollup.SendAsync(RollupCalls.Invalidate(rollup.Accuse(1, Sidecars.One)));
        rollup.Records.RemoveRange(1, 3);
        await rollup.ProposeInAsync(11);
        await rollup.SetUpAtAsync(12);
        await rollup.ProposeInAsync(12);
        await rollup.SendAsync(await ProofAsync(rollup, 2));
        Assert.Equal(rollup.Records[1].Hash(), new Hash256((await rollup.QueryAsync("provenHash", 1)).Span));
    }

    [Fact]
    public async Task Only_a_batch_that_begins_with_a_called_checkpoint_takes_its_place()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.GoToSlotAsync(3);
        LockedBatch batch = BatchOf(rollup, 0, 1);
        CheckpointHeader called = batch.Checkpoints[0].Header;
        await rollup.SendAsync(SlashingCalls.CallForCheckpoint(default, 0, rollup.Lock(called), rollup.CommitteeOf(0)));
        Assert.Equal("PlaceReserved", await ErrorAsync(rollup, rollup.ProposeBatch(BatchOf(rollup, 1, 2))));
        await rollup.ProposeBatchAsync(batch, Sidecars.One);
        Assert.True((await rollup.NumberAsync("calledCheckpoint")).IsZero);
    }

    [Fact]
    public async Task A_further_checkpoint_in_a_batch_costs_under_5000_gas_also_across_a_word_of_the_bitmap()
    {
        TestRollup rollup = await TestRollup.StartAsync(
            anvil, change: static p => p with { EpochSlots = 300, RingSize = 1024, ExitDelay = 1_500_000 });
        await rollup.GoToSlotAsync(299);
        await PostAsync(rollup, 0, 1);
        ulong two = (await PostAsync(rollup, 2, 3)).GasUsed;
        ulong most =
            (await PostAsync(rollup, [.. Enumerable.Range(4, 256).Select(static slot => (ulong)slot)])).GasUsed;
        output.WriteLine($"2 checkpoints: {two} gas; 256: {most} gas");
        Assert.InRange((most - two) / 254, 0UL, 5000UL);
        Assert.True((await rollup.NumberAsync("checkpointHash", 259)).IsZero);
        await rollup.SendAsync(await ProofAsync(rollup, 260));
    }

    [Theory]
    [InlineData(7u, 8u, 3u, 2u)]
    [InlineData(3u, 8u, 1u, 2u)]
    [InlineData(5u, 8u, 2u, 1u)]
    public async Task A_bound_that_outlasts_forced_inclusion_committees_or_the_proof_window_is_refused_by_name(
        uint bound, uint forcedAfter, uint lag, uint proofWindow)
    {
        TestRollup good = await TestRollup.DeployAsync(anvil, committee: 1);
        RollupParameters bad = good.Parameters with
        {
            MaxBacklog = bound,
            ForcedAfter = forcedAfter,
            CommitteeLag = lag,
            ProofWindow = proofWindow,
            RingSize = 32,
            ExitDelay = 100_000,
        };
        (_, Bytes data) = good.Contracts.Creation(RollupPart.InboxModule, bad);
        ContractError error = await anvil.RevertAsync(new L1Call(default, data) { IsCreation = true });
        Assert.Contains("maxBacklog", error.ToString(), StringComparison.Ordinal);
    }

    private static LockedBatch BatchOf(TestRollup rollup, params ulong[] slots)
    {
        List<LockedBatch.Entry> checkpoints = [];
        foreach (ulong slot in slots)
        {
            checkpoints.Add(new(rollup.Header(slot, checkpoints.Count > 0 ? checkpoints[^1].Header.Hash : null), 0));
        }

        return new LockedBatch([.. checkpoints], new LockedBlobs(Sidecars.One.VersionedHashes));
    }

    private static Task<L1Receipt> PostAsync(TestRollup rollup, params ulong[] slots) =>
        rollup.ProposeBatchAsync(BatchOf(rollup, slots), Sidecars.One);

    private static async Task<string> ErrorAsync(TestRollup rollup, Bytes data) =>
        (await rollup.RevertAsync(data, sidecar: Sidecars.One)).Name;

    private static async Task<Bytes> ProofAsync(TestRollup rollup, int to) => rollup.SubmitProof(
        (ulong)to, rollup.Records[to], rollup.Records.ElementAtOrDefault(to + 1), await rollup.ProofAsync((ulong)to));
}
