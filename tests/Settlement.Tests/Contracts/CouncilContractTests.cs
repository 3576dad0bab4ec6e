using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>What the council can do, and when.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class CouncilContractTests(Anvil anvil)
{
    private const ulong Pause = 2_000;
    private const ulong Challenge = 5_000;

    private static readonly byte[] CouncilKey = TestRollup.Key("council");
    private static readonly Address Council = Anvil.AddressOf(CouncilKey);
    private static readonly Bytes Hold = ByName.Rollup("pause");
    private static readonly Bytes Release = ByName.Rollup("unpause");

    private TestRollup _rollup = null!;
    private TestProvers _standby = null!;

    [Fact]
    public async Task Two_vetoes_block_the_owners_mend_and_the_council_and_the_standby_end_them()
    {
        await StartAsync();
        await _rollup.VetoAsync(0, 1);
        await _rollup.VetoAsync(1, 1);
        Bytes upgrade = Upgrade("upgradeCore", RollupPart.Core);
        Assert.Equal("UsersCannotLeave", await _rollup.GovernorErrorAsync(upgrade));
        Bytes payout = ByName.Rollup("releasePayouts", 1);
        await _rollup.SendAsync(upgrade, key: CouncilKey);
        await SetVerifierAsync("other prover");
        Assert.Equal("RootVetoed", await _rollup.ErrorOfAsync(payout));
        await _rollup.SendAsync(_standby.Verdict(_rollup, 1, isTrue: true));
        Assert.Equal("InChallengePeriod", await _rollup.ErrorOfAsync(payout));
        await anvil.WaitAsync(Challenge);
        Assert.Null(await _rollup.ErrorOfAsync(payout));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_only_mends_and_only_while_an_open_chain_is_stalled_or_vetoed(bool isVetoed)
    {
        await StartAsync();
        Bytes[] mends =
        [
            Upgrade("upgradeCore", RollupPart.Core), Upgrade("upgradePortal", RollupPart.PortalCode),
            ByName.Rollup("setVerifier", _rollup.Parameters.Verifier), ByName.Rollup("eject", Anvil.Rich),
            ByName.Rollup("growRing", _rollup.Parameters.RingSize), WithOne("setAdmitted"), WithOne("setSeats"),
        ];
        Bytes[] others =
        [
            ByName.Rollup("setGuardian", Council), ByName.Rollup("setCouncil", Council),
            ByName.Rollup("setStandby", default(Address)), WithOne("setFork"),
            RollupSteps.Call("setTerm", new AbiTuple().Add(0UL).Add(1UL)),
        ];
        await ExpectAsync(mayAct: false);
        if (isVetoed)
        {
            await _rollup.VetoAsync(0, 1);
        }
        else
        {
            await _rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []));
            await _rollup.GoToSlotAsync(21);
        }

        await ExpectAsync(mayAct: true);
        await anvil.WaitAsync(Challenge + ((isVetoed ? 2UL : 1) * _rollup.Parameters.CloseDelay));
        await _rollup.CloseAsync();
        await ExpectAsync(mayAct: false);

        static Bytes WithOne(string function) => RollupSteps.Call(function, new AbiTuple().Add(Council).Add(1UL));

        async Task ExpectAsync(bool mayAct)
        {
            Assert.Equal(mayAct, await _rollup.IsAsync("council", word: 1));
            Assert.Equal(mayAct ? null : "OnlyGuardian", await _rollup.ErrorOfAsync(Hold, Council));
            foreach (Bytes call in mends.Concat(others))
            {
                string? expected = mayAct && mends.Contains(call) ? null : "OnlyGovernor";
                Assert.Equal((call, expected), (call, await _rollup.ErrorOfAsync(call, Council)));
                Assert.Equal((call, "OnlyGovernor"), (call, await _rollup.ErrorOfAsync(call)));
            }
        }
    }

    [Fact]
    public async Task It_renews_a_hold_while_the_trouble_lasts_and_a_pause_is_ended_only_by_who_began_it()
    {
        await StartAsync();
        await _rollup.VetoAsync(0, 1);
        await _rollup.SendAsync(Hold);
        Assert.Equal("OnlyGuardian", await _rollup.ErrorOfAsync(Release, Council));

        Bytes payout = ByName.Rollup("releasePayouts", 0);
        for (int i = 0; i < 2; i++)
        {
            await _rollup.SendAsync(Hold, key: CouncilKey);
            await anvil.WaitAsync(Pause - 100);
            Assert.Equal("PayoutsPaused", await _rollup.ErrorOfAsync(payout));
        }

        Assert.Equal("OnlyGuardian", await _rollup.ErrorOfAsync(Release));
        await _rollup.SendAsync(ByName.Rollup("liftVeto"), key: _rollup.ProverKeys[0]);
        Assert.Equal("OnlyGuardian", await _rollup.ErrorOfAsync(Hold, Council));
        await _rollup.SendAsync(Release, key: CouncilKey);
        Assert.Null(await _rollup.ErrorOfAsync(payout));
    }

    [Fact]
    public async Task A_council_that_is_a_prover_cannot_act_under_its_own_veto()
    {
        Address prover = Anvil.AddressOf(TestRollup.Key("prover 0"));
        await StartAsync(council: prover);
        await _rollup.VetoAsync(0, 1);
        Assert.Equal("OnlyGovernor", await _rollup.ErrorOfAsync(Upgrade("upgradeCore", RollupPart.Core), prover));
        Assert.Equal("OnlyGuardian", await _rollup.ErrorOfAsync(Hold, prover));
    }

    [Fact]
    public async Task A_new_verifier_ends_an_upheld_veto_only_if_it_drops_that_prover()
    {
        await StartAsync();
        await _rollup.VetoAsync(0, 1);
        await _rollup.SendAsync(_standby.Verdict(_rollup, 1, isTrue: true));
        await _rollup.ProposeInAsync(1);
        await _rollup.ProveTipAsync();
        await SetVerifierAsync("prover");
        Assert.True(await _rollup.IsAsync("council", word: 1));
        await SetVerifierAsync("other prover");
        Assert.False(await _rollup.IsAsync("council", word: 1));
    }

    [Fact]
    public async Task A_change_from_before_its_mend_does_not_undo_it_unless_the_owner_schedules_it_again()
    {
        await StartAsync();
        Governing owner = await Governing.OfAsync(_rollup);
        GovernedChange back = new GovernedChange.SetVerifier(_rollup.Parameters.Verifier);
        ScheduledChange old = await owner.ScheduleAsync(back);
        ScheduledChange standby = await owner.ScheduleAsync(new GovernedChange.SetStandby(_rollup.Parameters.Verifier));
        await _rollup.VetoAsync(0, 1);
        await SetVerifierAsync("other prover");
        await _rollup.SendAsync(_standby.Verdict(_rollup, 1, isTrue: true));
        await anvil.WaitAsync(1);
        L1Call again = await owner.PrepareAsync(back);

        Assert.Equal("ScheduledBeforeMend", await owner.ErrorAsync(owner.Execution(old)));
        await owner.SendAsync(owner.Calls.Cancel(old.Id));
        Assert.Equal("ScheduledBeforeMend", await owner.ErrorAsync(owner.Execution(standby)));
        await owner.SendAsync(owner.Calls.Cancel(standby.Id));
        await owner.SendAsync(again);
        Assert.Equal(_rollup.Parameters.Verifier, await _rollup.AddressAsync("verifier"));
    }

    [Fact]
    public async Task The_owner_replaces_it_after_the_delay_but_never_by_the_governor()
    {
        await StartAsync();
        Address governor = _rollup.Contracts.Addresses[RollupPart.Governor];
        Assert.Equal("BadParameter", await _rollup.GovernorErrorAsync(ByName.Rollup("setCouncil", governor)));
        L1Receipt receipt = await _rollup.GovernAsync(ByName.Rollup("setCouncil", Anvil.Rich));
        Assert.Equal(Anvil.Rich.AsTopic(), receipt.LogOf("CouncilChanged").Topics[1]);

        await _rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []));
        await anvil.WaitAsync(_rollup.Parameters.ProvingTime + 2_000);
        Assert.Equal("OnlyGovernor", await _rollup.ErrorOfAsync(Upgrade("upgradeCore", RollupPart.Core), Council));
        Assert.Null(await _rollup.ErrorOfAsync(Upgrade("upgradeCore", RollupPart.Core)));
    }

    private async Task SetVerifierAsync(string name) => await _rollup.SendAsync(
        ByName.Rollup("setVerifier", (await TestProvers.DeployAsync(anvil, name)).Verifier), key: CouncilKey);

    private Bytes Upgrade(string function, RollupPart code) =>
        RollupSteps.Call(function, new AbiTuple().Add(_rollup.Contracts.Addresses[code]).AddBytes([]));

    /// <summary>With one proof in its challenge period. The rich account is the guardian.</summary>
    private async Task StartAsync(Address? council = null)
    {
        await anvil.FundAsync(CouncilKey);
        _standby = await TestProvers.DeployAsync(anvil, "standby");
        _rollup = await TestRollup.StartAsync(anvil, committee: 1, change: p => p.WithProofWindow(10) with
        {
            Standby = _standby.Verifier,
            StandbyDelay = 24_000,
            Council = council ?? Council,
            Guardian = Anvil.Rich,
            MaxPause = Pause,
            ChallengePeriod = Challenge,
        });
        await _rollup.ProposeInAsync(0);
        await _rollup.ProveTipAsync();
    }
}
