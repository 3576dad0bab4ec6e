using Cloud.Deployment.Folders;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Primitives;
using Cloud.Fleet;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.Silo.Hosting;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;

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
    private readonly DevNetL1 _l1 = Realistic.OwnL1();
    private readonly List<string> _log = [];

    private readonly RollupHostOptions _host =
        new() { DataFolder = "", Listen = "", Plan = Realistic.Plan, Payer = LocalL1.Rich };

    private RollupKeys _keys = null!;
    private RefusingRpc _rpc = null!;

    private LocalL1 Chain => _l1.Chain;

    public async ValueTask InitializeAsync()
    {
        await _l1.OpenAsync(_folder, isNew: true, _token);
        _rpc = new RefusingRpc(Chain.Address);
        RollupProvisioner provisioner =
            new(Chain.Client, AnvilProcess.ChainId, LocalL1.Rich, TimeSpan.FromMilliseconds(5), TimeProvider.System);
        ProvisioningOutcome outcome = await provisioner.DeployAsync(
            Realistic.Plan with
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
        _rpc.Dispose();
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
    public async Task The_pending_payment_of_a_stopped_join_is_replaced_and_made_once_after_the_next_start()
    {
        ulong nonce = await NonceAsync(BlockTag.Latest);
        GuestNode guest = await StopAtPaymentAsync(1);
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
        Assert.True((await Chain.Client.GetBalanceAsync(unpaid, BlockTag.Latest, _token)).IsZero);

        // A reorganisation could still bring the replaced payment back.
        await AskAsync("anvil_setNextBlockBaseFeePerGas", "0x1");
        await Chain.MineAsync(_token);
        await AskAsync("evm_setAutomine", true);
        guest = await OpenAsync();
        Task<bool> step = guest.StepAsync(hasCaughtUp: true, _token);
        await MineUntilAsync(() => Task.FromResult(step.IsCompleted));
        Assert.False(await step);
        Assert.Equal((null, nonce + 1), (StakeOrder.Load(_folder)!.Failure, await NonceAsync(BlockTag.Pending)));

        await MineUntilAsync(() => guest.StepAsync(hasCaughtUp: true, _token));
        Assert.Equal(nonce + 5, await NonceAsync(BlockTag.Pending));
        Assert.Equal((UInt256)Ether, await Chain.Client.GetBalanceAsync(unpaid, BlockTag.Latest, _token));

        async Task MineDearBlockAsync()
        {
            await AskAsync("anvil_setNextBlockBaseFeePerGas", "0x174876e800");
            await Chain.MineAsync(_token);
        }
    }

    [Fact]
    public async Task A_new_payer_reports_the_pending_payment_of_the_former_one_and_then_pays_only_the_rest()
    {
        await StopAtPaymentAsync(1);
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
            UInt256 funds = await Chain.Client.GetBalanceAsync(key.Address, BlockTag.Latest, _token);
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

    [Fact]
    public async Task A_join_ends_once_the_former_payer_has_finally_used_its_nonce_otherwise()
    {
        await StopAtPaymentAsync(1);
        await AskAsync("anvil_dropAllTransactions");
        await AskAsync("anvil_setNonce", $"{LocalL1.Rich.Address}", $"0x{await NonceAsync(BlockTag.Latest) + 1:x}");
        await MineUntilAsync(async () => await NonceAsync(BlockTag.Finalized) == await NonceAsync(BlockTag.Latest));
        GuestNode guest = await OpenAsync(NewPayer);

        Assert.False(await guest.StepAsync(hasCaughtUp: true, _token));

        Assert.EndsWith("remove the node and join again.", guest.Condition?.Reason, StringComparison.Ordinal);
        Assert.Null(await guest.FindDutyAsync(_token));
        Assert.Equal(0UL, await NonceAsync(BlockTag.Pending, NewPayer));
    }

    [Fact]
    public async Task A_join_that_the_contract_refuses_after_its_first_payment_can_be_removed()
    {
        GuestNode guest = await StopAtPaymentAsync(1);
        await Chain.MineAsync(_token);
        (StakeOrder.Load(_folder)! with { Stake = 2 * Ether }).Save(_folder);

        Assert.False(await guest.StepAsync(hasCaughtUp: true, _token));

        Assert.Contains("WrongStake", guest.Condition?.Reason, StringComparison.Ordinal);
        Assert.Null(await guest.FindDutyAsync(_token));
    }

    [Fact]
    public async Task Of_two_joins_for_one_seat_only_the_first_pays_anything()
    {
        ulong nonce = await NonceAsync(BlockTag.Latest);
        GuestNode[] guests = [await OpenAsync(), await OpenAsync(folder: CopyFolder())];

        await Task.WhenAll(guests.Select(guest => guest.StepAsync(hasCaughtUp: true, _token)));

        Assert.Equal(nonce + 4, await NonceAsync(BlockTag.Pending));
    }

    [Fact]
    public async Task A_join_pays_nothing_for_a_seat_that_a_pending_registration_takes()
    {
        GuestNode second = await OpenAsync(folder: CopyFolder());
        await StopAtPaymentAsync(4);
        ulong pending = await NonceAsync(BlockTag.Pending);
        bool hasLooked = false;
        _rpc.Before = (method, parameters) =>
        {
            hasLooked |= method == "eth_getTransactionCount" && $"{parameters[1]}" == "pending";
            return null;
        };

        Task step = second.StepAsync(hasCaughtUp: true, _token);
        await HostApi.UntilAsync(() => Task.FromResult(hasLooked));
        await MineUntilAsync(() => Task.FromResult(step.IsCompleted));
        await step;

        Assert.Equal(pending, await NonceAsync(BlockTag.Pending));
        Assert.Contains("AlreadyRegistered", second.Condition?.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_join_does_not_end_while_the_registration_of_a_former_payer_can_be_mined()
    {
        await StopAtPaymentAsync(4);
        await AskAsync("anvil_dropAllTransactions");
        await MineUntilAsync(async () => await NonceAsync(BlockTag.Finalized) == await NonceAsync(BlockTag.Latest));
        GuestNode guest = await OpenAsync(NewPayer);
        ExpireReceipts();

        Assert.False(await guest.StepAsync(hasCaughtUp: true, _token));

        Assert.Equal("Its validator is being registered.", await guest.FindDutyAsync(_token));
    }

    [Fact]
    public async Task A_join_signs_nothing_behind_a_pending_payment_which_its_removal_could_not_replace()
    {
        string other = CopyFolder();
        await StopAtPaymentAsync(1);
        ulong pending = await NonceAsync(BlockTag.Pending);
        GuestNode guest = await OpenAsync(folder: other);
        int looks = 0;
        _rpc.Before = (method, parameters) =>
            method == "eth_getTransactionCount" && $"{parameters[1]}" == "pending" && ++looks > 2
                ? new L1Failure.Unavailable("L1 is away.")
                : null;

        Task step = guest.StepAsync(hasCaughtUp: true, _token);
        await HostApi.UntilAsync(async () => step.IsCompleted || await NonceAsync(BlockTag.Pending) > pending);

        Assert.Equal(pending, await NonceAsync(BlockTag.Pending));
        await step;
        Assert.Equal("stuck", guest.Condition?.State);
    }

    [Fact]
    public async Task A_member_whose_receipt_has_expired_is_not_stuck_and_its_order_ends()
    {
        Assert.True(await (await OpenAsync()).StepAsync(hasCaughtUp: true, _token));
        await MineUntilAsync(async () => await NonceAsync(BlockTag.Finalized) == await NonceAsync(BlockTag.Latest));
        GuestNode member = await OpenAsync();
        ExpireReceipts();

        Assert.False(await member.StepAsync(hasCaughtUp: true, _token));

        Assert.Null(member.Condition);
        Assert.Null(StakeOrder.Load(_folder));
    }

    /// <summary>Another guest's folder, with the same validator and so for the same seat.</summary>
    private string CopyFolder()
    {
        string copy = Directory.CreateDirectory(Path.Combine(_folder, "other")).FullName;
        foreach (string file in Directory.GetFiles(_folder, "*.json"))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }

        return copy;
    }

    private void ExpireReceipts() => _rpc.Before = static (method, _) => method == "eth_getTransactionReceipt"
        ? new L1Failure.Refused("L1", method, 4444, "pruned history unavailable", default)
        : null;

    /// <summary>Stops a join while one of its payments is pending. The fourth is the registration.</summary>
    private async Task<GuestNode> StopAtPaymentAsync(uint number)
    {
        ulong nonce = await NonceAsync(BlockTag.Latest);
        await Chain.RunAsync(TimeSpan.Zero, _token);
        GuestNode guest = await OpenAsync();
        using CancellationTokenSource stopped = CancellationTokenSource.CreateLinkedTokenSource(_token);
        Task paying = guest.StepAsync(hasCaughtUp: true, stopped.Token);
        for (uint sent = 1; sent <= number; sent++)
        {
            await HostApi.UntilAsync(async () => await NonceAsync(BlockTag.Pending) == nonce + sent);
            await (sent < number ? Chain.MineAsync(_token) : Task.CompletedTask);
        }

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

    private async Task<GuestNode> OpenAsync(IL1Signer? payer = null, string? folder = null)
    {
        RollupHostOptions options = _host with
        {
            DataFolder = folder ?? _folder,
            Payer = payer ?? LocalL1.Rich,
            Progress = _log.Add,
        };
        GuestNode guest = new(options, new L1Client(_rpc));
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
        await Chain.Client.GetNonceAsync((payer ?? LocalL1.Rich).Address, block, _token);
}
