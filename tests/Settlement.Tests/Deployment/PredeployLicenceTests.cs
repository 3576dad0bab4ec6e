using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo.Rollups;

namespace Cloud.Settlement.Tests.Deployment;

public sealed class PredeployLicenceTests
{
    private static readonly Address Weth = Address.Parse("0x4200000000000000000000000000000000000006");
    private static readonly Address EntryPoint = Address.Parse("0x0000000071727De22E5E9d8BAf0edAc6f37da032");
    private static readonly Address Permit2 = Address.Parse("0x000000000022D473030F116dDEE9F6B43aC78BA3");

    [Fact]
    public void Without_the_gpl_package_block_0_lacks_only_its_contracts()
    {
        Address[] all = [.. Predeploys.Create(1).Select(static account => account.Address)];
        ImmutableArray<GenesisAccount> free = Predeploys.Create(1, gplContracts: null);
        Address[] missing = [.. all.Except(free.Select(static account => account.Address))];

        // WETH, CreateX, and three EntryPoints with the helper that each creates.
        Assert.Equal(8, missing.Length);
        Assert.Contains(Weth, missing);
        Assert.Contains(EntryPoint, missing);
        Assert.Contains(free, static account => account.Address == Permit2);
        Assert.Contains(Predeploys.FillReserved(free), static account => account.Address == Weth);
    }

    [Fact]
    public void A_missing_package_is_a_warning_that_names_the_contracts_and_one_that_cannot_be_loaded_is_an_error()
    {
        using TemporaryFolder folder = new();
        Assert.Equal((null, null), new RollupPlan().CheckPredeploys());

        (string? warning, string? error) = Predeploys.Check("Absent", folder.Path);
        Assert.Matches("WETH9.*EntryPoints.*PreconfCloud.GplContracts", warning);
        Assert.Null(error);

        File.WriteAllText(Path.Combine(folder.Path, "Absent.dll"), "damaged");
        Assert.Contains("cannot be loaded", Predeploys.Check("Absent", folder.Path).Error, StringComparison.Ordinal);
        Assert.Contains("no bytecode", Predeploys.Check("Cloud.L1", folder.Path).Error, StringComparison.Ordinal);
    }
}
