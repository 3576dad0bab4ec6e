using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class GovernanceModuleTests(Anvil anvil)
{
    private const ulong Pause = 2_000;

    private static readonly byte[] GuardianKey = TestRollup.Key("guardian");
    private static readonly Address Guardian = Anvil.AddressOf(GuardianKey);
    private static readonly GovernedChange Harmless = new GovernedChange.SetTerm(RollupTerm.ChurnLimit, 7);

    private TestRollup _rollup = null!;
    private Governing _owner = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Not_even_the_owner_calls_a_governed_function_or_writes_the_first_state_again()
    {
        await StartAsync();
        GovernedChange[] changes =
        [
            Harmless, new GovernedChange.SetVerifier(Guardian),
            new GovernedChange.SetAdmitted(Guardian, true), new GovernedChange.SetGuardian(Anvil.Rich),
            new GovernedChange.SetFork(Fork(ulong.MaxValue)), new GovernedChange.UpgradeCore(Guardian, default),
            new GovernedChange.UpgradePortal(Guardian, default),
        ];
        foreach (GovernedChange change in changes)
        {
            Assert.Equal("OnlyGovernor", await _owner.ErrorAsync(_owner.Calls.Encode(change)));
        }

        Bytes again = _rollup.Contract.Encode(_rollup.Parameters)
            .EncodeCall(ContractArtifact.Rollup.Selector("initialize").Span);
        Assert.Equal("AlreadyInitialized", (await _rollup.RevertAsync(again)).Name);
    }

    [Fact]
    public async Task A_term_changes_only_within_its_rules_and_never_so_that_an_exit_outlasts_the_delay()
    {
        await StartAsync(p => p with { GovernanceDelay = p.MinGovernanceDelay + 500 });
        (RollupTerm, UInt256)[] bad =
        [
            (RollupTerm.Stake, 0), (RollupTerm.Stake, UInt256.One << 96), (RollupTerm.MinCommittee, 0),
            (RollupTerm.MinCommittee, 2), (RollupTerm.ChurnLimit, 0), (RollupTerm.OpenRegistration, 2),
            (RollupTerm.AbsenceWindow, 0), (RollupTerm.EquivocationPenalty, 10_001),
            (RollupTerm.PublicationPenalty, 65_536), (RollupTerm.WithholdingPenalty, 10_001),
            (RollupTerm.ReporterReward, 5_001), (RollupTerm.ShortChallengePeriod, 1), (RollupTerm.ChallengePeriod, 501),
        ];
        foreach ((RollupTerm term, UInt256 value) in bad)
        {
            Assert.Equal("BadParameter", await _owner.ErrorAsync(new GovernedChange.SetTerm(term, value)));
        }

        // The check that comes before a payment draws the same line.
        GovernanceState before = await _owner.StateAsync();
        GovernedChange longest = new GovernedChange.SetTerm(RollupTerm.ChallengePeriod, 500);
        Assert.Null(ChangeRules.Check(longest, before));
        Assert.NotNull(ChangeRules.Check(new GovernedChange.SetTerm(RollupTerm.ChallengePeriod, 501), before));
        await _owner.ApplyAsync(longest);
        Assert.Equal(before.ExitTime + 500, (await _owner.StateAsync()).ExitTime);
        await _owner.ApplyAsync(new GovernedChange.SetTerm(RollupTerm.Stake, 5));
        Assert.Equal(5UL, await _rollup.NumberAsync("requiredStake"));
    }

    [Fact]
    public async Task A_fork_has_the_notice_of_an_exit_and_is_fixed_once_it_is_closer()
    {
        await StartAsync();
        GovernanceState state = await _owner.StateAsync();
        Assert.Equal("ForkTooSoon", await _owner.ErrorAsync(SetFork(state.Time + state.ExitTime - 1)));
        Assert.Equal("UnknownFork", await _owner.ErrorAsync(SetFork(0)));

        ulong time = state.Time + (10 * state.Delay);
        await _owner.ApplyAsync(SetFork(time + 1));
        await _owner.ApplyAsync(SetFork(0));
        Assert.Empty((await _owner.StateAsync()).Forks);
        await _owner.ApplyAsync(SetFork(time + 1));
        await _owner.ApplyAsync(SetFork(time));
        Assert.Equal(Fork(time), (await _owner.StateAsync()).Forks.Single());

        await anvil.GoToAsync(time - state.ExitTime + 1);
        Assert.Equal("ForkTooSoon", await _owner.ErrorAsync(SetFork(0)));
        Assert.Equal("ForkTooSoon", await _owner.ErrorAsync(SetFork(2 * time)));

        static GovernedChange SetFork(ulong time) => new GovernedChange.SetFork(Fork(time));
    }

    [Fact]
    public async Task A_pause_is_the_guardians_ends_by_itself_and_comes_again_only_after_the_delay()
    {
        await StartAsync();
        await _owner.FundAsync(GuardianKey);
        (L1Call pause, L1Call unpause) = (_owner.Calls.Pause(), _owner.Calls.Unpause());
        L1Call payout = new(_rollup.Address, ByName.Rollup("releasePayouts", 0));
        Assert.Equal("OnlyGuardian", await _owner.ErrorAsync(pause));
        Assert.Equal("NotPaused", await _owner.ErrorAsync(unpause, Guardian));

        await _owner.SendAsync(pause, GuardianKey);
        GovernanceState state = await _owner.StateAsync();
        Assert.Equal(state.Time + Pause, state.PausedUntil);
        Assert.Equal("PayoutsPaused", await _owner.ErrorAsync(payout));
        Assert.Equal("OnlyGuardian", await _owner.ErrorAsync(unpause));
        Assert.Equal("PauseTooSoon", await _owner.ErrorAsync(pause, Guardian));
        await anvil.GoToAsync(state.PausedUntil);
        Assert.Null(await _owner.ErrorAsync(payout));
        await anvil.GoToAsync(state.PausedUntil + state.Delay - 100);
        Assert.Equal("PauseTooSoon", await _owner.ErrorAsync(pause, Guardian));

        await anvil.GoToAsync(state.PausedUntil + state.Delay);
        await _owner.SendAsync(pause, GuardianKey);
        await _owner.SendAsync(unpause, GuardianKey);
        Assert.Null(await _owner.ErrorAsync(payout));
        Assert.Equal("PauseTooSoon", await _owner.ErrorAsync(pause, Guardian));
    }

    [Fact]
    public async Task A_veto_holds_changes_back_until_users_had_time_to_leave()
    {
        await StartAsync(p => p with { ChallengePeriod = 900 });
        await _rollup.SetUpAtAsync(0);
        await _rollup.ProposeInAsync(0);
        await _rollup.SendAsync(_rollup.SubmitProof(1, _rollup.Tip, null, await _rollup.ProofAsync(1)));
        byte[][] provers = _rollup.ProverKeys[..2];
        foreach (byte[] prover in provers)
        {
            await _rollup.SendAsync(ByName.Rollup("veto", 1), key: await _owner.FundAsync(prover));
        }

        L1Call change = await _owner.PrepareAsync(Harmless);
        GovernanceDetails vetoed = await DetailsAsync();
        Assert.Equal(provers.Select(key => Anvil.AddressOf(key)), vetoed.Vetoes.Select(veto => veto.Verifier));
        Assert.Equal((1UL, false), (vetoed.Vetoes[0].Checkpoint, vetoed.UsersCanLeave));
        Assert.Equal("UsersCannotLeave", await _owner.ErrorAsync(change));

        await _rollup.SendAsync(ByName.Rollup("liftVeto"), key: provers[0]);
        Assert.Equal("UsersCannotLeave", await _owner.ErrorAsync(new GovernedChange.SetVerifier(vetoed.Verifier)));
        await _rollup.SendAsync(ByName.Rollup("liftVeto"), key: provers[1]);
        Assert.Empty((await DetailsAsync()).Vetoes);
        GovernanceState state = await _owner.StateAsync();
        await anvil.GoToAsync(state.Time + state.ExitTime + Pause - 100);
        Assert.Equal("UsersCannotLeave", await _owner.ErrorAsync(change));
        await anvil.GoToAsync(state.Time + state.ExitTime + Pause + 1);
        await _owner.SendAsync(change);
    }

    [Fact]
    public async Task A_stalled_chain_holds_back_new_provers_and_every_other_change_but_the_allow_list()
    {
        await StartAsync();
        await _rollup.SetUpAtAsync(0);
        await _rollup.SendAsync(RollupCalls.Deposit(Guardian, 30_000, []));
        GovernedChange provers = new GovernedChange.SetVerifier(_rollup.Parameters.Verifier);
        Assert.Null(await _owner.ErrorAsync(provers));
        Assert.Equal("UsersCannotLeave", await _owner.ErrorAsync(await _owner.PrepareAsync(provers)));
        Assert.Equal("UsersCannotLeave", await _owner.ErrorAsync(Harmless));
        await _owner.ApplyAsync(new GovernedChange.SetAdmitted(Guardian, true));
    }

    [Fact]
    public async Task Code_of_another_rollup_or_with_another_clock_or_delay_is_refused()
    {
        await StartAsync();
        RollupContracts other = (await TestRollup.DeployAsync(anvil, committee: 1)).Contracts;
        RollupParameters same = _rollup.Parameters with { GovernanceDelay = _rollup.Parameters.GovernanceDelay };
        Address faster = await Upgrades.DeployCoreAsync(_rollup, same with { SlotDuration = 999 });
        Address slower = await Upgrades.DeployPortalAsync(_rollup, same with { WithdrawalDelay = uint.MaxValue });
        GovernedChange[] wrong =
        [
            new GovernedChange.UpgradeCore(other.Addresses[RollupPart.Core], default),
            new GovernedChange.UpgradeCore(faster, default),
            new GovernedChange.UpgradePortal(slower, default),
            new GovernedChange.UpgradePortal(other.Addresses[RollupPart.PortalCode], default),
        ];
        foreach (GovernedChange change in wrong)
        {
            Assert.Equal("WrongCode", await _owner.ErrorAsync(change));
        }

        // A proxy that pointed at itself would never answer again.
        Assert.NotNull(await _owner.ErrorAsync(new GovernedChange.UpgradeCore(_rollup.Address, default)));
    }

    private static L2Fork Fork(ulong time) => new(L2Fork.IdOf("osaka")!.Value, time);

    private async Task<GovernanceDetails> DetailsAsync() => await new GovernanceReader(anvil.Client, _rollup.Address)
        .ReadDetailsAsync((await anvil.HeadAsync()).Number, Cancel);

    private async Task StartAsync(Func<RollupParameters, RollupParameters>? change = null)
    {
        _rollup = await TestRollup.DeployAsync(anvil, committee: 1, change: plain =>
        {
            RollupParameters guarded = plain with { Guardian = Guardian, MaxPause = Pause };
            return change?.Invoke(guarded) ?? guarded;
        });
        _owner = await Governing.OfAsync(_rollup);
    }
}
