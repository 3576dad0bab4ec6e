using System.Net;
using Cloud.Duties.Alarms;
using Cloud.Fleet;
using Cloud.Host.Tests.Fleet;
using Cloud.Settlement.Joining;
using Cloud.Silo.Peering;
using Cloud.Testing;
using Cloud.Tests;

namespace Cloud.Host.Tests.Peering;

public sealed class RestTimeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("rest-time-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(0, 0, true)]
    [InlineData(24, -9, true)]
    [InlineData(1, -11, false)]
    [InlineData(1, 2, false)]
    [InlineData(25, 0, false)]
    [InlineData(-1, 0, false)]
    public void Only_a_newer_and_possible_notice_replaces_the_known_one(int hours, int minute, bool replaces)
    {
        DateTimeOffset now = DateTimeOffset.UnixEpoch;
        RestNotice known = new(TimeSpan.FromHours(2), now.AddMinutes(-10));
        Assert.Equal(replaces, new RestNotice(TimeSpan.FromHours(hours), now.AddMinutes(minute)).Replaces(known, now));
    }

    [Fact]
    public void The_first_peer_counts_unless_it_has_long_heard_nothing_of_the_founder()
    {
        DateTimeOffset now = DateTimeOffset.UnixEpoch;
        (RestNotice stale, RestNotice recent, RestNotice newest) = (Aged(60), Aged(10), Aged(0));

        Assert.Equal(recent, RestNotice.Choose([null, Aged(-5), stale, recent, newest], now));
        Assert.Equal(stale, RestNotice.Choose([stale, Aged(40)], now));
        Assert.Null(RestNotice.Choose([null], now));

        RestNotice Aged(int minutes) => new(TimeSpan.FromHours(1), now.AddMinutes(-minutes));
    }

    [Fact]
    [Trait("Category", "EndToEnd")]
    [Trait("Time", "Driven")]
    public async Task Other_nodes_rest_as_the_founder_does_on_a_rollup_that_was_deployed_without_a_time()
    {
        TimeSpan rest = TimeSpan.FromMinutes(20);
        PreconfCloudOptions options = new()
        {
            Accounts = 0,
            DataFolder = Path.Combine(_folder, "founder"),
            Plan = Realistic.Plan with { CommitteeSize = 1, WithPredeploys = false },
        };
        await (await Realistic.StartAsync(options, _token)).DisposeAsync();
        await using PreconfCloud founder = await Realistic.StartAsync(
            options with { Settings = new Dictionary<string, string?> { ["Silo:LongestRest"] = "20m" } }, _token);
        Assert.Null(founder.Deployment.Genesis.LongestRest);
        Assert.Equal(rest, founder.Replica.Options.LongestRest);

        await using RollupFleet fleet = await HostApi.StartAsync(Path.Combine(_folder, "host"), founder.L1!.Address);
        using HostApi api = new(fleet.Address);
        (HttpStatusCode status, _) = await api.SendAsync(
            HttpMethod.Post, $"{HostApi.Rollups}/acme/follow?wait=false", new { peers = new[] { founder.Address } });
        Assert.Equal(HttpStatusCode.Accepted, status);
        HostedRollup guest = fleet.Find("acme")!;
        await HostApi.UntilAsync(() => Task.FromResult(guest.State is not HostedState.Starting));
        Assert.True(guest.State is HostedState.Running, $"{guest.State}");
        Assert.Equal(rest, guest.Replica!.Options.LongestRest);

        // A third node has met no peer at its start, has a damaged file, and dials only the guest.
        List<string> log = [];
        await File.WriteAllTextAsync(Path.Combine(_folder, RestTime.FileName), "{", _token);
        using PeerClient peer = new(new PeerUrl(guest.Address!), TimeProvider.System);
        Assert.Equal((TimeSpan.Zero, "rest-changed"), await RunAsync(setting: null));
        Assert.Equal((rest, ""), await RunAsync(setting: null));
        Assert.Equal((TimeSpan.Zero, ""), await RunAsync(setting: TimeSpan.Zero));
        Assert.Contains("is damaged", Assert.Single(log), StringComparison.Ordinal);

        async Task<(TimeSpan, string)> RunAsync(TimeSpan? setting)
        {
            RestTime third = new(founder.Deployment, setting, isFounder: false, _folder, TimeProvider.System);
            third.Open(met: null, log.Add);
            AlarmRegistry alarms = new(TimeProvider.System);
            await third.PollAsync([peer], alarms, _token);
            return (third.Longest, string.Concat(alarms.Active.Select(static alarm => alarm.Kind.Name)));
        }
    }
}
