using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Tests.L1;

/// <summary>Endpoints whose answers, and the time, are given.</summary>
public sealed class ServerRankingTests
{
    private readonly Clock _time = new();
    private readonly RpcServer _first = new(new Node("first", "0x1"));
    private readonly RpcServer _spare = new(new Node("spare", "0x1"));
    private readonly RpcServer _third = new(new Node("third", "0x1"));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_higher_head_displaces_the_first_endpoint_only_while_that_stands_still()
    {
        ServerRanking ranking = await RankAsync(_first, _spare);
        Show(ranking, _spare, 200);
        Show(ranking, _first, 100);
        Assert.Same(_first, ranking.Choose(true).Server);

        _time.Seconds += 31;
        Show(ranking, _spare, 200);
        Show(ranking, _first, 100);
        Assert.Same(_spare, ranking.Choose(true).Server);

        Show(ranking, _first, 101);
        Assert.Same(_first, ranking.Choose(true).Server);
    }

    [Fact]
    public async Task An_endpoint_that_serves_only_heads_loses_against_one_that_is_late_and_moves()
    {
        ServerRanking ranking = await RankAsync(_first, _spare);
        for (ulong round = 0; round < 3; round++, _time.Seconds += 6)
        {
            Show(ranking, _spare, 200 + round);
            Show(ranking, _first, 100 + round, age: 60);
            Assert.Same(_spare, ranking.Choose(true).Server);
            ranking.End(
                ranking.Begin(_spare, new RpcQuestion("eth_call", [])),
                new ServerAnswer(default, new L1Failure.Unreachable("spare", "closed")));
        }

        Show(ranking, _spare, 210);
        Show(ranking, _first, 110, age: 60);
        Assert.Same(_first, ranking.Choose(true).Server);
    }

    [Fact]
    public async Task A_first_endpoint_that_comes_up_later_on_another_chain_is_not_used()
    {
        RpcServer foreign = new(new Node("first", "0x2"));
        await _spare.LearnChainAsync(Cancel);
        ServerRanking ranking = new([foreign, _spare], TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30), _time);
        ranking.Confirm(_spare);
        Assert.Same(_spare, ranking.Choose(true).Server);

        await foreign.LearnChainAsync(Cancel);
        Show(ranking, _spare, 100);
        Show(ranking, foreign, 100);

        Assert.Same(_spare, ranking.Choose(true).Server);
        Assert.Empty(ranking.StandIns(_spare));
    }

    [Fact]
    public async Task A_rest_is_not_made_longer_by_a_clock_that_is_set_back()
    {
        ServerRanking ranking = await RankAsync(_first, _spare);
        ranking.Suspend(_first, new L1Failure.Unreachable("first", "closed"));
        (_time.Seconds, _time.Step) = (31, -3_600);
        Assert.Contains(_first, ranking.Awake(except: null));
    }

    [Fact]
    public async Task Two_endpoints_that_lag_together_lose_against_one_that_does_not()
    {
        ServerRanking ranking = await RankAsync(_first, _spare, _third);
        ranking.NoteComparison(_first, _spare, 100, isSame: true);
        for (ulong round = 0; round < 3; round++, _time.Seconds += 12)
        {
            Show(ranking, _third, 105 + round);
            Show(ranking, _spare, 100 + round, age: 60);
            Show(ranking, _first, 100 + round, age: 60);
            Assert.Same(_third, ranking.Choose(true).Server);
        }
    }

    [Fact]
    public async Task An_endpoint_that_dies_on_a_dropped_block_excludes_the_other_for_less_than_a_minute()
    {
        ServerRanking ranking = await RankAsync(_first, _spare);
        Show(ranking, _first, 100);
        ranking.NoteComparison(_first, _spare, 100, isSame: false);
        Show(ranking, _spare, 100);
        Assert.Empty(ranking.StandIns(_first));

        _time.Seconds += 43;
        ranking.Suspend(_first, new L1Failure.Unreachable("first", "closed"));
        Show(ranking, _spare, 102);

        Assert.Same(_spare, ranking.Choose(true).Server);
    }

    [Fact]
    public async Task An_endpoint_that_was_slow_once_keeps_its_vote_until_it_is_asked_again()
    {
        ServerRanking ranking = await RankAsync(_first, _spare, _third);
        Show(ranking, _spare, 100);
        ranking.NoteComparison(_spare, _third, 100, isSame: true);
        ranking.NoteComparison(_first, _spare, 100, isSame: false);
        ranking.NoteComparison(_first, _third, 100, isSame: false);
        _time.Seconds += 6;
        ranking.Suspend(_spare, new L1Failure.TimedOut("spare", "eth_call", TimeSpan.FromSeconds(2)));

        _time.Seconds += 35;
        Show(ranking, _third, 103);
        Show(ranking, _first, 103);

        Assert.Same(_third, ranking.Choose(true).Server);
    }

    [Fact]
    public async Task With_a_slow_clock_an_endpoint_that_is_stuck_on_a_dropped_block_outvotes_nobody()
    {
        ServerRanking ranking = await RankAsync(_first, _spare);
        Show(ranking, _spare, 100, age: -300);
        ranking.NoteComparison(_first, _spare, 100, isSame: false);
        for (ulong round = 0; round < 40; round++, _time.Seconds += 12)
        {
            Show(ranking, _spare, 100, age: _time.Seconds - 300);
            Show(ranking, _first, 100 + round, age: -300);
            Assert.Same(_first, ranking.Choose(true).Server);
        }
    }

    private async Task<ServerRanking> RankAsync(params RpcServer[] servers)
    {
        await Task.WhenAll(servers.Select(server => server.LearnChainAsync(Cancel)));
        return new([.. servers], TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30), _time);
    }

    private void Show(ServerRanking ranking, RpcServer server, ulong number, long age = 0) => ranking.End(
        ranking.Begin(server, RpcQuestion.ForHeader(BlockTag.Latest.Text)),
        new ServerAnswer(JsonSerializer.SerializeToElement(new JsonObject
        {
            ["number"] = $"0x{number:x}",
            ["timestamp"] = $"0x{_time.GetUtcNow().ToUnixTimeSeconds() - age:x}",
        })));

    private sealed class Node(string name, string chain) : IJsonRpc
    {
        public string Endpoint => name;

        public Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default) =>
            Task.FromResult<JsonElement>(
                JsonSerializer.SerializeToElement(chain));
    }

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public long Step { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeSeconds(1_000_000 + Seconds + Step);
    }
}
