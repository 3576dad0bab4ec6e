using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Rollups;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class DeployedRollupTests(Anvil anvil)
{
    [Fact]
    public async Task A_deployment_is_read_back_with_its_verifiers_provers()
    {
        TestRollup rollup = await TestRollup.DeployAsync(anvil);
        DeployedRollup read =
            await DeployedRollup.ReadAsync(anvil.Client, rollup.Address, TestContext.Current.CancellationToken);
        Assert.Equal(
            (rollup.Parameters.GenesisHash, RollupClock.Of(rollup.Parameters), rollup.Parameters.Verifier, 2), (read.GenesisHash, read.Clock, read.Verifier, read.Threshold));
        Assert.Equal(rollup.ProverKeys.Select(key => Anvil.AddressOf(key)), read.Provers);
    }

    [Fact]
    [Trait("Contract", "1")]
    public async Task A_rollup_of_version_1_is_followed_by_its_own_rules()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        TestRollup rollup = await TestRollup.DeployAsync(anvil, version: 1);
        await rollup.GoToSlotAsync(0);
        await rollup.SetUpAsync();
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, [1]), 5UL);
        await rollup.ProposeInAsync(0);
        await rollup.SendAsync(rollup.SubmitProof(1, rollup.Tip, null, await rollup.ProofAsync(1)));
        await rollup.SetUpAtAsync(4);
        await rollup.SetUpAtAsync(8);
        await rollup.SetUpAtAsync(12);

        // It may leave a message behind for ever.
        await rollup.ProposeInAsync(12);
        RollupWatcher watcher = new(anvil.Client, new WatcherOptions { Rollup = rollup.Address, GenesisHash = rollup.Parameters.GenesisHash });
        while (watcher.View is null || watcher.Behind > 0)
        {
            await watcher.PollAsync(cancel);
        }

        Assert.Equal((2UL, 1UL, 1UL), (watcher.State.Pending.Number, watcher.State.Proven.Number, watcher.State.Inbox.Count));
        Assert.Equal(1UL, (await DeployedRollup.ReadAsync(anvil.Client, rollup.Address, cancel)).Version);
        Assert.Null(await WithdrawalGuide.FindPortalAsync(anvil.Client, rollup.Address, cancel));
    }

    [Theory]
    [InlineData(2, Traits = ["Contract", "2"])]
    [InlineData(TestRollup.Newest)]
    public async Task A_rollup_with_a_portal_takes_deposits_and_checkpoints_is_proven_and_is_followed(int version)
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        TestRollup rollup = await TestRollup.StartAsync(anvil, version: version);
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, [1]), 5UL);
        await rollup.ProposeInAsync(0);
        await rollup.SendAsync(rollup.SubmitProof(1, rollup.Tip, null, await rollup.ProofAsync(1)));
        await rollup.ProposeInAsync(1);

        RollupWatcher watcher = new(anvil.Client, new WatcherOptions { Rollup = rollup.Address, GenesisHash = default });
        while (watcher.View is null || watcher.Behind > 0)
        {
            await watcher.PollAsync(cancel);
        }

        RollupState state = watcher.State;
        Assert.Equal((2UL, 1UL, 1UL), (state.Pending.Number, state.Proven.Number, state.Inbox.Count));
        DeployedRollup read = await DeployedRollup.ReadAsync(anvil.Client, rollup.Address, cancel);
        Assert.Equal((ulong)version, read.Version);
        Address portal = (await WithdrawalGuide.FindPortalAsync(anvil.Client, rollup.Address, cancel))!.Value;
        Assert.Equal((UInt256)5UL, await anvil.Client.GetBalanceAsync(portal, BlockTag.Latest, cancel));
    }

    [Fact]
    public async Task What_is_no_rollup_is_refused()
    {
        L1Failure? failure = await DeployedRollup.ReadAsync(anvil.Client, Address.Parse("0x00000000000000000000000000000000000000aa"), TestContext.Current.CancellationToken).FailureAsync();
        Assert.IsType<L1Failure.WrongVersion>(failure);
    }
}
