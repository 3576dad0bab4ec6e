using System.Text.Json;
using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>A change of a rollup that holds money, with an L2 that really executes.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ExitWindowTests
{
    private const ulong Funds = 1_000_000;

    // Where a proxy keeps the address of its code (ERC-1967).
    private const string CodeSlot = "0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc";

    private static readonly byte[] GuardianKey = TestRollup.Key("guardian");
    private static readonly byte[] UserKey = TestRollup.Key("user who leaves");
    private static readonly Address User = Anvil.AddressOf(UserKey);
    private static readonly Address Receiver = Anvil.AddressOf(TestRollup.Key("receiver"));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_user_leaves_by_forced_withdrawal_and_is_paid_before_a_change_can_take_effect(bool isPaused)
    {
        await using TwoChains chains = await StartAsync();
        TestRollup rollup = chains.Rollup;
        Governing owner = await Governing.OfAsync(rollup);
        Address code = await Upgrades.DeployPortalAsync(rollup, rollup.Parameters);
        ScheduledChange change = await owner.ScheduleAsync(new GovernedChange.UpgradePortal(code, default));
        Bytes leave = Withdrawal.Initiate(Receiver, 100_000, []);
        await owner.FundAsync(UserKey);
        await rollup.SendAsync(RollupCalls.Force(Withdrawal.MessagePasser, Funds, 200_000, leave.Span), key: UserKey);

        // The committee leaves the message behind for as long as the contract lets it.
        while (await MayCensorAsync(chains))
        {
            await chains.CheckpointAsync();
        }

        L1Receipt left = Assert.Single(await chains.TakeMessagesAsync());
        ulong payableAt = await CheckpointLateAsync(chains) + rollup.Parameters.ChallengePeriod;
        Withdrawal withdrawal = await ProveAsync(chains, left);
        L1Call payment = new(chains.Portal, PortalCalls.Deliver(withdrawal));

        // The worst moment for a pause is the last before the payment.
        await chains.L1.GoToAsync(payableAt - 50);
        if (isPaused)
        {
            await owner.SendAsync(owner.Calls.Pause(), await owner.FundAsync(GuardianKey));
            await chains.L1.GoToAsync(payableAt + 50);
            Assert.Equal("PayoutsPaused", await owner.ErrorAsync(payment));
            payableAt = (await owner.StateAsync()).PausedUntil;
        }

        await chains.L1.GoToAsync(payableAt);
        Assert.Equal(
            isPaused ? "PauseTooSoon" : null,
            await owner.ErrorAsync(owner.Calls.Pause(), Anvil.AddressOf(GuardianKey)));
        await owner.SendAsync(payment);
        Assert.Equal((Funds, 0UL), (await BalanceAsync(chains, Receiver), await BalanceAsync(chains, chains.Portal)));
        Assert.Equal("TimelockUnexpectedOperationState", await owner.ErrorAsync(owner.Execution(change)));
        await chains.L1.GoToAsync(change.ReadyAt);
        await owner.SendAsync(owner.Execution(change));
    }

    [Fact]
    public async Task New_code_of_core_and_portal_keeps_the_chain_the_stakes_the_funds_and_a_proven_withdrawal()
    {
        await using TwoChains chains = await StartAsync();
        TestRollup rollup = chains.Rollup;
        Governing owner = await Governing.OfAsync(rollup);
        L1Receipt left =
            await chains.ActAsync(User, Withdrawal.MessagePasser, Withdrawal.Initiate(Receiver, 100_000, []), 300);
        await chains.CheckpointAsync();
        Withdrawal withdrawal = await ProveAsync(chains, left);
        string[] before = await StateAsync();

        Address core = await Upgrades.DeployCoreAsync(rollup, rollup.Parameters with { MaxChunks = 77 });
        Address portal = await Upgrades.DeployPortalAsync(rollup, rollup.Parameters);
        GovernedChange[] both =
            [new GovernedChange.UpgradeCore(core, default), new GovernedChange.UpgradePortal(portal, default)];
        ScheduledChange upgrade = await owner.ScheduleAsync(
            new L1Call(rollup.Address, RollupAbi.Multicall([.. both.Select(one => owner.Calls.Encode(one).Data)])));
        Assert.Equal(both, upgrade.Changes);
        await chains.L1.GoToAsync(upgrade.ReadyAt);
        await owner.SendAsync(owner.Execution(upgrade));

        Assert.Equal(77UL, await rollup.NumberAsync("maxChunks"));
        JsonElement code = await chains.L1.AskAsync("eth_getStorageAt", $"{chains.Portal}", CodeSlot, "latest");
        Assert.EndsWith($"{portal}"[2..], code.GetString(), StringComparison.Ordinal);
        Assert.Equal(before, await StateAsync());
        await chains.PortalAsync(PortalCalls.Deliver(withdrawal));
        Assert.Equal(
            (300UL, Funds - 300), (await BalanceAsync(chains, Receiver), await BalanceAsync(chains, chains.Portal)));

        ulong slot = (ulong)await rollup.NumberAsync("currentSlot") + 1;
        await rollup.SetUpAtAsync(slot);
        await rollup.ProposeAsync(rollup.Header(slot, inHash: chains.Header.InHash), Sidecars.One, chains.Taken);
        await rollup.SendAsync(rollup.SubmitProof(3, rollup.Tip, null, await rollup.ProofAsync(3)));

        async Task<string[]> StateAsync() =>
        [
            $"{await rollup.QueryAsync("tips")} {await rollup.QueryAsync("inHashOf", 1)}",
            $"{await rollup.QueryAsync("activeCount")} {await rollup.QueryAsync("verifier")}",
            $"{await rollup.QueryAsync("governance")} {await rollup.QueryAsync("requiredStake")}",
            $"{await BalanceAsync(chains, rollup.Address)} {await BalanceAsync(chains, chains.Portal)}",
        ];
    }

    /// <summary>A rollup with the shortest delay that the contract takes, on which the user has funds.</summary>
    private static async Task<TwoChains> StartAsync()
    {
        TwoChains chains = await TwoChains.StartAsync(p => p with
        {
            ForcedAfter = 2,
            ChallengePeriod = 2_500,
            Guardian = Anvil.AddressOf(GuardianKey),
            MaxPause = 7_000,
        });
        await chains.Rollup.SendAsync(RollupCalls.Deposit(User, 30_000, []), Funds);
        await chains.TakeMessagesAsync();
        await chains.CheckpointAsync();
        return chains;
    }

    private static async Task<bool> MayCensorAsync(TwoChains chains)
    {
        TestRollup rollup = chains.Rollup;
        ulong slot = chains.Slot + 1;
        await rollup.GoToSlotAsync(slot);
        Bytes data = rollup.ProposeData(rollup.Header(slot, inHash: chains.Header.InHash), Sidecars.One, chains.Taken);
        L1Call call = new(rollup.Address, data, BlobHashes: Sidecars.One.VersionedHashes);
        string? error = await (await Governing.OfAsync(rollup)).ErrorAsync(call);
        Assert.Contains(error, (string?[])[null, "MessageLeftBehind"]);
        return error is null;
    }

    /// <summary>Posts the L2's state, and proves it only at the end of the next epoch.</summary>
    /// <returns>The time of the proof.</returns>
    private static async Task<ulong> CheckpointLateAsync(TwoChains chains)
    {
        TestRollup rollup = chains.Rollup;
        ulong slot = chains.Slot + 1;
        JsonElement block = await chains.L2.AskAsync("eth_getBlockByNumber", "latest", false);
        CheckpointHeader plain =
            rollup.Header(slot, inHash: new Hash256((await rollup.QueryAsync("inHashOf", chains.Taken)).Span));
        CheckpointHeader header = new(
            slot, plain.Parent, Convert.ToUInt64(Field("number"), 16), 1, plain.ChunksHash,
            Hash256.Parse(Field("hash")), Hash256.Parse(Field("stateRoot")), plain.InHash, plain.OutHash,
            plain.Timestamp, plain.FeeRecipient, 0);
        await rollup.ProposeAsync(header, Sidecars.One, chains.Taken);

        RollupParameters p = rollup.Parameters;
        await chains.L1.GoToAsync(p.GenesisTime + (((slot / p.EpochSlots) + 2) * p.EpochSlots * p.SlotDuration) - 200);
        ulong number = rollup.TipNumber;
        await rollup.SendAsync(rollup.SubmitProof(number, rollup.Tip, null, await rollup.ProofAsync(number)));
        ulong provenAt = (await chains.L1.HeadAsync()).Timestamp;
        await chains.PortalAsync(PortalCalls.ProposeOutput(
            number, rollup.Tip, header, (await chains.ProveAsync(Withdrawal.MessagePasser)).Account));
        return provenAt;

        string Field(string name) => block.GetProperty(name).GetString()!;
    }

    private static async Task<Withdrawal> ProveAsync(TwoChains chains, L1Receipt left)
    {
        Withdrawal withdrawal = Assert.Single(left.Logs.Select(Withdrawal.Read).OfType<Withdrawal>());
        WithdrawalWay way = await chains.Guide.FindWayAsync(withdrawal, left.BlockNumber, Cancel);
        ulong output = Assert.IsType<WithdrawalStage.Provable>(way.Stage).Output;
        await chains.PortalAsync(await chains.Guide.ProveAsync(withdrawal, output, Cancel));
        return withdrawal;
    }

    private static async Task<ulong> BalanceAsync(TwoChains chains, Address account) =>
        (ulong)await chains.L1.Client.GetBalanceAsync(account, BlockTag.Latest, Cancel);
}
