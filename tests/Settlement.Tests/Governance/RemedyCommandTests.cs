using System.Text.Json;
using Cloud.Cli;
using Cloud.Cli.Funds;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Validators;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Governance;

/// <summary>The forms of <c>cloud govern</c> for the council, the standby, seats and ejection.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class RemedyCommandTests(Anvil anvil) : IClassFixture<Anvil>
{
    private static readonly byte[] OwnerKey = TestRollup.Key("owner with remedies");
    private static readonly byte[] CouncilKey = TestRollup.Key("council at a terminal");
    private static readonly Address Council = Anvil.AddressOf(CouncilKey);
    private static readonly Address Other = Anvil.AddressOf(TestRollup.Key("other"));

    private TestRollup _rollup = null!;
    private Governing _governing = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private Address Validator => Anvil.AddressOf(_rollup.ValidatorKeys[1]);

    [Fact]
    public async Task The_council_acts_at_once_but_only_under_a_veto()
    {
        await StartAsync(Council);
        GovernTerminal council = new(_rollup, await _governing.FundAsync(CouncilKey));
        await council.RefusedAsync($"council provers --prover {Other}", "only while a veto stands");

        await _rollup.ProposeInAsync(0);
        await _rollup.SendAsync(_rollup.SubmitProof(1, _rollup.Tip, null, await _rollup.ProofAsync(1)));
        byte[] vetoing = await _governing.FundAsync(_rollup.ProverKeys[2]);
        await _rollup.SendAsync(ByName.Rollup("veto", 1), key: vetoing);
        await new GovernTerminal(_rollup, OwnerKey).RefusedAsync("council pause", "is not the council");
        await _governing.SendAsync(Assert.Single(await council.CalldataAsync("council pause")), CouncilKey);
        await council.JsonAsync($"council eject {Validator}");
        await council.RefusedAsync("council upgrade --chain-id 4242 --proof-window 30", "needs a larger ring");
        await council.JsonAsync("council upgrade --chain-id 4242 --proof-window 13");
        await council.RefusedAsync($"council overrule {Anvil.AddressOf(vetoing)}", "standby");
        GovernanceState state = await _governing.StateAsync();
        Assert.Equal((true, true, 13U), (state.IsPaused, state.CouncilMayAct, state.ProofWindow));
        Assert.Equal(UInt256.One, await _rollup.NumberAsync("activeCount"));

        await council.JsonAsync($"council provers --prover {Other}");
        await _rollup.SendAsync(RollupAbi.LiftVeto, key: vetoing);
        await council.JsonAsync("council unpause");
        JsonElement shown = await council.JsonAsync("show");
        Assert.Equal(
            ($"{Other}", 0, false, null),
            ($"{shown.GetProperty("provers")[0]}", shown.GetProperty("vetoes").GetArrayLength(),
                shown.GetProperty("councilMayAct").GetBoolean(), shown.GetProperty("pausedUntil").GetString()));
    }

    [Fact]
    public async Task On_a_public_L1_a_deposit_is_refused_while_a_veto_stands()
    {
        await StartAsync(council: default);
        Assert.True((await RollupOnL1.FindAsync(Chain.L1(anvil.Rpc), _rollup.Address, null, Cancel))
            .TryGet(out RollupOnL1? local, out _));
        RollupOnL1 onPublic = local with { L1ChainId = 1 };
        await _rollup.ProposeInAsync(0);
        await _rollup.SendAsync(_rollup.SubmitProof(1, _rollup.Tip, null, await _rollup.ProofAsync(1)));
        Assert.Null(await onPublic.CheckProvingAsync(Cancel));

        await _rollup.SendAsync(ByName.Rollup("veto", 1), key: await _governing.FundAsync(_rollup.ProverKeys[2]));
        Assert.Contains("has vetoed", $"{await onPublic.CheckProvingAsync(Cancel)}", StringComparison.Ordinal);
        Assert.Null(await local.CheckProvingAsync(Cancel));
    }

    [Fact]
    public async Task On_a_public_L1_a_deposit_is_refused_while_the_proof_of_an_earlier_one_is_overdue()
    {
        await StartAsync(council: default);
        Assert.True((await RollupOnL1.FindAsync(Chain.L1(anvil.Rpc), _rollup.Address, null, Cancel))
            .TryGet(out RollupOnL1? local, out _));
        RollupOnL1 onPublic = local with { L1ChainId = 1 };
        await _rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []));
        ulong due = (await anvil.HeadAsync()).Timestamp + _rollup.Parameters.ProvingTime;
        await anvil.GoToAsync(due - _rollup.Parameters.SlotDuration);
        Assert.Null(await onPublic.CheckProvingAsync(Cancel));

        await anvil.GoToAsync(due + (ulong)TimeSpan.FromDays(3).TotalSeconds);
        Assert.Contains("is overdue", $"{await onPublic.CheckProvingAsync(Cancel)}", StringComparison.Ordinal);
        Assert.Null(await local.CheckProvingAsync(Cancel));
    }

    [Theory]
    [InlineData("provers --prover", true)]
    [InlineData("guardian", false)]
    public async Task On_a_public_L1_a_deposit_is_refused_once_it_cannot_escape_a_change_that_decides_about_funds(
        string change, bool isRefused)
    {
        await StartAsync(council: default);
        Assert.True((await RollupOnL1.FindAsync(Chain.L1(anvil.Rpc), _rollup.Address, null, Cancel))
            .TryGet(out RollupOnL1? local, out _));
        RollupOnL1 onPublic = local with { L1ChainId = 1 };
        await new GovernTerminal(_rollup, await _governing.FundAsync(OwnerKey)).JsonAsync($"schedule {change} {Other}");
        Assert.Null(await onPublic.CheckProvingAsync(Cancel));

        await anvil.WaitAsync(_rollup.Parameters.GovernanceDelay - 60);
        await anvil.AskAsync("evm_mine");
        string refusal = $"{await onPublic.CheckProvingAsync(Cancel)}";
        Assert.Equal(isRefused, refusal.Contains("a scheduled change can run before", StringComparison.Ordinal));
        Assert.Null(await local.CheckProvingAsync(Cancel));
    }

    [Fact]
    public async Task On_a_public_L1_a_claim_ends_the_chain_only_if_the_user_agrees()
    {
        await StartAsync(council: default);
        Assert.True((await RollupOnL1.FindAsync(Chain.L1(anvil.Rpc), _rollup.Address, null, Cancel))
            .TryGet(out RollupOnL1? local, out _));
        await _rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []));
        await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + (ulong)TimeSpan.FromDays(100).TotalSeconds);
        ulong block = (await anvil.HeadAsync()).Number;
        Terminal nobody =
            new(Spectre.Console.AnsiConsole.Console, TextWriter.Null, TextWriter.Null, TimeProvider.System);
        IL1Signer key = ((KeyResult.Loaded)LocalSigner.Create(Anvil.RichKey)).Signer;
        BridgeSession session = new(nobody, local with { L1ChainId = 1 }, null, key, IsJson: true, SkipsChecks: false);

        Refusal? refusal = await ChainEnding.EndAsync(session, isPatient: false, isMeant: false, Cancel);
        Assert.Contains("give --yes", refusal!.Remedy, StringComparison.Ordinal);
        Assert.Equal(block, (await anvil.HeadAsync()).Number);
    }

    [Fact]
    public async Task One_change_ejects_several_validators()
    {
        _rollup = await TestRollup.StartAsync(
            anvil, 4, change: p => p with { Owner = Anvil.AddressOf(OwnerKey), MinCommittee = 2 });
        _governing = await Governing.OfAsync(_rollup);
        GovernTerminal owner = new(_rollup, await _governing.FundAsync(OwnerKey));
        await owner.RefusedAsync($"schedule eject {Validator} {Other}", "no active validator");
        await owner.JsonAsync($"schedule eject {Validator} {Anvil.AddressOf(_rollup.ValidatorKeys[2])}");

        ScheduledChange change = Assert.Single((await _governing.StateAsync()).Scheduled);
        await anvil.GoToAsync(change.ReadyAt);
        await _governing.SendAsync(_governing.Execution(change));

        Assert.Equal(2UL, await _rollup.NumberAsync("activeCount"));
    }

    [Fact]
    public async Task The_owner_names_standby_and_council_and_a_seat_does_not_bring_an_ejected_key_back()
    {
        await StartAsync(council: default);
        GovernTerminal owner = new(_rollup, await _governing.FundAsync(OwnerKey));
        await owner.RefusedAsync("council pause", "has no council");
        await owner.RefusedAsync($"schedule eject {Other}", "no active validator");
        await owner.JsonAsync($"schedule standby --prover {Other}");
        await owner.JsonAsync($"schedule council {Council}");
        await owner.JsonAsync($"schedule seats {Anvil.Rich} 2");
        await owner.JsonAsync($"schedule eject {Validator}");
        ScheduledChange[] changes = [.. (await _governing.StateAsync()).Scheduled];
        await anvil.GoToAsync(changes.Max(static change => change.ReadyAt));
        foreach (ScheduledChange change in changes)
        {
            await _governing.SendAsync(_governing.Execution(change));
        }

        (_, string shown, _) = await owner.RunAsync("show");
        Assert.Contains($"Standby:   1 of {Other}", shown, StringComparison.Ordinal);
        Assert.Contains($"Council:   {Council}", shown, StringComparison.Ordinal);

        await WaitAsync(_rollup.Parameters.EpochSlots * _rollup.Parameters.SlotDuration);
        await _rollup.SetUpAsync();
        await WaitAsync(_rollup.Parameters.ExitDelay);
        await _rollup.SendAsync(RollupAbi.WithdrawStake(Validator));
        await _rollup.RegisterAsync(TestRollup.Key("the first seat"));
        L1Sender payer = new(
            anvil.Client, Signer(Anvil.RichKey), Anvil.ChainId, TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(10),
            TimeProvider.System);
        ValidatorOutcome? outcome = await new ValidatorRegistry(anvil.Client, payer, _rollup.Address)
            .RegisterAsync(Signer(_rollup.ValidatorKeys[1]), TestRollup.L2ChainId, Other, static _ => true, Cancel);
        Assert.Equal(ValidatorRefusal.IsReplayed, Assert.IsType<ValidatorOutcome.Refused>(outcome).Why);

        async Task WaitAsync(ulong seconds) => await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + seconds);

        static IL1Signer Signer(byte[] key) => ((KeyResult.Loaded)LocalSigner.Create(key)).Signer;
    }

    [Fact]
    public async Task A_validator_must_sign_until_its_last_seat_is_over_also_after_the_exit_delay_has_grown()
    {
        await StartAsync(Council);
        await _rollup.ProposeInAsync(0);
        await _rollup.SendAsync(_rollup.SubmitProof(1, _rollup.Tip, null, await _rollup.ProofAsync(1)));
        await _rollup.SendAsync(RollupAbi.RequestExit(Validator));
        await _rollup.SetUpAtAsync(4);
        ValidatorDuties before = await ReadAsync(null);
        Assert.True(before.MustSign, "It is out of the set, and still has seats.");

        await _rollup.SendAsync(ByName.Rollup("veto", 1), key: await _governing.FundAsync(_rollup.ProverKeys[2]));
        await new GovernTerminal(_rollup, await _governing.FundAsync(CouncilKey))
            .JsonAsync("council upgrade --chain-id 4242 --proof-window 13");
        Assert.True(await _rollup.NumberAsync("exitDelay") > _rollup.Parameters.ExitDelay);

        // The last slot of the last committee that was drawn with it.
        await _rollup.GoToSlotAsync(11);
        Assert.Equal(before, await ReadAsync(null));
        await anvil.GoToAsync((ulong)before.Validator.WithdrawableAt!.Value.ToUnixTimeSeconds());
        Assert.Equal((false, false), ((await ReadAsync(null)).MustSign, (await ReadAsync(before)).MustSign));
    }

    [Fact]
    public async Task A_validator_must_sign_after_its_last_seat_until_L1_has_a_later_checkpoint()
    {
        await StartAsync(Council);
        await _rollup.RegisterAsync(TestRollup.Key("the successor"));
        await _rollup.SendAsync(RollupAbi.RequestExit(Validator));
        await _rollup.SetUpAtAsync(4);
        ValidatorDuties before = await ReadAsync(null);

        await _rollup.GoToSlotAsync(15);
        Assert.Equal((true, true), ((await ReadAsync(null)).MustSign, (await ReadAsync(before)).MustSign));
        await _rollup.ProposeAsync(_rollup.Header(15), Sidecars.One);
        Assert.Equal((false, false), ((await ReadAsync(null)).MustSign, (await ReadAsync(before)).MustSign));
    }

    private async Task StartAsync(Address council)
    {
        _rollup = await TestRollup.StartAsync(anvil, 1, 2, p => p with
        {
            Owner = Anvil.AddressOf(OwnerKey),
            Council = council,
            ChallengePeriod = 5_000,
            ProofWindow = 10,
            RingSize = 64,
            ExitDelay = RollupParameters.MinExitDelay(p.SlotDuration, p.EpochSlots, p.CommitteeLag, 10),
            StandbyDelay = 30_000,
        });
        _governing = await Governing.OfAsync(_rollup);
        await _governing.FundAsync(OwnerKey);
    }

    private async Task<ValidatorDuties> ReadAsync(ValidatorDuties? earlier) =>
        await ValidatorDuties.ReadAsync(anvil.Client, _rollup.Address, Validator, earlier, Cancel);
}
