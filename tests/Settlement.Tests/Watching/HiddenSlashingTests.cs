using System.Text.Json.Nodes;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Harness;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;
using Cloud.Silo.Health;

namespace Cloud.Settlement.Tests.Watching;

/// <summary>The stake of an operator's validator, behind an endpoint that may leave out its slashing.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class HiddenSlashingTests(Anvil anvil) : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly HashSet<string> _hidden = [];
    private TestRollup _rollup = null!;
    private WatcherOptions _options = null!;
    private StoredWatcher? _watcher;
    private AlarmRegistry _alarms = null!;
    private StakeFalls _falls = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private Address Own => Anvil.AddressOf(_rollup.ValidatorKeys[0]);

    public void Dispose()
    {
        _watcher?.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(2, Traits = ["Contract", "2"])]
    [InlineData(TestRollup.Newest)]
    public async Task A_slashing_whose_event_is_hidden_is_told_also_after_a_restart(int version)
    {
        await StartAsync(version);
        await SlashAsync(slot: 1, isHidden: false);
        Restart();
        Assert.Null(await ObserveAsync());

        await SlashAsync(slot: 2, isHidden: true);
        Restart();
        Assert.Contains($"{Own}", await ObserveAsync(), StringComparison.Ordinal);
        Restart();
        Assert.NotNull(await ObserveAsync());

        await WithdrawAsync();
        Assert.Null(await ObserveAsync());
    }

    [Fact]
    public async Task An_exit_a_withdrawal_and_the_slashing_of_an_earlier_registration_change_nothing()
    {
        await StartAsync(3);
        await _rollup.SendAsync(ByName.Rollup("requestExit", Own));
        Restart();
        Assert.Null(await ObserveAsync());

        await SlashAsync(slot: 1, isHidden: false);
        await WithdrawAsync();
        Assert.Null(await ObserveAsync());

        await _rollup.RegisterAsync(_rollup.ValidatorKeys[0]);
        Restart();
        Assert.Null(await ObserveAsync());

        await SlashAsync(slot: 2, isHidden: true);
        Restart();
        Assert.NotNull(await ObserveAsync());
    }

    [Fact]
    public async Task A_node_that_began_from_a_snapshot_tells_only_of_what_it_should_have_seen()
    {
        await StartAsync(3);
        await SlashAsync(slot: 1, isHidden: false);
        await anvil.AskAsync("anvil_mine", 3);
        Restart();
        await ObserveAsync();
        WatcherView view = _watcher!.View!;
        L1Events.L1BlockRef head = new(view.Head.Number, view.Head.Hash);
        _ = _watcher.Find(log =>
        {
            log.Clear();
            log.Begin(new LogPoint(head.Number + 1, view.State, 0));
            log.Append([], [], new WatchPlace(head, head, null));
            return log;
        });
        await anvil.AskAsync("anvil_mine", 1);

        Restart();
        Assert.Null(await ObserveAsync());

        await SlashAsync(slot: 2, isHidden: true);
        await _rollup.GoToSlotAsync(2 * _rollup.Parameters.EpochSlots);
        Assert.NotNull(await ObserveAsync());
        Restart();
        Assert.NotNull(await ObserveAsync());
    }

    [Fact]
    public async Task An_endpoint_that_refuses_to_read_a_stake_fails_the_duty_with_its_words()
    {
        await StartAsync(3);
        Restart(refused: "eth_getStorageAt");

        IOException failure = await Assert.ThrowsAsync<IOException>(ObserveAsync);

        Assert.Contains("refused eth_getStorageAt", failure.Message, StringComparison.Ordinal);
    }

    private async Task StartAsync(int version)
    {
        ulong first = (await anvil.HeadAsync()).Number;
        _rollup = await TestRollup.StartAsync(
            anvil, validators: 5, change: static it => it with { EquivocationPenalty = 1_000 }, version: version);
        _options = new()
        {
            Rollup = _rollup.Address, GenesisHash = _rollup.Parameters.GenesisHash, DeploymentBlock = first + 1,
        };
    }

    private void Restart(string? refused = null)
    {
        L1Client client = new(new LyingRpc(anvil.Rpc)
        {
            Refused = refused,
            Lie = (method, answer) => method != "eth_getLogs" ? null : new JsonArray(
            [
                .. answer.AsArray().Where(log => !_hidden.Contains($"{log!["transactionHash"]}"))
                    .Select(static log => log!.DeepClone()),
            ]),
        });
        _watcher?.Dispose();
        _watcher = StoredWatcher.Open(_folder.Path, client, _options);
        _alarms = new AlarmRegistry(TimeProvider.System);
        _falls = new StakeFalls(_watcher, RollupClock.Of(_rollup.Parameters), _alarms);
    }

    private async Task<string?> ObserveAsync()
    {
        L1Block head = await anvil.HeadAsync();
        for (int polls = 0; _watcher!.View?.Head != head; polls++)
        {
            Assert.True(polls < 10, _watcher.Problem?.Message);
            await _watcher.PollAsync(Cancel);
        }

        await _falls.ObserveAsync(head, [Own], Cancel);
        return _alarms.Active.SingleOrDefault(static alarm => alarm.Kind.Name == "validator-slashed")?.Cause;
    }

    private async Task SlashAsync(ulong slot, bool isHidden)
    {
        L1Receipt receipt = await _rollup.SendAsync(RollupCalls.SlashEquivocation(
            new EquivocationPosition(RollupDigests.PublicationKind, slot), Publish(default), Publish(_options.Rollup)));
        if (isHidden)
        {
            _hidden.Add($"{receipt.TransactionHash}");
        }

        EquivocatingMessage Publish(Address salt)
        {
            Hash256 payload = Keccak256.Hash(salt.ToArray());
            Hash256 digest = Keccak256.Hash(
                RollupDigests.Publication(TestRollup.L2ChainId, _rollup.Address, slot, payload, payload));
            return new(payload, CompactSignature.From(Secp256k1.Sign(_rollup.ValidatorKeys[0], digest)), payload);
        }
    }

    private async Task WithdrawAsync()
    {
        await _rollup.SetUpAtAsync(_rollup.Parameters.EpochSlots);
        RegisteredValidator leaving =
            await RegisteredValidator.ReadAsync(anvil.Client, _rollup.Address, Own, Cancel);
        await anvil.GoToAsync((ulong)leaving.WithdrawableAt!.Value.ToUnixTimeSeconds());
        await _rollup.SendAsync(ByName.Rollup("withdrawStake", Own));
    }
}
