using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Deployment.Validators;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Operators;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Harness;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Silo.Operating;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests;

/// <summary>What hosted validators cost their host, on an L1 that mines to order. The set has one spare.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class HostedValidatorsTests : IAsyncLifetime
{
    private const string Owner = "acme";

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(15);

    // Blocks of a minute put genesis far enough ahead for a slow machine.
    private static readonly RollupPlan Plan = RollupPlan.On(TimeSpan.FromMinutes(1)) with
    {
        CommitteeSize = 2,
        ProofWindow = 4,
        Safeguards = new RollupSafeguards { MinCommittee = 2 },
    };

    private static readonly HostedRegistration Registration = new(Owner, null, null, null, null);

    private readonly string _folder = Directory.CreateTempSubdirectory("hosted-").FullName;
    private AnvilProcess _l1 = null!;
    private HostedValidators _hosted = null!;
    private Address _rollup;
    private Address[] _validators = [];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _l1 = await AnvilProcess.StartAsync([], Cancel);
        RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(_folder, RollupKeys.FileName), Plan.CommitteeSize);
        RollupProvisioner provisioner = new(_l1.Client, AnvilProcess.ChainId, LocalL1.Rich, Poll, TimeProvider.System);

        // On a busy machine anvil's clock starts seconds behind this one, so the skip is longer than the hour.
        ProvisioningOutcome outcome = await provisioner.DeployAsync(
            Plan, keys, TimeProvider.System.GetUtcNow().AddHours(1), (_, _) => SkipAsync(3660), null, Cancel);
        Assert.Null(outcome as ProvisioningOutcome.Failed);
        RollupDeployment deployment = Assert.IsType<ProvisioningOutcome.Deployed>(outcome).Deployment;
        (_rollup, _validators) = (deployment.Genesis.Rollup, [.. deployment.Genesis.Validators]);
        _hosted = Open(Registry());
        Assert.IsType<ValidatorOutcome.Done>(Of(await _hosted.RegisterAsync(Registration, Cancel)));

        // Once that validator is active, the set is one above its floor.
        await SkipAsync(86_400);
        Assert.IsType<SenderOutcome.Mined>(await new RollupDeployer(Sender()).SetUpEpochAsync(_rollup, Cancel));
        await _l1.AskAsync("evm_setAutomine", [false], Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        _hosted?.Dispose();
        await _l1.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task An_exit_whose_client_hangs_up_is_booked_and_counts_against_the_next()
    {
        using CancellationTokenSource client = new();
        Task<HostedOutcome> first = _hosted.ExitAsync(_validators[0], Owner, client.Token);
        await UntilSentAsync(first);
        await client.CancelAsync();
        Task<HostedOutcome> second = _hosted.ExitAsync(_validators[1], Owner, Cancel);
        await _l1.AskAsync("evm_mine", [], Cancel);

        Assert.IsType<ValidatorOutcome.Done>(Of(await first));
        Assert.Equal(ValidatorRefusal.WouldStopChain, Assert.IsType<ValidatorOutcome.Refused>(Of(await second)).Why);
        Assert.Equal(["register", "exit"], _hosted.Payments.Select(static payment => payment.Action));
    }

    [Fact]
    public async Task An_exit_that_is_not_mined_in_time_blocks_the_next_also_after_a_restart()
    {
        ValidatorRegistry hasty = Registry(TimeSpan.Zero);
        Assert.IsType<SenderOutcome.NotMined>(await FailedExitAsync(hasty, _validators[0]));
        Assert.IsType<SenderOutcome.NotMined>(await FailedExitAsync(hasty, _validators[0]));
        Assert.IsType<SenderOutcome.NotSent>(await FailedExitAsync(Registry(TimeSpan.Zero), _validators[1]));

        // The mempool forgets the exit, which its sender still resumes.
        await _l1.AskAsync("anvil_dropAllTransactions", [], Cancel);
        Assert.IsType<SenderOutcome.NotSent>(await FailedExitAsync(hasty, _validators[1]));

        static async Task<SenderOutcome> FailedExitAsync(ValidatorRegistry registry, Address validator) =>
            Assert.IsType<ValidatorOutcome.NotDone>(await registry.ExitAsync(validator, Cancel)).Outcome;
    }

    [Fact]
    public async Task An_exit_and_a_withdrawal_that_are_mined_after_a_crash_are_booked_once_by_their_repetition()
    {
        await CrashAndRepeatAsync(hosted => hosted.ExitAsync(_validators[0], Owner, Cancel), "exit", default);
        await _l1.AskAsync("evm_setAutomine", [true], Cancel);
        await SkipAsync(86_400);
        Assert.IsType<SenderOutcome.Mined>(await new RollupDeployer(Sender()).SetUpEpochAsync(_rollup, Cancel));
        await SkipAsync(90 * 86_400);
        await _l1.AskAsync("evm_setAutomine", [false], Cancel);
        UInt256 stake = await Registry().GetStakeAsync(Cancel);
        await CrashAndRepeatAsync(hosted => hosted.WithdrawAsync(_validators[0], Owner, Cancel), "withdraw", stake);

        async Task CrashAndRepeatAsync(Func<HostedValidators, Task<HostedOutcome>> change, string action, UInt256 back)
        {
            using HostedValidators crashed = Open(Registry(TimeSpan.Zero));
            SenderOutcome unseen = Assert.IsType<ValidatorOutcome.NotDone>(Of(await change(crashed))).Outcome;
            Hash256 sent = Assert.IsType<SenderOutcome.NotMined>(unseen).Hash;
            await _l1.AskAsync("evm_mine", [], Cancel);
            L1Receipt receipt = (await _l1.Client.GetReceiptAsync(sent, Cancel))!;

            using HostedValidators restarted = Open(Registry());
            Assert.IsType<ValidatorOutcome.Refused>(Of(await change(restarted)));
            Assert.IsType<ValidatorOutcome.Refused>(Of(await change(restarted)));
            ValidatorPayment booked = Assert.Single(restarted.Payments, payment => payment.Action == action);
            Assert.Equal(
                (Owner, sent, receipt.EffectiveGasPrice * receipt.GasUsed, back, false),
                (booked.Owner, booked.Transaction, booked.PaidWei, booked.ReturnedWei, booked.IsPending));
        }
    }

    [Fact]
    public async Task The_gas_of_a_reverted_registration_exit_or_withdrawal_is_booked()
    {
        await RevertAsync(_hosted.RegisterAsync(Registration, Cancel));
        await RevertAsync(_hosted.ExitAsync(_validators[0], Owner, Cancel));

        await _l1.AskAsync("evm_setAutomine", [true], Cancel);
        Assert.IsType<ValidatorOutcome.Done>(Of(await _hosted.ExitAsync(_validators[0], Owner, Cancel)));
        await SkipAsync(86_400);
        Assert.IsType<SenderOutcome.Mined>(await new RollupDeployer(Sender()).SetUpEpochAsync(_rollup, Cancel));
        await SkipAsync(90 * 86_400);
        await _l1.AskAsync("evm_setAutomine", [false], Cancel);
        await RevertAsync(_hosted.WithdrawAsync(_validators[0], Owner, Cancel));
    }

    [Fact]
    public async Task A_stake_is_charged_before_it_is_sent_and_a_late_order_pays_nothing()
    {
        UInt256 stake = await Registry().GetStakeAsync(Cancel);
        HostedRegistration limited = new("limited", stake + (stake / 2UL), null, null, null);
        Task<HostedOutcome> first = _hosted.RegisterAsync(limited, Cancel);
        await UntilSentAsync(first);

        // A process that starts now finds what a kill would leave.
        using HostedValidators restarted = Open(Registry());
        ValidatorPayment charge = restarted.Payments[^1];
        Assert.Equal(("limited", stake, true), (charge.Owner, charge.PaidWei, charge.IsPending));
        Assert.IsType<HostedOutcome.TooDear>(await restarted.RegisterAsync(limited, Cancel));

        StakingDesk desk = new(_hosted, TimeProvider.System);
        foreach (int milliseconds in (int[])[-1, 50])
        {
            DateTimeOffset deadline = TimeProvider.System.GetUtcNow().AddMilliseconds(milliseconds);
            StakingOrder order = new() { Action = StakingAction.Register, Owner = Owner, Deadline = deadline };
            Assert.IsType<StakingReply.NotSent>(await desk.ExecuteAsync(order));
        }

        await _l1.AskAsync("evm_mine", [], Cancel);
        L1Receipt receipt = Assert.IsType<ValidatorOutcome.Done>(Of(await first)).Receipt;
        ValidatorPayment paid = Assert.Single(_hosted.Payments.Skip(1));
        Assert.Equal((stake + (receipt.EffectiveGasPrice * receipt.GasUsed), false), (paid.PaidWei, paid.IsPending));
    }

    [Fact]
    public async Task A_registration_whose_nonce_is_used_without_a_receipt_stays_charged()
    {
        Task<HostedOutcome> change = _hosted.RegisterAsync(Registration, Cancel);
        await UntilSentAsync(change);
        Address payer = LocalL1.Rich.Address;
        ulong nonce = await _l1.Client.GetNonceAsync(payer, BlockTag.Latest, Cancel);
        await _l1.AskAsync("anvil_dropAllTransactions", [], Cancel);
        await _l1.AskAsync("anvil_setNonce", [payer.ToString(), $"0x{nonce + 1:x}"], Cancel);
        while (!change.IsCompleted)
        {
            await _l1.AskAsync("evm_mine", [], Cancel);
            await Task.Delay(Poll, TimeProvider.System, Cancel);
        }

        string told = Assert.IsType<ValidatorOutcome.Unknown>(Of(await change)).Failure.Message;
        Assert.Contains("its stake is charged", told, StringComparison.Ordinal);
        Assert.True(Assert.Single(_hosted.Payments.Skip(1)).IsPending);
    }

    [Fact]
    public async Task A_repeated_keystore_is_charged_once_and_an_empty_payer_stores_no_key()
    {
        UInt256 stake = await Registry().GetStakeAsync(Cancel);
        string keystore = KeystoreFile.Encrypt(RollupKeys.CreateKey(), "secret");
        HostedRegistration brought = new("limited", stake, keystore, "secret", null);
        using HostedValidators hasty = Open(Registry(TimeSpan.Zero));
        for (int attempt = 0; attempt < 2; attempt++)
        {
            ValidatorOutcome slow = Of(await hasty.RegisterAsync(brought, Cancel));
            Assert.IsType<SenderOutcome.NotMined>(Assert.IsType<ValidatorOutcome.NotDone>(slow).Outcome);
        }

        Assert.Equal(stake, PaymentBook.CostOf(hasty.Payments, "limited"));

        FolderValidatorStore folder = new(_folder, null);
        int keys = folder.ReadKeys().Length;
        await _l1.AskAsync("anvil_dropAllTransactions", [], Cancel);
        await _l1.AskAsync("anvil_setBalance", [LocalL1.Rich.Address.ToString(), "0x0"], Cancel);
        using HostedValidators poor = Open(Registry());
        ValidatorOutcome unpaid = Of(await poor.RegisterAsync(Registration, Cancel));
        Assert.IsType<SenderOutcome.NotSent>(Assert.IsType<ValidatorOutcome.NotDone>(unpaid).Outcome);
        Assert.Equal(keys, folder.ReadKeys().Length);

        // A repeat that fails leaves the first charge, and a repeat after the window is another stake.
        ValidatorPayment pending = hasty.Payments[^1];
        StakeReservation soon = new(brought, pending.Validator, stake, pending.At.AddMinutes(1), Window);
        ImmutableArray<ValidatorPayment> reserved = Assert.NotNull(soon.Reserve([pending]));
        Assert.Same(pending, Assert.Single(soon.Release(reserved)));
        StakeReservation late = new(brought, pending.Validator, stake, pending.At + Window, Window);
        Assert.Null(late.Reserve([pending]));
    }

    private HostedValidators Open(ValidatorRegistry registry) =>
        new(static _ => { }, registry, Plan.ChainId, new FolderValidatorStore(_folder, null), TimeProvider.System)
        {
            RepeatWindow = Window,
        };

    private static ValidatorOutcome Of(HostedOutcome outcome) => Assert.IsType<HostedOutcome.Asked>(outcome).Outcome;

    /// <summary>The transaction passes its simulation, and meets a contract that reverts.</summary>
    private async Task RevertAsync(Task<HostedOutcome> change)
    {
        await UntilSentAsync(change);
        Bytes code = await _l1.Client.GetCodeAsync(_rollup, BlockTag.Latest, Cancel);
        await _l1.AskAsync("anvil_setCode", [_rollup.ToString(), "0x5f5ffd"], Cancel);
        await _l1.AskAsync("evm_mine", [], Cancel);
        SenderOutcome outcome = Assert.IsType<ValidatorOutcome.NotDone>(Of(await change)).Outcome;
        await _l1.AskAsync("anvil_setCode", [_rollup.ToString(), code.ToString()], Cancel);

        L1Receipt receipt = Assert.IsType<SenderOutcome.Reverted>(outcome).Receipt;
        ValidatorPayment booked = _hosted.Payments[^1];
        Assert.Equal(
            (Owner, "reverted", receipt.TransactionHash, receipt.EffectiveGasPrice * receipt.GasUsed, UInt256.Zero),
            (booked.Owner, booked.Action, booked.Transaction, booked.PaidWei, booked.ReturnedWei));
    }

    private async Task UntilSentAsync(Task<HostedOutcome> change)
    {
        while ((await _l1.AskAsync("txpool_status", [], Cancel)).GetProperty("pending").GetString() == "0x0")
        {
            Assert.Null(change.IsCompleted ? await change : null);
            await Task.Delay(Poll, TimeProvider.System, Cancel);
        }
    }

    private async Task SkipAsync(int seconds)
    {
        await _l1.AskAsync("evm_increaseTime", [seconds], Cancel);
        await _l1.AskAsync("evm_mine", [], Cancel);
    }

    private ValidatorRegistry Registry(TimeSpan? timeout = null) => new(_l1.Client, Sender(timeout), _rollup);

    private L1Sender Sender(TimeSpan? timeout = null) => new(
        _l1.Client, LocalL1.Rich, AnvilProcess.ChainId, timeout ?? TimeSpan.FromMinutes(1), Poll, TimeProvider.System);
}
