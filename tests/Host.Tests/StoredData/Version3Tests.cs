using System.Text.Json;
using Cloud.Harness;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.JsonRpc;
using Cloud.Settlement.L1;
using Cloud.Settlement.Rollups;
using Cloud.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Host.Tests.StoredData;

/// <summary>A data folder of format 3, whose rollup has contract version 2.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class Version3Tests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("version-3").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task It_opens_with_its_blocks_and_posts_checkpoints_across_Amsterdam()
    {
        string stored = Path.Combine(Checkout.Root, "../shared/data/stored-93745d0");
        Assert.SkipUnless(Directory.Exists(stored), $"{stored} is not there");
        await Command.OutputAsync(
            _folder, new Dictionary<string, string?>(), "tar", "xf", Path.Combine(stored, "folder.tar.xz"));
        string data = Directory.GetDirectories(_folder).Single();
        StoredFolder.ScheduleAmsterdam(data);

        await using PreconfCloud cloud =
            await PreconfCloud.StartAsync(new PreconfCloudOptions { DataFolder = data }, Cancel);

        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        limit.CancelAfter(TimeSpan.FromMinutes(4));
        RollupL1 l1 = cloud.Services.GetRequiredService<RollupL1>();
        ulong fork = cloud.L1!.Habits!.Forks[0];
        while (l1.View is not { } view || view.State.Pending.Block.Number < fork)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, limit.Token);
        }

        Assert.Equal(L1Fork.Amsterdam, l1.View.Head.Fork);
        using JsonDocument expected =
            JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(stored, "expected.json"), Cancel));
        using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([cloud.RpcUrl], TimeProvider.System);
        L1Client l2 = new(rpc);
        ulong number = 0;
        foreach (JsonElement hash in expected.RootElement.GetProperty("blocks").EnumerateArray())
        {
            L1Block? block = (await l2.GetBlockAsync(BlockTag.Of(number++), Cancel)).Require();
            Assert.Equal(Hash256.Parse(hash.GetString()!), block!.Hash);
        }
    }
}
