using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>The standby provers take over after 24 slots without a proof.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class TakeOverTests(Anvil anvil)
{
    private const ulong Delay = 24_000;
    private const ulong Challenge = 5_000;
    private const ulong CloseDelay = 44_000;

    private TestRollup _rollup = null!;
    private TestProvers _standby = null!;

    [Fact]
    public async Task The_standby_saves_a_chain_whose_provers_are_lost_while_one_wei_waits()
    {
        await StartAsync();
        await _rollup.ProposeInAsync(0);
        await _rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []), 1UL);
        await _rollup.GoToSlotAsync(25);
        Bytes replacement = ByName.Rollup("setVerifier", _standby.Verifier);
        Assert.Equal("UsersCannotLeave", await _rollup.GovernorErrorAsync(replacement));
        Bytes proof = await _standby.ProofAsync(_rollup);
        await _rollup.SendAsync(proof);
        await anvil.GoToAsync(_rollup.Parameters.GenesisTime + CloseDelay);
        Assert.Equal("ChainAlive", await _rollup.ErrorOfAsync(RollupAbi.Close));
        Bytes payout = ByName.Rollup("releasePayouts", 1);
        Assert.Null(await _rollup.ErrorOfAsync(payout));
    }

    [Fact]
    public async Task The_standby_is_due_when_a_checkpoint_has_waited_and_never_on_a_chain_at_rest()
    {
        await StartAsync();
        await _rollup.SetUpAtAsync(32);
        Assert.False(await IsDueAsync());
        await _rollup.ProposeInAsync(32);
        await _rollup.ProposeInAsync(33);
        await _rollup.GoToSlotAsync(56);
        Assert.Equal("ProofRefused", await _rollup.ErrorOfAsync(await _standby.ProofAsync(_rollup)));
        await _rollup.GoToSlotAsync(57);
        Assert.Null(await _rollup.ErrorOfAsync(await _standby.ProofAsync(_rollup)));
        Assert.Equal("ProofRefused", await _rollup.ErrorOfAsync(await _standby.ProofAsync(_rollup, signers: 1)));

        // The provers are still the verifier's, and a proof of one checkpoint gains them one slot.
        await _rollup.SendAsync(_rollup.SubmitProof(1, _rollup.Records[1], _rollup.Tip, await _rollup.ProofAsync(1)));
        Assert.False(await IsDueAsync());
        await _rollup.GoToSlotAsync(58);
        Assert.True(await IsDueAsync());
    }

    [Theory]
    [InlineData(false, 21UL + 24)]
    [InlineData(true, 21UL + 19)]
    public async Task A_very_late_checkpoint_waits_from_its_posting_and_behind_an_old_message_only_for_the_proving_time(
        bool hasMessage, ulong dueIn)
    {
        await StartAsync();
        if (hasMessage)
        {
            await _rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []));
        }

        await _rollup.GoToSlotAsync(21);
        await _rollup.PostLockedAsync(_rollup.Header(0));
        await _rollup.GoToSlotAsync(dueIn - 1);
        Assert.False(await IsDueAsync());
        await _rollup.GoToSlotAsync(dueIn + 1);
        Assert.True(await IsDueAsync());
    }

    [Theory]
    [InlineData(false, true, 1UL + 24)]
    [InlineData(true, true, 1UL + 24)]
    [InlineData(true, false, 22UL + 24)]
    public async Task A_very_late_posting_delays_the_standby_only_if_no_older_checkpoint_waits(
        bool isBatch, bool olderWaits, ulong dueIn)
    {
        await StartAsync();
        if (olderWaits)
        {
            await _rollup.ProposeInAsync(0);
        }

        await _rollup.GoToSlotAsync(22);
        ulong slot = olderWaits ? 1UL : 0;
        await (isBatch ? _rollup.PostBatchAsync(slot, slot + 1) : _rollup.PostLockedAsync(_rollup.Header(slot)));
        await _rollup.GoToSlotAsync(dueIn - 1);
        Assert.False(await IsDueAsync());
        await _rollup.GoToSlotAsync(dueIn + 1);
        Assert.True(await IsDueAsync());
    }

    [Fact]
    public async Task After_a_take_over_the_former_provers_have_the_long_challenge_period_for_a_veto()
    {
        await StartAsync();
        await _rollup.ProposeInAsync(0);
        await _rollup.GoToSlotAsync(25);
        Hash256 statement = new((await _rollup.QueryAsync("proofStatement", 1)).Span);
        L1Receipt receipt = await _rollup.SendAsync(await _standby.ProofAsync(_rollup, signers: 3));
        Assert.Equal(_standby.Verifier.AsTopic(), receipt.LogOf("VerifierChanged").Topics[1]);
        Assert.Equal(_standby.Verifier, await _rollup.AddressAsync("verifier"));
        Assert.Equal(_rollup.Parameters.Verifier, await _rollup.AddressAsync("standby"));
        Assert.False(await _rollup.IsAsync("usersCanLeave"));

        Bytes confirmation =
            RollupSteps.Call("confirmProof", new AbiTuple().Add(1UL).AddBytes(_standby.Sign(statement, 3)));
        Assert.Equal("ProofRefused", await _rollup.ErrorOfAsync(confirmation));
        await anvil.WaitAsync(Challenge - 100);
        Bytes payout = ByName.Rollup("releasePayouts", 1);
        Assert.Equal("InChallengePeriod", await _rollup.ErrorOfAsync(payout));
        await _rollup.VetoAsync(0, 1);
        await anvil.WaitAsync(Challenge);
        Assert.Equal("RootVetoed", await _rollup.ErrorOfAsync(payout));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task New_provers_after_take_overs_put_the_standby_back_and_end_the_veto_right_of_the_former_ones(
        bool isTakenBack)
    {
        await StartAsync();
        await _rollup.ProposeInAsync(0);
        await _rollup.GoToSlotAsync(25);
        await _rollup.SendAsync(await _standby.ProofAsync(_rollup));
        if (isTakenBack)
        {
            await _rollup.SetUpAsync();
            await _rollup.ProposeInAsync(26);
            await _rollup.GoToSlotAsync(51);
            await _rollup.ProveTipAsync();
            Assert.Equal(_rollup.Parameters.Verifier, await _rollup.AddressAsync("verifier"));
        }

        Assert.Equal(!isTakenBack, await _rollup.IsAsync("standby", word: 3));
        await anvil.WaitAsync(_rollup.Parameters.GovernanceDelay);
        Bytes veto = ByName.Rollup("veto", 1);
        Address former = Anvil.AddressOf(_rollup.ProverKeys[0]);
        Assert.Equal("ChallengePeriodOver", await _rollup.ErrorOfAsync(veto, former));
        Assert.Equal("StandbyHasTakenOver", await _rollup.GovernorErrorAsync(SetStandby(default)));

        TestProvers next = await TestProvers.DeployAsync(anvil, "next");
        await _rollup.GovernAsync(ByName.Rollup("setVerifier", next.Verifier));
        Assert.Equal(_standby.Verifier, await _rollup.AddressAsync("standby"));
        Assert.False(await _rollup.IsAsync("standby", word: 2));
        Assert.Equal("NotAVerifier", await _rollup.ErrorOfAsync(veto, former));
    }

    [Fact]
    public async Task The_standby_is_another_verifier_and_its_delay_lies_between_proving_and_the_proof_window()
    {
        await StartAsync();
        RollupParameters p = _rollup.Parameters;
        Bytes[] bad =
            [SetStandby(Anvil.Rich), SetStandby(p.Verifier), SetDelay(p.ProvingTime), SetDelay(p.ProofTime)];
        foreach (Bytes change in bad)
        {
            Assert.Equal("BadParameter", await _rollup.GovernorErrorAsync(change));
        }

        Assert.Null(await _rollup.GovernorErrorAsync(SetDelay(p.ProvingTime + 1)));
        Assert.Null(await _rollup.GovernorErrorAsync(SetDelay(p.ProofTime - 1)));
        Assert.Equal("OnlyGovernor", await _rollup.ErrorOfAsync(SetStandby(default)));
        Assert.True((await _rollup.GovernAsync(SetStandby(default))).LogOf("StandbyChanged").Topics[1].IsZero);
        Assert.False(await _rollup.IsAsync("standby"));

        static Bytes SetDelay(ulong seconds) =>
            RollupSteps.Call("setTerm", new AbiTuple().Add((ulong)RollupTerm.StandbyDelay).Add(seconds));
    }

    private static Bytes SetStandby(Address verifier) => ByName.Rollup("setStandby", verifier);

    private Task<bool> IsDueAsync() => _rollup.IsAsync("standby", word: 1);

    private async Task StartAsync()
    {
        _standby = await TestProvers.DeployAsync(anvil, "standby");
        _rollup = await TestRollup.StartAsync(anvil, committee: 1, change: p =>
            p.WithProofWindow(10) with
            {
                Standby = _standby.Verifier,
                StandbyDelay = Delay,
                ChallengePeriod = Challenge,
                ShortChallengePeriod = 0,
                CloseDelay = CloseDelay,
            });
    }
}
