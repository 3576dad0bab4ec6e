using Cloud.Host.Fleet;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Keys;
using Cloud.Settlement.L1;
using Cloud.Silo.Hosting;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests.Fleet;

/// <summary>How a host pays for a customer's validator, with real contracts and without a running chain.</summary>
[Trait("Category", "EndToEnd")]
public sealed class GuestNodeTests : IAsyncLifetime
{
    private const ulong Ether = 1_000_000_000_000_000_000;

    private static readonly IL1Signer NewPayer =
        ((KeyResult.Loaded)LocalSigner.Create(Hex.Decode(TestAccount.Of(4).PrivateKey))).Signer;

    private readonly string _folder = Directory.CreateTempSubdirectory("guest-node-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private readonly DevNetL1 _l1 = new();
    private readonly List<string> _log = [];
    private RollupKeys _keys = null!;

    private LocalL1 Chain => _l1.Chain;

    public async ValueTask InitializeAsync()
    {
        await _l1.OpenAsync(_folder, isNew: true, _token);
        RollupProvisioner provisioner =
            new(Chain.Client, AnvilProcess.ChainId, LocalL1.Rich, TimeSpan.FromMilliseconds(5), TimeProvider.System);
        ProvisioningOutcome outcome = await provisioner.DeployAsync(
            PreconfCloudOptions.Quick with
            {
                CommitteeSize = 1,
                WithPredeploys = false,
                Safeguards = new RollupSafeguards { OpenRegistration = true },
            },
            RollupKeys.LoadOrCreate(Path.Combine(_folder, "founder.json"), 1, null),
            await Chain.HeadTimeAsync(_token) + _l1.DeploymentTime,
            _l1.ReachAsync,
            null,
            _token);
        (Assert.IsType<ProvisioningOutcome.Deployed>(outcome).Deployment with { IsAdopted = true }).Save(_folder);
        _keys = RollupKeys.LoadOrCreate(Path.Combine(_folder, RollupKeys.FileName), 1, null);
        DeploymentQuote quote = new(L1Fork.Osaka, 2_000_000_000UL, [StakeOrder.CostOf(Ether)]);
        new StakeOrder(TestAccount.Of(3).Address, Ether, CreationBudget.Divide(9 * Ether, quote, Ether)!).Save(_folder);
    }

    public async ValueTask DisposeAsync()
    {
        await _l1.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_registration_that_is_reorganised_away_is_sent_again_and_its_order_ends_when_it_is_final()
    {
        ulong nonce = await NonceAsync(BlockTag.Latest);
        GuestNode member = await RegisterAndReorganiseAsync();
        await Chain.RunAsync(TimeSpan.FromSeconds(1), _token);
        Assert.False(await member.StepAsync(hasCaughtUp: true, _token));
        Assert.Contains("no longer has", Assert.Single(_log), StringComparison.Ordinal);
        Assert.True(Assert.Single(member.Validators).MustSign);
        Assert.Equal(nonce + 4, await NonceAsync(BlockTag.Pending));

        await MineUntilAsync(async () => !await member.StepAsync(true, _token) && StakeOrder.Load(_folder) is null);
        Assert.Null(member.Condition);
    }

    [Fact]
    public async Task A_reorganised_registration_whose_nonce_is_taken_leaves_the_node_stuck_with_the_cause()
    {
        GuestNode member = await RegisterAndReorganiseAsync();
        await AskAsync("anvil_setNonce", $"{LocalL1.Rich.Address}", $"0x{await NonceAsync(BlockTag.Latest) + 1:x}");
        Task<bool> step = member.StepAsync(hasCaughtUp: true, _token);
        await MineUntilAsync(() => Task.FromResult(step.IsCompleted));
        Assert.True(await step);

        GuestNode follower = await OpenAsync();
        Assert.False(await follower.StepAsync(hasCaughtUp: true, _token));
        Assert.Contains("stopped at registering the validator", follower.Condition?.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_pending_payment_of_an_abandoned_join_is_replaced_and_pays_nobody()
    {
        ulong nonce = await NonceAsync(BlockTag.Latest);
        GuestNode guest = await StopAtFirstPaymentAsync();
        Assert.Equal("Its validator is being registered.", await guest.FindDutyAsync(_token));

        // Gas costs 100 gwei, more than the budget allows, so the payment stays in the mempool.
        await MineDearBlockAsync();
        Task replacing = guest.AbandonAsync(_token);
        await HostApi.UntilAsync(async () =>
        {
            await MineDearBlockAsync();
            return replacing.IsCompleted;
        });
        await replacing;
        await guest.AbandonAsync(_token);
        Assert.Empty(_log);
        Assert.Equal((nonce + 1, nonce + 1), (await NonceAsync(BlockTag.Latest), await NonceAsync(BlockTag.Pending)));
        Address unpaid = _keys.Publisher.Address;
        Assert.True((await Chain.Client.GetBalanceAsync(unpaid, BlockTag.Latest, _token)).Require().IsZero);

        async Task MineDearBlockAsync()
        {
            await AskAsync("anvil_setNextBlockBaseFeePerGas", "0x174876e800");
            await Chain.MineAsync(_token);
        }
    }

    [Fact]
    public async Task A_new_payer_reports_the_pending_payment_of_the_former_one_and_then_pays_only_the_rest()
    {
        await StopAtFirstPaymentAsync();
        GuestNode guest = await OpenAsync(NewPayer);
        Task<bool> step = guest.StepAsync(hasCaughtUp: true, _token);
        await HostApi.UntilAsync(async () => step.IsCompleted || await NonceAsync(BlockTag.Pending, NewPayer) > 0);
        Assert.Equal(0UL, await NonceAsync(BlockTag.Pending, NewPayer));
        Assert.False(await step || await guest.StepAsync(hasCaughtUp: true, _token));
        Assert.Equal("stuck", guest.Condition?.State);
        Assert.Matches($"former payer {LocalL1.Rich.Address} .* no receipt.* with that key", Assert.Single(_log));

        await Chain.MineAsync(_token);
        Assert.False(await guest.StepAsync(hasCaughtUp: true, _token));
        Assert.EndsWith("is final on L1.", guest.Condition?.Reason, StringComparison.Ordinal);

        await AskAsync("evm_setAutomine", true);
        await MineUntilAsync(() => guest.StepAsync(hasCaughtUp: true, _token));
        Assert.Equal(3UL, await NonceAsync(BlockTag.Pending, NewPayer));
        foreach (IL1Signer key in (IL1Signer[])[_keys.Publisher, _keys.Keeper, _keys.Prover])
        {
            UInt256 funds = (await Chain.Client.GetBalanceAsync(key.Address, BlockTag.Latest, _token)).Require();
            Assert.Equal((UInt256)Ether, funds);
        }
    }

    [Fact]
    public async Task A_new_payer_keeps_the_order_until_the_registration_of_the_former_one_is_final()
    {
        Assert.True(await (await OpenAsync()).StepAsync(hasCaughtUp: true, _token));
        GuestNode member = await OpenAsync(NewPayer);
        Assert.False(await member.StepAsync(hasCaughtUp: true, _token));
        Assert.NotNull(StakeOrder.Load(_folder));

        await MineUntilAsync(async () => !await member.StepAsync(true, _token) && StakeOrder.Load(_folder) is null);
        Assert.Equal(0UL, await NonceAsync(BlockTag.Pending, NewPayer));
    }

    private async Task<GuestNode> StopAtFirstPaymentAsync()
    {
        ulong nonce = await NonceAsync(BlockTag.Latest);
        await Chain.RunAsync(TimeSpan.Zero, _token);
        GuestNode guest = await OpenAsync();
        using CancellationTokenSource stopped = CancellationTokenSource.CreateLinkedTokenSource(_token);
        Task paying = guest.StepAsync(hasCaughtUp: true, stopped.Token);
        await HostApi.UntilAsync(async () => await NonceAsync(BlockTag.Pending) > nonce);
        await stopped.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => paying);
        return guest;
    }

    private async Task<GuestNode> RegisterAndReorganiseAsync()
    {
        GuestNode follower = await OpenAsync();
        Assert.False(await follower.StepAsync(hasCaughtUp: false, _token), "It has a seat while it is syncing.");
        Assert.True(await follower.StepAsync(hasCaughtUp: true, _token), $"{follower.Condition}");
        GuestNode member = await OpenAsync();
        Assert.False(await member.StepAsync(hasCaughtUp: true, _token));
        Assert.Null(member.Condition);
        await Chain.ReorganiseAsync(1, _token);
        return member;
    }

    private async Task<GuestNode> OpenAsync(IL1Signer? payer = null)
    {
        RollupHostOptions options = new()
        {
            DataFolder = _folder,
            Listen = "",
            Plan = PreconfCloudOptions.Quick,
            Payer = payer ?? LocalL1.Rich,
            Progress = _log.Add,
        };
        GuestNode guest = new(options, Chain.Client);
        await guest.OpenAsync(_token);
        return guest;
    }

    private async Task AskAsync(string method, params object[] parameters)
    {
        using HostApi anvil = new(Chain.Address);
        Assert.True((await anvil.CallAsync("", null, method, parameters)).TryGetProperty("result", out _), method);
    }

    private Task MineUntilAsync(Func<Task<bool>> condition) => HostApi.UntilAsync(async () =>
    {
        await Chain.MineAsync(_token);
        return await condition();
    });

    private async Task<ulong> NonceAsync(BlockTag block, IL1Signer? payer = null) =>
        (await Chain.Client.GetNonceAsync((payer ?? LocalL1.Rich).Address, block, _token)).Require();
}
