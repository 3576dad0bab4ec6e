using Cloud.Deployment.Genesis;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.Settlement.Joining;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo.Rollups;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>The genesis file on L1.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class GenesisRecordTests(Anvil anvil)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task L1_tells_other_limits_from_the_true_ones_by_the_file()
    {
        GenesisConfig genesis = GenesisOf(default);
        TestRollup rollup = await TestRollup.DeployAsync(
            anvil, committee: 1, change: p => p with { GenesisHash = GenesisWorld.HashOf(genesis) });
        await rollup.SendAsync(GenesisRecord.Publish(genesis));

        DeployedRollup deployed = await DeployedRollup.ReadAsync(anvil.Client, rollup.Address, Cancel);
        Assert.False(deployed.Contradicts(genesis));
        Assert.True(deployed.Contradicts(genesis with { MaxTransactionsPerChunk = 7 }));
    }

    [Fact]
    public async Task Only_the_deployer_publishes_once_and_before_the_first_proof()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1);
        Bytes publication = GenesisRecord.Publish(GenesisOf(rollup.Address));

        // With open registration a stranger can post a checkpoint while a deployment is interrupted.
        await rollup.ProposeInAsync(0);
        Assert.Equal("OnlyDeployer", (await rollup.RevertAsync(publication, key: rollup.ProverKeys[0])).Name);
        await rollup.SendAsync(publication);
        Assert.Equal("GenesisIsFixed", (await rollup.RevertAsync(publication)).Name);

        TestRollup running = await TestRollup.StartAsync(anvil, committee: 1);
        await running.ProposeInAsync(0);
        await running.SendAsync(running.SubmitProof(1, running.Tip, null, await running.ProofAsync(1)));
        Assert.Equal("GenesisIsFixed", (await running.RevertAsync(publication)).Name);
    }

    [Fact]
    public async Task A_file_that_is_missing_too_long_false_or_of_another_rollup_is_refused_by_name()
    {
        byte[] noise = new byte[GenesisPackage.MaxLength];
        new Random(1).NextBytes(noise);
        await AssertRefusedAsync("does not have the genesis file", static _ => null);
        await AssertRefusedAsync("too long", rollup => GenesisRecord.Publish(
            GenesisOf(rollup) with { Accounts = [new GenesisAccount(rollup, 0UL, 1, noise)] }));
        await AssertRefusedAsync("names the rollup", static _ => GenesisRecord.Publish(GenesisOf(Anvil.Rich)));
        await AssertRefusedAsync("the contract has another", static rollup => GenesisRecord.Publish(GenesisOf(rollup)));
        await AssertRefusedAsync("no valid genesis file", static rollup => new AbiTuple()
            .Add(1UL).AddBytes(GenesisPackage.Pack(GenesisOf(rollup)).Span)
            .EncodeCall(ContractArtifact.Rollup.Selector("publishGenesis").Span));

        async Task AssertRefusedAsync(string cause, Func<Address, Bytes?> publish)
        {
            TestRollup rollup = await TestRollup.DeployAsync(anvil, committee: 1);
            if (publish(rollup.Address) is { } call)
            {
                await rollup.SendAsync(call);
            }

            Adoption outcome = await new RollupAdopter(anvil.Client).AdoptFromL1Async(rollup.Address, Cancel);
            Assert.Contains(cause, Assert.IsType<Adoption.Refused>(outcome).What, StringComparison.Ordinal);
        }
    }

    private static GenesisConfig GenesisOf(Address rollup) => RollupProvisioner.GenesisOf(
        new RollupPlan { WithPredeploys = false }, rollup, default, DateTimeOffset.UnixEpoch.AddDays(365));
}
