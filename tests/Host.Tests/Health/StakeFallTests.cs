using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Alarms;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.JsonRpc;
using Cloud.Settlement.L1;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using Cloud.Silo.Health;
using static Cloud.Settlement.Contracts.RegistrationStatus;

namespace Cloud.Host.Tests.Health;

/// <summary>An epoch is one block of 1,000 seconds, and the least exit delay is six epochs.</summary>
public sealed class StakeFallTests : IJsonRpc
{
    private const uint Epoch = 1_000;

    private static readonly Address Own = Address.Parse(new string('1', 40));

    private readonly AlarmRegistry _alarms = new(TimeProvider.System);
    private readonly List<StakeEvent> _events = [];
    private readonly StakeFalls _falls;
    private string _answer = "";
    private int _calls;

    public StakeFallTests() =>
        _falls = new StakeFalls(new L1Client(this), Own, new RollupClock(0, Epoch, 1, 2, 2, 2), _alarms);

    public string Endpoint => "contract";

    public Task<L1Result<JsonElement>> CallAsync(
        string method, JsonArray parameters, CancellationToken cancellationToken = default)
    {
        _calls++;
        return Task.FromResult<L1Result<JsonElement>>(
            new L1Result<JsonElement>.Ok(JsonSerializer.SerializeToElement(_answer)));
    }

    [Fact]
    public async Task A_fall_without_an_event_is_told_for_a_week_and_each_stake_is_read_once_an_epoch()
    {
        Assert.False(await IsToldAsync(1, 100, Active));
        Assert.False(await IsToldAsync(1, 100, Active));
        Assert.Equal(1, _calls);
        Assert.True(await IsToldAsync(2, 60, Exiting));
        Assert.Contains($"{Own}", _alarms.Active[0].Cause, StringComparison.Ordinal);
        Assert.True(await IsToldAsync(606, 0, None));
        Assert.False(await IsToldAsync(607, 0, None));
    }

    [Fact]
    public async Task A_fall_is_not_told_once_L1_takes_it_back_or_shows_its_event()
    {
        Assert.False(await IsToldAsync(1, 100, Active));
        Assert.True(await IsToldAsync(2, 90, Active));
        Assert.False(await IsToldAsync(3, 100, Active));
        _events.Add(new(StakeEventKind.Withholding, Own, new L1BlockRef(4, default), default) { Amount = 10 });
        Assert.False(await IsToldAsync(4, 90, Active));
        Assert.True(await IsToldAsync(5, 80, Active));
    }

    [Fact]
    public async Task A_start_an_exit_and_a_smaller_stake_of_another_registration_are_no_fall()
    {
        Assert.False(await IsToldAsync(1, 90, Active));
        Assert.False(await IsToldAsync(2, 90, Exiting, withdrawableIn: 8));
        Assert.False(await IsToldAsync(7, 90, Exiting, withdrawableIn: 8));
        Assert.False(await IsToldAsync(8, 50, Queued));

        // A reorganisation takes a registration back, or a withdrawal too.
        Assert.False(await IsToldAsync(9, 0, None));
        Assert.False(await IsToldAsync(10, 100, Queued));
        Assert.False(await IsToldAsync(11, 90, Exiting, withdrawableIn: 8));

        // An outage is longer than an exit.
        Assert.False(await IsToldAsync(12, 100, Active));
        Assert.False(await IsToldAsync(18, 50, Active));
    }

    private async Task<bool> IsToldAsync(ulong epoch, ulong stake, RegistrationStatus status, ulong withdrawableIn = 0)
    {
        _answer = $"0x{0:x64}{stake:x64}{0:x64}{withdrawableIn * Epoch:x64}{(int)status:x64}";
        L1Block head = new(epoch, default, default, epoch * Epoch, default, 0, 0, 0);
        await _falls.ObserveAsync(head, _events, [Own], TestContext.Current.CancellationToken);
        return _alarms.Active.Any(static alarm => alarm.Kind.Name == "validator-slashed");
    }
}
