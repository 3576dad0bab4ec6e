using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>The committee and the provers together remove a checkpoint that can never be proven.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class DropContractTests(Anvil anvil)
{
    private const ulong Dropped = 4;

    [Fact]
    public async Task A_later_lock_on_its_parent_and_enough_provers_drop_a_checkpoint_and_all_above_it()
    {
        TestRollup rollup = await StartAsync();
        CheckpointHeader rival = RivalOf(rollup, 2, 3);
        Bytes drop = Drop(rollup, 2, rollup.Lock(rival));
        Assert.Equal("ProversDoNotObject", await rollup.ErrorOfAsync(drop));
        await TestProvers.Of(rollup).ObjectAsync(rollup, 2, 0);
        await TestProvers.Of(rollup).ObjectAsync(rollup, 3, 1, 2);
        Assert.Equal("ProversDoNotObject", await rollup.ErrorOfAsync(drop));

        await TestProvers.Of(rollup).ObjectAsync(rollup, 2, 2);
        L1Receipt receipt = await rollup.SendAsync(drop, key: await anvil.FundAsync(TestRollup.Key("stranger")));
        L1Log removal = receipt.LogOf("CheckpointInvalidated");
        Assert.Equal(rollup.Records[2].PayloadHash, removal.Topics[2]);
        Assert.Equal(new AbiTuple().Add(Dropped).Add(default(Address)).Encode(), removal.Data.ToArray());
        Assert.Single(receipt.Logs);
        Assert.Equal(new RollupTips(1, 0, 0, 0, false), await rollup.TipsAsync());

        // The objections do not count against the next checkpoint of that number.
        rollup.Records.RemoveRange(2, 2);
        await rollup.PostLockedAsync(rival);
        await rollup.GoToSlotAsync(4);
        Bytes again = Drop(rollup, 2, rollup.Lock(RivalOf(rollup, 2, 4)));
        Assert.Equal("ProversDoNotObject", await rollup.ErrorOfAsync(again));
        await rollup.ProveTipAsync();
    }

    [Fact]
    public async Task Provers_drop_nothing_that_no_quorum_has_given_up_and_nothing_that_is_proven()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.ProposeInAsync(0);
        CheckpointHeader own = rollup.Header(1);
        await rollup.ProposeInAsync(1);
        await rollup.GoToSlotAsync(3);
        await TestProvers.Of(rollup).ObjectAsync(rollup, 2, 0, 1, 2);
        CheckpointHeader rival = RivalOf(rollup, 2, 3);
        Assert.Equal("NotGivenUp", await ErrorAsync(rollup.Lock(RivalOf(rollup, 2, 0))));
        Assert.Equal("NotGivenUp", await ErrorAsync(rollup.Lock(own)));
        Assert.Equal("NotGivenUp", await ErrorAsync(rollup.Lock(rollup.Header(3))));
        Assert.Equal("TooFewVotes", await ErrorAsync(rollup.Lock(rival, votes: 2)));
        Assert.Equal("SlotNotOpen", await ErrorAsync(rollup.Lock(RivalOf(rollup, 2, 4))));
        Assert.Equal("CheckpointMismatch", await rollup.ErrorOfAsync(Drop(rollup, 2, rollup.Lock(rival), entry: 1)));
        Bytes withoutRecords = RollupAbi.Drop(2UL, Hash256.Zero, default, CheckpointLock.None, default);
        Assert.Equal("NotGivenUp", await rollup.ErrorOfAsync(withoutRecords));

        Assert.Null(await ErrorAsync(rollup.Lock(RivalOf(rollup, 2, 1))));
        Assert.Null(await ErrorAsync(rollup.Lock(rival)));
        await rollup.ProveTipAsync();
        Assert.Equal("NotPending", await ErrorAsync(rollup.Lock(rival)));

        Task<string?> ErrorAsync(LockCertificate locked) => rollup.ErrorOfAsync(Drop(rollup, 2, locked));
    }

    [Fact]
    public async Task A_batch_is_dropped_as_a_whole_and_not_for_a_rival_before_its_last_slot()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.ProposeInAsync(0);
        await rollup.GoToSlotAsync(4);
        await rollup.PostBatchAsync(1, 2, 3);
        await TestProvers.Of(rollup).ObjectAsync(rollup, 2, 0, 1);
        await TestProvers.Of(rollup).ObjectAsync(rollup, 3, 0, 1);
        Assert.Equal("CheckpointMismatch", await rollup.ErrorOfAsync(DropFor(3, 4)));
        Assert.Equal("NotGivenUp", await rollup.ErrorOfAsync(DropFor(2, 2)));

        await rollup.SendAsync(DropFor(2, 4));
        rollup.Records.RemoveRange(2, 3);
        await rollup.ProposeInAsync(4);
        Assert.Equal(rollup.Tip.Hash(), new Hash256((await rollup.QueryAsync("checkpointHash", 2)).Span));
        await rollup.ProveTipAsync();

        Bytes DropFor(int number, ulong slot) =>
            Drop(rollup, number, rollup.Lock(RivalOf(rollup, number, slot)), entry: 4);
    }

    [Fact]
    public async Task The_objection_of_the_standby_counts_once_it_is_due()
    {
        TestProvers standby = await TestProvers.DeployAsync(anvil, "standby");
        TestRollup rollup =
            await StartAsync(p => p.WithProofWindow(6) with { Standby = standby.Verifier, StandbyDelay = 20_000 });
        await standby.ObjectAsync(rollup, 2, 0, 1);
        Bytes drop = Drop(rollup, 2, rollup.Lock(RivalOf(rollup, 2, 3)));
        await rollup.GoToSlotAsync(20);
        Assert.Equal("ProversDoNotObject", await rollup.ErrorOfAsync(drop));
        await rollup.GoToSlotAsync(21);
        Assert.Null(await rollup.ErrorOfAsync(drop));
    }

    [Theory]
    [InlineData(1, 1UL, 1)]
    [InlineData(3, 2UL, 2)]
    [InlineData(3, 3UL, 1)]
    [InlineData(5, 2UL, 4)]
    public async Task Provers_block_a_proof_when_the_others_are_fewer_than_the_threshold(
        int count, ulong threshold, int fewest)
    {
        TestProvers provers = await TestProvers.DeployAsync(anvil, "prover", count, threshold);
        Assert.False(await IsBlockingAsync(provers.Sign(Hash256.Zero, fewest - 1)));
        Assert.True(await IsBlockingAsync(provers.Sign(Hash256.Zero, fewest)));
        Assert.False(await IsBlockingAsync(provers.Sign(provers.Verifier.AsTopic(), fewest)));

        async Task<bool> IsBlockingAsync(byte[] proof)
        {
            Bytes call = new AbiTuple().Add(Hash256.Zero).AddBytes(proof)
                .EncodeCall(ContractArtifact.AttestedVerifier.Selector("isBlocking").Span);
            return (await anvil.CallAsync(new L1Call(provers.Verifier, call))).Span[^1] == 1;
        }
    }

    private static CheckpointHeader RivalOf(TestRollup rollup, int number, ulong slot) =>
        rollup.Header(slot, rollup.Records[number - 1].PayloadHash, salt: 1);

    private static Bytes Drop(TestRollup rollup, int number, LockCertificate rival, int? entry = null) =>
        RepairCalls.Drop(
            (ulong)number,
            rollup.Records[entry ?? number],
            rollup.Records[number - 1],
            rival,
            rollup.CommitteeOf(rival.Checkpoint.Slot));

    /// <summary>In slot 3, with the checkpoints 1 to 3 of the slots before it.</summary>
    private async Task<TestRollup> StartAsync(Func<RollupParameters, RollupParameters>? change = null)
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, change: change);
        for (ulong slot = 0; slot < 3; slot++)
        {
            await rollup.ProposeInAsync(slot);
        }

        await rollup.GoToSlotAsync(3);
        return rollup;
    }
}
