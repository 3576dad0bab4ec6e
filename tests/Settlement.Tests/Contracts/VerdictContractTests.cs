using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Bindings;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>The standby decides a veto. Two checkpoints have a proof each, and one prover vetoes the first.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class VerdictContractTests(Anvil anvil)
{
    private const ulong Challenge = 5_000;

    private TestRollup _rollup = null!;
    private TestProvers _standby = null!;

    [Fact]
    public async Task An_upheld_proof_pays_on_time_and_the_veto_holds_the_next_one()
    {
        await StartAsync();
        Assert.Equal("ProofRefused", await _rollup.ErrorOfAsync(Verdict(1, isTrue: true, signers: 1)));
        await _rollup.SendAsync(Verdict(1, isTrue: true));
        Assert.Equal("NothingToJudge", await _rollup.ErrorOfAsync(Verdict(1, isTrue: true)));
        Assert.Equal("NothingToJudge", await _rollup.ErrorOfAsync(Verdict(1, isTrue: false)));
        await anvil.WaitAsync(Challenge);
        Assert.Equal([null, "RootVetoed"], await PayoutsAsync());

        await _rollup.SendAsync(Verdict(2, isTrue: true));
        Assert.Equal([null, null], await PayoutsAsync());
    }

    [Fact]
    public async Task Two_vetoes_hold_an_upheld_proof()
    {
        await StartAsync();
        await _rollup.SendAsync(Verdict(2, isTrue: true));
        await _rollup.VetoAsync(1, 2);
        await anvil.WaitAsync(Challenge);
        Assert.Equal([null, "RootVetoed"], await PayoutsAsync());
    }

    [Fact]
    public async Task A_held_proof_takes_a_second_veto_after_its_challenge_period()
    {
        await StartAsync();
        await anvil.WaitAsync(Challenge);
        await _rollup.VetoAsync(1, 1);
        await _rollup.SendAsync(Verdict(2, isTrue: true));
        Assert.Equal(["RootVetoed", "RootVetoed"], await PayoutsAsync());
    }

    [Fact]
    public async Task Only_the_first_held_proof_is_refuted_and_it_is_revoked_at_once()
    {
        await StartAsync();
        Assert.Equal("ChainAlive", await _rollup.ErrorOfAsync(RollupAbi.RevokeProofs(_rollup.Records[0].ToAbi())));
        Assert.Equal("NothingToJudge", await _rollup.ErrorOfAsync(Verdict(2, isTrue: false)));
        await _rollup.SendAsync(Verdict(1, isTrue: false));
        await _rollup.SendAsync(RollupAbi.RevokeProofs(_rollup.Records[0].ToAbi()));
        Assert.Equal(0UL, (await _rollup.TipsAsync()).ProvenNumber);
    }

    private Bytes Verdict(ulong number, bool isTrue, int signers = 2) =>
        _standby.Verdict(_rollup, number, isTrue, signers);

    private async Task<string?[]> PayoutsAsync() =>
    [
        await _rollup.ErrorOfAsync(ByName.Rollup("releasePayouts", 1)),
        await _rollup.ErrorOfAsync(ByName.Rollup("releasePayouts", 2)),
    ];

    private async Task StartAsync()
    {
        _standby = await TestProvers.DeployAsync(anvil, "standby");
        _rollup = await TestRollup.StartAsync(anvil, committee: 1, change: p => p.WithProofWindow(10) with
        {
            Standby = _standby.Verifier,
            StandbyDelay = 24_000,
            ChallengePeriod = Challenge,
        });
        for (ulong slot = 0; slot < 2; slot++)
        {
            await _rollup.ProposeInAsync(slot);
            await _rollup.ProveTipAsync();
        }

        await _rollup.VetoAsync(2, 1);
    }
}
