using System.Text.Json;
using Cloud.Builder;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Harness;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Replica.Statuses;
using Cloud.Testing;
using Cloud.Tests;

namespace Cloud.Host.Tests;

/// <summary>A whole node whose owner changes the gas target and the data limit by the documented commands.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class CapacityForkTests : IDisposable
{
    private static readonly TestAccount Owner = TestAccount.Of(3);

    private readonly string _folder = Directory.CreateTempSubdirectory("capacity-").FullName;
    private readonly CancellationTokenSource _limit =
        CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);

    public void Dispose()
    {
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Blocks_above_the_former_limits_are_built_attested_and_proven_and_a_restart_keeps_them()
    {
        _limit.CancelAfter(TimeSpan.FromMinutes(6));
        PreconfCloudOptions options = new()
        {
            DataFolder = _folder,
            Plan = Realistic.Plan with
            {
                Owner = Owner.Address,
                Capacity = new() { MegagasPerSecond = 5, DataPerSecond = 1 },
            },
        };
        BlockHeader block;
        await using (PreconfCloud cloud = await Realistic.StartAsync(options, _limit.Token))
        {
            await ForkAsync(cloud, "gas-40", "data-100");
            byte[] data = new byte[50_000];
            new Random(1).NextBytes(data);
            Assert.True((ulong)data.Length > cloud.Deployment.Genesis.SlotLimits.DataBytes);
            Transaction large = cloud.Accounts[1].Sign(new TransactionFields
            {
                ChainId = cloud.ChainId,
                MaxFeePerGas = 10_000_000_000,
                GasLimit = 3_000_000,
                To = Owner.Address,
                Data = data,
            });
            using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([cloud.RpcUrl], TimeProvider.System);
            await rpc.CallAsync("eth_sendRawTransaction", [$"{large.Raw}"], _limit.Token);
            await cloud.WaitForAsync<TransactionStatus.Proven>(large.Hash, _limit.Token);
            block = cloud.Replica.View.Latest.Header;
            Assert.Equal(cloud.Deployment.Genesis.GasLimit * 8, block.GasLimit);
            Assert.Equal(block.GasLimit, GasLimitOfExternalBuilder(cloud));
        }

        await using PreconfCloud again = await Realistic.StartAsync(options, _limit.Token);
        await UntilAsync(() => again.Replica.View.Tips.Proven.Number > block.Number);
        Assert.Equal(block.GasLimit, again.Replica.View.Latest.Header.GasLimit);
    }

    /// <summary>A builder is told no slot, so it has the limit only from the proposer's request.</summary>
    private static ulong GasLimitOfExternalBuilder(PreconfCloud cloud)
    {
        DateTimeOffset now = cloud.Clock.GetUtcNow();
        ExecutedBlock parent = cloud.Replica.View.Latest;
        ulong slot = cloud.Replica.Timetable.Consensus.BuildingSlotAt(now)!.Value;
        TimeSpan second = TimeSpan.FromSeconds(1);
        ChunkPlan plan = new()
        {
            Parent = parent.State,
            Context = cloud.Replica.Rules.ContextOf(parent.Header, parent.Hash, slot, 0, default, null),
            Limits = cloud.Replica.Rules.In(slot).LimitsAfter(default),
            Schedule = new FlashblockSchedule(now, now + second, second),
        };
        JsonElement attributes = JsonElement.Parse(EngineJson.Attributes(plan, second, second).ToJsonString());
        return PayloadRequest.Read(cloud.Replica, parent.Hash, attributes, now)!.Plan.Context.GasLimit;
    }

    /// <summary>Schedules and executes forks, and goes to their time.</summary>
    private async Task ForkAsync(PreconfCloud cloud, params string[] names)
    {
        await cloud.L1!.GiveAsync(Owner.Address, UInt256.One << 64, _limit.Token);
        GovernanceState state = cloud.Replica.Rules.Governance!.State!;
        ulong at = state.Time + (3 * state.Delay);
        List<string> ids = [];
        foreach (string name in names)
        {
            ids.Add($"{(await GovernAsync("schedule", "fork", name, "--at", $"{at}")).GetProperty("id")}");
        }

        await cloud.AdvanceTimeAsync(TimeSpan.FromSeconds(state.Delay + 60), _limit.Token);
        await cloud.L1.MineAsync(_limit.Token);
        foreach (string id in ids)
        {
            await GovernAsync("execute", id);
        }

        await cloud.AdvanceTimeAsync(GovernanceText.Instant(at) - cloud.Clock.GetUtcNow(), _limit.Token);
        await UntilAsync(() => cloud.Replica.View.Latest.Header.GasLimit != cloud.Deployment.Genesis.GasLimit);

        async Task<JsonElement> GovernAsync(params string[] words)
        {
            (int code, string output, string errors) = await Launch
                .Cloud(["govern", .. words, "--data", _folder, "--json"])
                .With([("PRECONF_L1", $"{cloud.L1.Address}"), ("PRECONF_L1_KEY", Owner.PrivateKey)])
                .RunAsync(_limit.Token);
            Assert.True(code == 0, errors);
            return JsonElement.Parse(output);
        }
    }

    private async Task UntilAsync(Func<bool> holds)
    {
        while (!holds())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), _limit.Token);
        }
    }
}
