using System.Net;
using Cloud.Deployment.Folders;
using Cloud.Fleet;
using Cloud.Grains.Publishing;
using Cloud.Harness;
using Cloud.L1.Sending;
using Cloud.Replica.Blocks;
using Cloud.Replica.Recovery;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Repair;
using Cloud.Silo.Rollups;
using Cloud.Silo.States;
using Cloud.Testing.L1;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Names = Cloud.Silo.Providers.SiloBuilderExtensions;

namespace Cloud.Host.Tests.Fleet;

public sealed partial class FleetTests
{
    [Fact]
    [Trait("Time", "Driven")]
    public async Task Steady_deposits_do_not_keep_a_rollup_from_being_removed()
    {
        await using RollupFleet fleet = await StartAsync();
        (await AskAsync(fleet, HttpMethod.Put, "bakery", await DeployAsync("bakery", 7001))).Dispose();
        HostedRollup bakery = fleet.Find("bakery")!;
        TimeSpan poll = TimeSpan.FromMilliseconds(200);
        RollupDeployer user =
            new(new L1Sender(_l1.Client, LocalL1.Rich, AnvilProcess.ChainId, Patience, poll, TimeProvider.System));

        await DepositUntilAsync(() => bakery.Replica?.View.Latest.Transactions.Length > 0);
        Task<FleetChange> removal = fleet.RemoveAsync("bakery", _token);
        await DepositUntilAsync(() => removal.IsCompleted);

        Assert.IsType<FleetChange.Removed>(await removal);
        Assert.Equal(bakery.Replica!.View.Latest.Number, bakery.Replica.View.Tips.Checkpointed.Number);

        Task DepositUntilAsync(Func<bool> isDone) => UntilAsync(async () =>
        {
            Assert.IsType<SenderOutcome.Mined>(
                await user.DepositAsync(bakery.Contract!.Value, LocalL1.Rich.Address, 5, _token));
            return isDone();
        });
    }

    [Fact]
    [Trait("Time", "Driven")]
    public async Task A_drain_ends_the_wait_for_a_batch_in_another_process_that_publishes()
    {
        RollupPlan plan = new()
        {
            L1Slot = TimeSpan.FromSeconds(1),
            CommitteeSize = 1,
            MaxBacklog = TimeSpan.FromMinutes(10),
        };
        await DeployAsync("bakery", plan);
        string deployed = Path.Combine(_folder, "deployed", "bakery");
        string copy = Directory.CreateDirectory(Path.Combine(_folder, "gateway")).FullName;
        foreach (string file in RollupDeployment.FileNames)
        {
            File.Copy(Path.Combine(deployed, file), Path.Combine(copy, file));
        }

        int primary = SiloPorts.FindFree();
        await using RollupHost silo = await RollupHost.StartAsync(OptionsOf(deployed, SiloRole.Silo, primary), _token);
        using SemaphoreSlim starts = new(1);
        await using HostedRollup gateway =
            new("bakery", OptionsOf(copy, SiloRole.Gateway, SiloPorts.FindFree()), starts);
        gateway.Start();

        // An empty checkpoint pays for nothing, so it waits behind its lock.
        await UntilAsync(() => Task.FromResult(
            gateway is { State: HostedState.Running, Replica.View: { Locks.Length: > 1, Checkpoints: 0 } }));
        Assert.True(silo.Services.GetRequiredService<PublisherPresence>().IsHere);

        FleetChange done = new FleetChange.Done("bakery");
        Assert.Equal(done, await gateway.DrainAsync(_ => Task.FromResult(done), _token));
        Assert.NotEqual(0UL, gateway.Replica!.View.Checkpoints);

        RollupHostOptions OptionsOf(string folder, SiloRole role, int port) => new()
        {
            DataFolder = folder,
            Listen = "http://127.0.0.1:0",
            Plan = plan,
            Payer = LocalL1.Rich,
            L1 = [_l1.Address],
            Overrides = new Dictionary<string, string?>
            {
                ["Silo:Role"] = $"{role}",
                ["Silo:AdvertisedAddress"] = "127.0.0.1",
                ["Silo:SiloPort"] = $"{port}",
                ["Silo:ClientPort"] = $"{SiloPorts.FindFree()}",
                ["Silo:ProbeInterval"] = "00:01:00",
                ["Silo:MaxPostDelay"] = "00:07:00",
            },
            AddClusterProviders = cluster => ShareStorage(cluster, primary),
        };
    }

