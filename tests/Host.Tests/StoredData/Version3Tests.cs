using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Legacy;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Microsoft.Extensions.DependencyInjection;
using static Cloud.Host.Tests.Repair.StoppedChain;

namespace Cloud.Host.Tests.StoredData;

/// <summary>A data folder of format 3, whose rollup has contract version 2.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class Version3Tests : IDisposable
{
    private static readonly string Stored = Path.Combine(Checkout.Root, "../shared/data/stored-93745d0");
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(200);

    private readonly string _folder = Directory.CreateTempSubdirectory("version-3").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task It_opens_with_its_blocks_and_posts_checkpoints_across_Amsterdam()
    {
        string data = await UnpackAsync();
        StoredFolder.ScheduleAmsterdam(data);

        await using PreconfCloud cloud =
            await PreconfCloud.StartAsync(new PreconfCloudOptions { DataFolder = data }, Cancel);

        RollupL1 l1 = cloud.Services.GetRequiredService<RollupL1>();
        ulong fork = cloud.L1!.Habits!.Forks[0];
        await UntilAsync(() => l1.View?.State.Pending.Block.Number >= fork);

        Assert.Equal(L1Fork.Amsterdam, l1.View!.Head.Fork);
        using JsonDocument expected =
            JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(Stored, "expected.json"), Cancel));
        using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([cloud.RpcUrl], TimeProvider.System);
        L1Client l2 = new(rpc);
        ulong number = 0;
        foreach (JsonElement hash in expected.RootElement.GetProperty("blocks").EnumerateArray())
        {
            L1Block? block = await l2.GetBlockAsync(BlockTag.Of(number++), Cancel);
            Assert.Equal(Hash256.Parse(hash.GetString()!), block!.Hash);
        }
    }

    [Fact]
    public async Task The_keeper_answers_a_call_while_the_publisher_has_no_ether_which_then_posts_the_rest()
    {
        string data = await UnpackAsync();
        await using PreconfCloud cloud =
            await PreconfCloud.StartAsync(new PreconfCloudOptions { DataFolder = data }, Cancel);
        RollupL1 l1 = cloud.Services.GetRequiredService<RollupL1>();
        Address rollup = cloud.Replica.Genesis.Rollup;
        string publisher = $"{RollupKeys.LoadOrCreate(Path.Combine(data, RollupKeys.FileName), 0).Publisher.Address}";
        using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([cloud.L1!.Address], TimeProvider.System);
        L1Sender stranger =
            new(cloud.L1.Client, LocalL1.Rich, AnvilProcess.ChainId, Patience, Poll, TimeProvider.System);

        await rpc.CallAsync("anvil_setBalance", [publisher, "0x0"], Cancel);
        LatePublication called = await AwaitLateAsync();
        Bytes call = Version2Calls.CallForCheckpoint(
            called.ParentBlobsHash,
            called.Checkpoint.Header.Encode(),
            called.DepositCount,
            CheckpointLock.Of(called.Checkpoint.Lock, called.Committee));
        Assert.IsType<SenderOutcome.Mined>(await stranger.SendAsync(new L1Request(rollup, call), Cancel));
        await UntilAsync(() => cloud.Replica.View.CheckpointedSlot == called.Checkpoint.Header.Slot);

        LatePublication next = await AwaitLateAsync();
        await rpc.CallAsync("anvil_setBalance", [publisher, "0x8ac7230489e80000"], Cancel);
        await UntilAsync(() => l1.View?.State.Find(next.Checkpoint.Header.Hash) is not null);

        async Task<LatePublication> AwaitLateAsync()
        {
            await UntilAsync(() => cloud.Replica.View.Locks is [var oldest, ..] && (long?)l1.View?.Head.Timestamp
                > cloud.Replica.Timetable.Consensus.InclusionEnd(oldest.Checkpoint.Slot).ToUnixTimeSeconds());
            return (await cloud.Services.GetRequiredService<ILatePublications>().FindNextAsync(Cancel))!;
        }
    }

    private async Task<string> UnpackAsync()
    {
        Assert.SkipUnless(Directory.Exists(Stored), $"{Stored} is not there");
        await Command.OutputAsync(
            _folder, new Dictionary<string, string?>(), "tar", "xf", Path.Combine(Stored, "folder.tar.xz"));
        return Directory.GetDirectories(_folder).Single();
    }
}
