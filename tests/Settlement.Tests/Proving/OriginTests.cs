using Cloud.Settlement.Proving;
using Cloud.Settlement.Tests.Support;
using static Cloud.Settlement.Tests.Proving.ProvingScene;

namespace Cloud.Settlement.Tests.Proving;

/// <summary>Prover 0 gets a new state at a proof in its challenge period. Prover 2 is away.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class OriginTests(Anvil anvil) : IClassFixture<Anvil>
{
    [Fact]
    public async Task A_prover_goes_on_from_an_open_proof_that_it_has_checked_with_its_former_state()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await CheckFirstProofAsync(scene);
        ProverStep step = await RestartAsync(scene, nextEpoch: 1);
        Assert.Null(step.Warning);
        Assert.Equal([ProverAction.Approval], Mined(step));
    }

    [Fact]
    public async Task It_endorses_nothing_above_a_later_proof_until_that_period_is_over()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await CheckFirstProofAsync(scene);
        await scene.PostEpochAsync(1);
        await scene.ProveBlindlyAsync();
        AssertDoubts(await RestartAsync(scene, nextEpoch: 2));

        await anvil.GoToAsync((await scene.ProofOfAsync(2)).PayableAt);
        Assert.Null((await StepAsync(scene.Open(0))).Warning);
    }

    [Fact]
    public async Task A_proof_that_it_has_only_begun_with_is_not_recorded_as_checked()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostEpochAsync();
        await scene.ProveBlindlyAsync();
        await scene.InstallSnapshotAsync(0, source: 1);
        await anvil.GoToAsync((await scene.ProofOfAsync(1)).PayableAt);

        Assert.Null((await StepAsync(scene.Open(0))).Warning);
        Assert.False(File.Exists(scene.PathOf("prover 0/checked")));
    }

    [Theory]
    [InlineData("1 0x0000000000000000000000000000000000000000000000000000000000000001\n")]
    [InlineData("1\0")]
    public async Task A_record_of_another_chain_or_a_damaged_one_vouches_for_nothing(string record)
    {
        using ProvingScene scene = await StartAsync(anvil);
        await CheckFirstProofAsync(scene);
        await File.WriteAllTextAsync(scene.PathOf("prover 0/checked"), record, TestContext.Current.CancellationToken);
        AssertDoubts(await RestartAsync(scene, nextEpoch: 1));
    }

    private static async Task CheckFirstProofAsync(ProvingScene scene)
    {
        await scene.PostEpochAsync();
        await scene.ProveBlindlyAsync();
        await StepAsync(scene.Open(0));
        Assert.False((await scene.ProofOfAsync(1)).IsUnanimous);
    }

    private static async Task<ProverStep> RestartAsync(ProvingScene scene, ulong nextEpoch)
    {
        await scene.InstallSnapshotAsync(0, source: 1);
        await scene.PostEpochAsync(nextEpoch);
        return await StepAsync(scene.Open(0));
    }

    private static void AssertDoubts(ProverStep step)
    {
        Assert.Contains("cannot check that proof", step.Warning, StringComparison.Ordinal);
        Assert.Empty(step.Sent);
    }
}
