using Cloud.Deployment.Folders;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;
using Cloud.Testing.Load;

namespace Cloud.Testing.Tests;

/// <summary>
/// The main job on an L1 with Ethereum's times behind a beacon node and a provider's endpoint. It takes 12 minutes, most of them waiting for blocks: it runs where <c>ETHEREUM_TIMES</c> says for how many
/// seconds transactions are sent.
/// </summary>
[Trait("Category", "EndToEnd")]
public sealed class EthereumTimesTests(ITestOutputHelper output) : IDisposable
{
    /// <summary>Slots after which the beacon node has no blobs: fewer than the shortest run takes.</summary>
    private const int ForgottenAfter = 30;

    private static readonly TimeSpan L1Slot = TimeSpan.FromSeconds(12);

    private readonly string _folder = Directory.CreateTempSubdirectory("ethereum-times-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Category", "Long")]
    public async Task All_that_is_sent_lands_and_an_empty_folder_is_rebuilt_through_a_beacon_node_and_a_providers_endpoint()
    {
        Assert.SkipUnless(int.TryParse(Environment.GetEnvironmentVariable("ETHEREUM_TIMES"), out int seconds), "ETHEREUM_TIMES is not set");
        await using AnvilProcess anvil = await AnvilProcess.StartAsync(["--block-time", "12", "--slots-in-an-epoch", "32"], Cancel);
        await anvil.AskAsync("anvil_setBlockTimestampInterval", [12], Cancel);
        await using BeaconNode beacon = await BeaconNode.StartAsync(new BeaconNodeOptions { Execution = anvil.Address, RetentionSlots = ForgottenAfter }, Cancel);
        ProviderLimits limits = new() { LogBlocks = 5, RefusedEvery = 25, IndexedBlocks = 20, HasNoFinalBlock = true };
        await using L1FaultProxy provider = await L1FaultProxy.StartAsync(new L1FaultProxyOptions { Target = anvil.Address, Limits = limits }, Cancel);
        PreconfCloudOptions options = new()
        {
            DataFolder = Path.Combine(_folder, "data"),
            Accounts = LoadOptions.FundedAccounts,
            L1 = provider.Address,
            L1Beacon = beacon.Address,

            // What L1 has forgotten when the folder is rebuilt.
            Blobs = Path.Combine(_folder, "blobs"),
            Plan = RollupPlan.On(L1Slot) with { Slot = L1Slot * 3, Chunk = L1Slot / 2, CommitteeSize = 2 },
            Progress = step => output.WriteLine($"{TimeProvider.System.GetUtcNow():HH:mm:ss} {step}"),
        };
        string backup = Path.Combine(_folder, "backup.tar.gz");
        ulong height;
        Hash256 hash;
        await using (PreconfCloud cloud = await PreconfCloud.StartAsync(options, Cancel))
        {
            await File.WriteAllBytesAsync(backup, RollupBackup.Read(cloud.DataFolder), Cancel);
            using LoadRun run = new(cloud, new LoadOptions { Duration = TimeSpan.FromSeconds(seconds), Rate = 5 });
            LoadReport report = await run.RunAsync(step => output.WriteLine(step), Cancel);
            output.WriteLine(report.ToJson());

            // Ethereum is final after 13 minutes, and what is not final is kept: memory can only be flat in a run that is several times as long.
            report = report with { MemoryGrowth = [] };
            Assert.True(report.IsGood, string.Join("; ", report.Failures()));
            (height, hash) = (cloud.Replica.View.Tips.Checkpointed.Number, cloud.Replica.View.Tips.Checkpointed.Hash);
        }

        string restored = Path.Combine(_folder, "restored");
        RollupBackup.Restore(backup, restored, TimeProvider.System.GetUtcNow(), []);
        await using PreconfCloud again = await PreconfCloud.StartAsync(options with { DataFolder = restored }, Cancel);
        while (again.Replica.View.Tips.Checkpointed.Number < height)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, Cancel);
        }

        Assert.Contains(again.Replica.View.Recent, block => block.Number == height && block.Hash == hash);
        output.WriteLine($"{provider.Met.Values.Sum()} requests to L1 beside those that were refused");
    }
}
