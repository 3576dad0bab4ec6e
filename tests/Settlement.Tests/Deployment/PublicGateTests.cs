using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Deployment.Plans;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo.Rollups;

namespace Cloud.Settlement.Tests.Deployment;

public sealed class PublicGateTests
{
    private static readonly (Address Owner, Address Payer, Address Prover) Key = (At(20), At(21), At(22));
    private static readonly Deployer Node = new(1, true, "s3://blobs", new(Key.Prover, [Key.Payer]), false);

    private static readonly RollupSafeguards Standby =
        new() { SecondProvers = [At(3)], StandbyProvers = [At(5)], StandbySecondProvers = [At(6)] };

    private static readonly RollupPlan Safe = new() { ChainId = 424_242, Owner = Key.Owner, Safeguards = Standby };

    [Fact]
    public void The_accounts_and_the_archive_of_a_rehearsal_are_refused_on_a_real_network()
    {
        Address anvils = Address.Parse("0x70997970C51812dc3A010C7d01b50e0d17dc79C8");
        Deployer real = Node with { IsL1Real = true };
        Assert.Empty(PublicGate.Check(Safe, real).Concat(PublicGate.Check(Safe with { Owner = anvils }, Node)));
        Assert.Equal("known-keys", Assert.Single(PublicGate.Check(Safe with { Owner = anvils }, real)).Name);
        Deployer paid = real with { Keys = new(default, [anvils]) };
        Assert.Equal("known-keys", Assert.Single(PublicGate.Check(Safe, paid)).Name);
        Assert.Equal("archive", Assert.Single(PublicGate.Check(Safe, real with { Archive = "/dev/shm/a/b" })).Name);
        Deployer relative = real with { Archive = Path.GetRelativePath(".", "/dev/shm/a/b") };
        Assert.Equal("archive", Assert.Single(PublicGate.Check(Safe, relative)).Name);
    }

    [Theory]
    [Trait("Category", "EndToEnd")]
    [InlineData("560048", "1750000000", true)]
    [InlineData("560048", "1800000000", false)]
    [InlineData("424242", "1750000000", false)]
    public async Task A_real_network_that_is_still_syncing_is_no_rehearsal(string chain, string time, bool isReal)
    {
        await using Anvil l1 = await Anvil.StartAsync("--chain-id", chain, "--timestamp", time);
        Assert.Equal(isReal, await RehearsalLeftovers.IsRealAsync(l1.Client, TestContext.Current.CancellationToken));
    }

    [Fact]
    public Task An_L1_without_a_newest_block_is_an_error() => Assert.ThrowsAsync<L1Exception>(
        () => RehearsalLeftovers.IsRealAsync(new L1Client(new NoBlocks()), TestContext.Current.CancellationToken));

    [Fact]
    public void The_default_plan_has_no_open_point_on_a_development_chain_and_all_at_once_elsewhere()
    {
        Deployer bare = new(1, false, null, OwnKeys.None, false);
        Assert.Empty(PublicGate.Check(new(), bare with { L1ChainId = 31_337 }));
        Assert.Equal(
            ["chain-id", "password", "archive", "owner", "second-provers", "standby"],
            PublicGate.Check(new(), bare).Select(static point => point.Name));
    }

    [Fact]
    public void The_genesis_of_a_development_chain_is_refused()
    {
        Address cheats = Address.Parse("0x00000000000000000000000000000000000c4ea7");
        RollupPlan plan = Safe with { Accounts = [new(cheats, 0, 1, new byte[] { 0 })] };
        Assert.Equal("cheats", Assert.Single(PublicGate.Check(plan, Node)).Name);
    }

    [Fact]
    public void Spare_provers_do_not_replace_a_standby()
    {
        RollupSafeguards spares =
            new() { Provers = [At(1), At(2)], Threshold = 1, SecondProvers = [At(3), At(4)], SecondThreshold = 1 };
        Assert.Equal(["standby"], Open(spares));
        Assert.Empty(Open(Standby));
    }

    [Fact]
    public void A_standby_that_shares_a_key_with_the_provers_is_refused()
    {
        RollupPlan shared = Safe.For(1) with { Safeguards = Standby with { StandbySecondProvers = [At(3)] } };
        Assert.Contains($"shares the key {At(3)}", string.Concat(shared.Check()), StringComparison.Ordinal);
    }

    [Fact]
    public void The_node_and_the_payer_have_no_other_role()
    {
        Assert.Equal(["own-provers"], Open(Standby with { Provers = [At(1), Key.Payer] }));
        Assert.Equal(["own-provers"], Open(Standby with { SecondProvers = [At(3), Key.Prover] }));
        Assert.Equal(["own-provers"], Open(Standby with { StandbySecondProvers = [Key.Payer] }));
        Assert.Equal("owner", Assert.Single(PublicGate.Check(Safe with { Owner = Key.Payer }, Node)).Name);
        Assert.Equal("owner", Assert.Single(PublicGate.Check(Safe with { Owner = Key.Prover }, Node)).Name);
    }

    [Fact]
    public void Options_that_give_one_party_the_chain_are_open_points()
    {
        Assert.Equal(["open-registration"], Open(Standby with { OpenRegistration = true }));
        Assert.Equal(["council"], Open(Standby with { IsRenounced = true }));
        Assert.Empty(Open(Standby with { IsRenounced = true, Council = At(7) }));
        Assert.Equal(["owner-proves"], Open(Standby with { StandbyProvers = [Key.Owner] }));

        RollupPlan hasty = Safe.For(1) with { CloseDelay = TimeSpan.FromDays(17) };
        Assert.Equal("close-delay", Assert.Single(PublicGate.Check(hasty, Node)).Name);
        Assert.Empty(PublicGate.Check(hasty with { Safeguards = hasty.Safeguards with { Council = At(7) } }, Node));
    }

    [Fact]
    public void A_floor_below_half_of_the_committee_is_an_open_point() =>
        Assert.Equal(["min-committee"], Open(Standby with { MinCommittee = 1 }));

    private static Address At(int number) => Anvil.AddressOf(TestRollup.Key($"party {number}"));

    private static IEnumerable<string> Open(RollupSafeguards safeguards) =>
        PublicGate.Check(Safe with { Safeguards = safeguards }, Node).Select(static point => point.Name);

    private sealed class NoBlocks : IJsonRpc
    {
        public string Endpoint => "L1";

        public Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default) =>
            Task.FromResult(JsonElement.Parse("null"));
    }
}