    [Fact]
    public async Task A_rollup_that_does_not_run_is_kept_if_a_repair_has_left_only_its_log_of_promises()
    {
        string folder = Directory.CreateDirectory(Path.Combine(_folder, "repaired")).FullName;
        using SemaphoreSlim starts = new(1);
        await using HostedRollup stopped = new("bakery", Repair.StoppedChain.OptionsOf(folder), starts);
        FleetChange done = new FleetChange.Done("bakery");
        Assert.Equal(done, await stopped.DrainAsync(_ => Task.FromResult(done), _token));

        await File.WriteAllBytesAsync(Path.Combine(folder, RollupHost.PromiseFile), [], _token);

        Assert.IsType<FleetChange.Refused>(await stopped.DrainAsync(_ => Task.FromResult(done), _token));
    }

    [Fact]
    public async Task A_node_that_leaves_without_a_drain_is_kept_until_its_repair_has_judged_the_old_blocks()
    {
        string folder = Directory.CreateDirectory(Path.Combine(_folder, "guest")).FullName;
        using SemaphoreSlim starts = new(1);
        await using HostedRollup guest = new("guest", Repair.StoppedChain.OptionsOf(folder), starts);
        RepairLog log = new(folder);
        Assert.Null(await guest.RefuseUnreportedAsync(_token));

        Assert.True(log.TryRequest("A file is damaged.", ReplicaFolder.Name, DateTimeOffset.UnixEpoch));
        Assert.NotNull(await guest.RefuseUnreportedAsync(_token));
        log.SetAside(DateTimeOffset.UnixEpoch, static _ => { });
        log.Finish(DateTimeOffset.UnixEpoch, judgedFrom: 5);
        Assert.NotNull(await guest.RefuseUnreportedAsync(_token));
        log.FinishJudging(DateTimeOffset.UnixEpoch);
        Assert.Null(await guest.RefuseUnreportedAsync(_token));
    }

    [Fact]
    public async Task A_node_that_leaves_without_a_drain_must_run_to_check_the_promises_that_it_has_shown()
    {
        string folder = Directory.CreateDirectory(Path.Combine(_folder, "guest")).FullName;
        using SemaphoreSlim starts = new(1);
        await using HostedRollup guest = new("guest", Repair.StoppedChain.OptionsOf(folder), starts);
        using PromiseLog promises = new(Path.Combine(folder, RollupHost.PromiseFile));
        Assert.Null(await guest.RefuseUnreportedAsync(_token));

        promises.Add(Hash256.Zero, new PromisedBlock(1));
        promises.Write();

        Assert.IsType<FleetChange.Refused>(await guest.RefuseUnreportedAsync(_token));
    }

    /// <summary>Makes the silo one of a cluster in this process, with one LMDB file for a database.</summary>
    private void ShareStorage(ISiloBuilder silo, int primaryPort)
    {
        string folder = Path.Combine(_folder, "cluster");
        silo.UseDevelopmentClustering(new IPEndPoint(IPAddress.Loopback, primaryPort))
            .Configure<EndpointOptions>(static endpoints => endpoints.GatewayPort = 0)
            .AddLmdbGrainStorage(Names.StateStorage, storage => storage.Directory = folder)
            .AddLmdbGrainStorage(Names.SubscriptionStorage, storage => storage.Directory = folder)
            .AddLmdbGrainStorageAsDefault(storage => storage.Directory = folder);
    }
}
