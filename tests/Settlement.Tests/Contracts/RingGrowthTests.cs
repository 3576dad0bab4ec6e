using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>New code with another proof window.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class RingGrowthTests(Anvil anvil)
{
    [Fact]
    public async Task A_larger_ring_keeps_the_proven_tip_and_all_that_is_pending_and_is_filled_once()
    {
        // The council needs no delay, in which the pending checkpoints would expire.
        TestRollup rollup = await TestRollup.StartAsync(
            anvil, committee: 1, change: p => p with { Council = Anvil.Rich, ChallengePeriod = 50_000 });
        for (ulong first = 0; first < 16; first += 4)
        {
            await rollup.SetUpAtAsync(first + 4);
            await rollup.PostBatchAsync(first, first + 1, first + 2, first + 3);
            await rollup.ProveTipAsync();
        }

        await rollup.ProposeInAsync(16);
        await rollup.GoToSlotAsync(19);
        await rollup.PostBatchAsync(17, 18, 19);
        await rollup.VetoAsync(0, 16);
        Bytes statement = await rollup.QueryAsync("proofStatement", 20);

        Address code = await Upgrades.DeployCoreAsync(rollup, rollup.Parameters.WithProofWindow(10));
        Assert.Equal("WrongCode", await rollup.ErrorOfAsync(Upgrade(code, default)));
        foreach (ulong wrong in (ulong[])[0, 8, 32, 64, 128])
        {
            Assert.Equal("BadParameter", await rollup.ErrorOfAsync(Upgrade(code, Grow(wrong))));
        }

        await rollup.SendAsync(Upgrade(code, Grow(16)));
        Assert.Equal(64UL, await rollup.NumberAsync("ringSize"));
        Assert.Equal(statement, await rollup.QueryAsync("proofStatement", 20));
        Assert.Equal(rollup.Records[16].Hash(), new Hash256((await rollup.QueryAsync("provenHash", 16)).Span));
        Assert.True((await rollup.NumberAsync("provenHash", 8)).IsZero);
        Assert.Equal("BadParameter", await rollup.ErrorOfAsync(Grow(16)));
        Bytes back = Upgrade(rollup.Contracts.Addresses[RollupPart.Core], Grow(64));
        Assert.Equal("BadParameter", await rollup.ErrorOfAsync(back));

        // The former window has ended with slot 23.
        await rollup.SetUpAtAsync(40);
        await rollup.ProposeInAsync(40);
        await rollup.ProveTipAsync();
        Assert.Equal(21UL, (await rollup.TipsAsync()).ProvenNumber);
    }

    [Fact]
    public async Task In_the_same_ring_the_proof_window_can_grow_but_not_shrink()
    {
        TestRollup rollup = await TestRollup.DeployAsync(anvil, committee: 1, change: p => p.WithProofWindow(3));
        Address shorter = await Upgrades.DeployCoreAsync(rollup, rollup.Parameters.WithProofWindow(2));
        Address longer = await Upgrades.DeployCoreAsync(rollup, rollup.Parameters.WithProofWindow(4));
        Assert.Equal("WrongCode", await rollup.GovernorErrorAsync(Upgrade(shorter, default)));
        await rollup.GovernAsync(Upgrade(longer, default));
        Assert.Equal(4UL, await rollup.NumberAsync("proofWindow"));
    }

    [Fact]
    public async Task The_proof_window_can_outgrow_the_ring()
    {
        TestRollup rollup = await TestRollup.DeployAsync(anvil, committee: 1);
        Address code = await Upgrades.DeployCoreAsync(rollup, rollup.Parameters.WithProofWindow(10));
        Assert.Null(await rollup.GovernorErrorAsync(Upgrade(code, Grow(16))));
    }

    private static Bytes Grow(ulong formerSize) => ByName.Rollup("growRing", formerSize);

    private static Bytes Upgrade(Address code, Bytes firstCall) =>
        RollupSteps.Call("upgradeCore", new AbiTuple().Add(code).AddBytes(firstCall.Span));
}
