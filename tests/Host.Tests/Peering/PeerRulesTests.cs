using Cloud.Deployment.Genesis;
using Cloud.L1.Contracts;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Time;
using Cloud.Settlement.Keeping;
using Cloud.Silo;
using Cloud.Silo.Peering;
using Cloud.Silo.Rollups;
using Cloud.Testing;

namespace Cloud.Host.Tests.Peering;

public sealed class PeerRulesTests
{
    [Theory]
    [InlineData("--follow http://a.example --join http://a.example --l1 http://l1.example", "exclude each other")]
    [InlineData("--follow http://a.example", "--follow needs --l1")]
    [InlineData("--join http://a.example", "--join needs --l1")]
    [InlineData("--join http://a.example --l1 http://l1.example --rollups all", "is for one rollup")]
    [InlineData("--follow http://a.example --l1 http://l1.example --demo", "sends no load")]
    public void Options_that_do_not_fit_together_are_refused_before_anything_starts(string arguments, string cause)
    {
        RunCommand command = new();
        (string What, string Remedy)? refusal = Preflight.Check(command.Read(command.Parse(arguments)));
        Assert.Contains(cause, refusal?.What, StringComparison.Ordinal);
    }

    [Fact]
    public void A_wrong_setting_is_refused_by_its_name()
    {
        Assert.Null(new PeerSettings { Urls = " https://key@one.example/bakery, http://two.example," }.FindFault());
        Refused("Urls", new() { Urls = "http://one.example,two.example" });
        Refused("MaxFollowers", new() { MaxFollowers = 0 });
        Refused("MaxConnections", new() { MaxConnections = 128 });
        Refused("MaxConnectionsPerAddress", new() { MaxConnectionsPerAddress = 0 });
        Refused("Propagation", new() { Propagation = TimeSpan.Zero });

        static void Refused(string name, PeerSettings settings) =>
            Assert.StartsWith($"Silo:Peers:{name} must", settings.FindFault(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(12, 6, 2000)]
    [InlineData(12, 2, 500)]
    [InlineData(12, 1, 250)]
    public void The_network_gets_as_much_of_two_seconds_as_the_chunks_allow(int l1Block, int chunk, int milliseconds)
    {
        RollupPlan plan = RollupPlan.On(TimeSpan.FromSeconds(l1Block)) with { Chunk = TimeSpan.FromSeconds(chunk) };
        ConsensusTiming timing = plan.TimingFrom(DateTimeOffset.UnixEpoch.AddYears(50));
        LocalBudgets budgets = LocalBudgets.ClusterFor(timing, null);
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), NetworkTiming.PropagationOf(timing, budgets, null));
        Assert.StartsWith(
            "Silo:Peers:Propagation does not fit",
            Assert.Throws<RollupStartException>(() => NetworkTiming.PropagationOf(timing, budgets, plan.Chunk)).What,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 2)]
    [InlineData("http://one.example", 50)]
    public void A_node_with_peers_closes_fewer_flashblocks(string urls, int milliseconds)
    {
        RollupPlan plan = new();
        GenesisConfig genesis = new()
        {
            Chain = new() { ChainId = plan.ChainId },
            Rollup = TestAccount.Of(0).Address,
            Timing = plan.TimingFrom(DateTimeOffset.UnixEpoch.AddYears(50)),
            Committee = plan.Committee,
        };
        using NodePeering peering = new(new PeerSettings { Urls = urls }, []);
        RollupNodeOptions options = new RollupNodeOptions { DataFolder = "data" }.WithPeers(peering, genesis.Timing);
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), options.BudgetsFor(genesis.Timing).FlashblockSpacing);
    }

    [Fact]
    public void Members_take_turns_for_upkeep_late_in_their_slots_and_all_have_one_without_a_committee()
    {
        Address[] members = [.. Enumerable.Range(0, 4).Select(number => TestAccount.Of(number).Address)];
        Committee committee = ((CommitteeResult.Formed)Committee.Of(0, [.. members], default)).Committee;
        UpkeepTurn turn = new(new RollupClock(1000, 72, 8, 2, 2, 30), L1BlockTime: 12);
        for (ulong second = 0; second < 8 * 72; second += 12)
        {
            Address[] expected = second % 72 < 36 ? [] : [committee.ProposerAt(second / 72)];
            Assert.Equal(expected, members.Where(member => turn.IsOf([member], 1000 + second, _ => committee)));
        }

        Assert.All(members, member => Assert.True(turn.IsOf([member], 1036, static _ => null)));
        Assert.True(new UpkeepTurn(new RollupClock(1000, 12, 8, 2, 2, 30), 12).IsOf([], 1012, static _ => null));
    }
}
