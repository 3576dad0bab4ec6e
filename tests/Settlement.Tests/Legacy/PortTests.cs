using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Contracts;
using Cloud.Protocol.Locks;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Legacy;

/// <summary>What docs/older-rollups.md says of each version, without an L1.</summary>
public sealed class PortTests
{
    private static readonly RollupClock Clock = new(0, 12, 32, 2, 2, 3);

    [Theory]
    [InlineData(1, false, false, true)]
    [InlineData(2, true, false, true)]
    [InlineData(3, true, true, true)]
    [InlineData(4, true, true, false)]
    [InlineData(5, true, true, false)]
    public void The_committee_gets_three_values(ulong version, bool postsLate, bool namesBlobs, bool awaitsParent)
    {
        IRollupContract contract = ContractVersions.Of(version);
        Assert.Equal(
            (version, postsLate ? new LateInclusion(32, 3) : LateInclusion.None, namesBlobs, awaitsParent),
            (contract.Version, contract.LateInclusionOf(32, 3), contract.LocksNameBlobs, contract.AwaitsParent));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(3, 5)]
    [InlineData(4, 6)]
    [InlineData(5, 7)]
    public void Each_version_keeps_the_parts_of_the_one_before(ulong version, int parts)
    {
        IRollupContract it = ContractVersions.Of(version);
        bool[] has =
        [
            it.HasPortal, it.CommitsToGenesis, it.HasVetoes, it.IsGoverned, it.HasTokenClaims, it.HasRemedies,
            it.JudgesVetoes,
        ];
        Assert.Equal(has.Select((_, index) => index < parts), has);
    }

    [Theory]
    [InlineData(2, null)]
    [InlineData(3, false)]
    [InlineData(4, true)]
    public void A_call_reserves_no_place_or_one_that_a_rival_may_take(ulong version, bool? yields) =>
        Assert.Equal(yields, WithholdingCalls.Of(ContractVersions.Of(version), Clock).Rule?.YieldsToRivals);

    [Theory]
    [InlineData(3, "veto")]
    [InlineData(4, "vetoAt")]
    public void A_veto_names_its_proof_where_the_contract_can_tell(ulong version, string function)
    {
        IRollupContract contract = ContractVersions.Of(version);
        Assert.Equal(contract.Artifact("Rollup").Selector(function).Span, contract.Veto(1, Hash256.Zero).Span[..4]);
    }

    /// <summary>A new version that changes a contract must leave the older ones their code.</summary>
    [Theory]
    [InlineData(2, "*Bridge*.2.json", Traits = ["Contract", "2"])]
    [InlineData(3, "*.3.json", Traits = ["Contract", "3"])]
    [InlineData(4, "*.4.json", Traits = ["Contract", "4"])]
    public void A_version_has_the_code_that_was_released(int version, string pattern)
    {
        string[] names =
        [
            .. Directory.GetFiles(Path.Combine(Checkout.Root, "contracts", "released"), pattern)
                .Select(static file => Path.GetFileName(file).Split('.')[0]).Except(["layouts"]),
        ];
        Assert.NotEmpty(names);
        Assert.All(names, name => Assert.Equal(
            ReleasedContracts.CreationCode(name, version),
            ContractVersions.Of((ulong)version).Artifact(name).CreationCode));
    }

    [Fact]
    public void A_later_version_keeps_its_number_and_has_the_newest_parts()
    {
        IRollupContract later = ContractVersions.Of(RollupCalls.Version + 1);
        Assert.Equal((RollupCalls.Version + 1, true), (later.Version, later.HasRemedies));
        Assert.Same(ContractArtifact.Rollup, later.Artifact("Rollup"));
    }
}
