using System.Collections.Immutable;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Rewards;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Rewards;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class PublicationFundTests(Anvil anvil)
{
    private const ulong Reward = 1_000_000;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Whoever_posted_a_proven_checkpoint_is_paid_once()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        byte[] helper = TestRollup.Key("who posts in another's place");
        await rollup.GoToSlotAsync(2);
        CheckpointHeader header = rollup.Header(1);
        await rollup.SendAsync(rollup.ProposeWith(header, Sidecars.One.VersionedHashes, helper, CheckpointLock.Of(rollup.Lock(header), rollup.CommitteeOf(1))), sidecar: Sidecars.One);
        rollup.Remember(header, Sidecars.One);
        await rollup.ProposeAsync(rollup.Header(2), Sidecars.One);
        Assert.Empty(await ProvenAsync(rollup));

        await rollup.SendAsync(rollup.SubmitProof(2, rollup.Records[2], null, await rollup.ProofAsync(2)));
        await rollup.ProposeInAsync(3);
        ImmutableArray<ProvenCheckpoint> proven = await ProvenAsync(rollup);
        Assert.Equal([(1, rollup.Records[1]), (2, rollup.Records[2])], proven.Select(checkpoint => ((int)checkpoint.Number, checkpoint.Record)));

        PublicationFund funds = new(await SenderAsync(), anvil.Client);
        (SenderOutcome outcome, Address? fund) = await funds.CreateAsync(rollup.Address, Reward, lateShare: 2_500, money: Reward, Cancel);
        Assert.IsType<SenderOutcome.Mined>(outcome);
        Assert.Equal(rollup.Address, await PublicationFund.FindRollupAsync(anvil.Client, fund!.Value, Cancel));
        Assert.Null(await PublicationFund.FindRollupAsync(anvil.Client, Anvil.Rich, Cancel));

        // Who posted one has it paid, and asks for nobody else's.
        RewardCollectorOptions options = new()
        {
            Fund = fund.Value,
            Rollup = rollup.Address,
            Clock = (await DeployedRollup.ReadAsync(anvil.Client, rollup.Address, Cancel)).Clock,
            DeploymentBlock = 0,
            IsOwn = publisher => publisher == Anvil.AddressOf(helper),
        };
        RewardCollector collector = new(funds, anvil.Client, options, TimeProvider.System);
        WatcherView view = await ViewAsync(rollup);
        (ImmutableArray<PublicationReward> paid, string? problem) = (await collector.TickAsync(view, Cancel))!.Value;
        Assert.Equal([new PublicationReward(1, Anvil.AddressOf(helper), Anvil.AddressOf(helper), Reward / 4)], paid);
        Assert.Null(problem);
        Assert.Null(await collector.TickAsync(view, Cancel));

        // There is not enough left for the other one, which is paid when there is.
        (paid, problem) = await funds.ClaimAsync(fund.Value, proven, Cancel);
        Assert.Empty(paid);
        Assert.StartsWith("FundEmpty", problem, StringComparison.Ordinal);
        await anvil.SendAsync(fund, default, Reward);
        (paid, problem) = await funds.ClaimAsync(fund.Value, proven, Cancel);
        Assert.Equal([new PublicationReward(2, rollup.CommitteeOf(2).ProposerAt(2), Anvil.Rich, Reward)], paid);
        Assert.Null(problem);
        (paid, problem) = await funds.ClaimAsync(fund.Value, proven, Cancel);
        Assert.Empty(paid);
        Assert.Null(problem);
    }

    private async Task<ImmutableArray<ProvenCheckpoint>> ProvenAsync(TestRollup rollup)
    {
        DeployedRollup deployed = await DeployedRollup.ReadAsync(anvil.Client, rollup.Address, Cancel);
        return await new ProvenCheckpointReader(anvil.Client, rollup.Address, deployed.Clock).ReadAsync(0, cancellationToken: Cancel);
    }

    private async Task<WatcherView> ViewAsync(TestRollup rollup)
    {
        RollupWatcher watcher = new(anvil.Client, new WatcherOptions { Rollup = rollup.Address, GenesisHash = rollup.Parameters.GenesisHash });
        while (watcher.View is null || watcher.State.Proven.Number == 0)
        {
            _ = await watcher.PollAsync(Cancel);
        }

        return watcher.View;
    }

    private async Task<L1Sender> SenderAsync()
    {
        byte[] key = TestRollup.Key("who puts up a fund");
        await anvil.SendAsync(Anvil.AddressOf(key), default, 1_000_000_000_000_000_000UL);
        return new L1Sender(anvil.Client, ((KeyResult.Loaded)LocalSigner.Create(key)).Signer, Anvil.ChainId, TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(10), TimeProvider.System);
    }
}
