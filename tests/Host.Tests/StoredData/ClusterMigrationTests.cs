using Cloud.Grains.Faults;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.L1.Contracts;
using Cloud.Legacy;
using Cloud.Migrations;
using Cloud.Migrations.Clusters;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;
using Cloud.Silo.States;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Cloud.Host.Tests.StoredData;

public sealed class ClusterMigrationTests : IDisposable
{
    private static readonly Address Rollup = new([.. Enumerable.Repeat((byte)1, Address.Length)]);
    private static readonly Address Validator = new([.. Enumerable.Repeat((byte)2, Address.Length)]);
    private static readonly GrainId Unnamed = GrainId.Create("validator", Validator.ToString());
    private static readonly GrainId Named = GrainId.Create("validator", GrainKeys.Of(Rollup, Validator));
    private static readonly GrainId Foreign = GrainId.Create("validator", GrainKeys.Of(Validator, Rollup));

    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-states").FullName;
    private readonly ServiceProvider _services = new ServiceCollection().AddSerializer().BuildServiceProvider();
    private readonly List<string> _losses = [];
    private readonly LmdbGrainStorage _provider;
    private readonly LmdbGrainStorage _table;

    public ClusterMigrationTests() => (_provider, _table) = (Open("provider"), Open("table"));

    public void Dispose()
    {
        _provider.Dispose();
        _table.Dispose();
        _services.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task A_run_that_dies_at_any_write_is_finished_and_the_earlier_release_then_signs_nothing(int writes)
    {
        await SignAsync(_provider, Unnamed, slot: 9);
        GrainState<SlasherState> evidence = new(new() { Oldest = 5 });
        await _provider.WriteStateAsync(GrainStates.Faults, GrainId.Create("slasher", "rollup"), evidence);

        int done = 0;
        await Assert.ThrowsAsync<IOException>(
            () => MigrateAsync(() => done++ == writes ? throw new IOException("killed") : Task.CompletedTask));
        await MigrateAsync();

        // These two writes add a record after the old one was closed.
        Assert.Equal(writes is 1 or 4 ? 1 : 0, _losses.Count);

        LedgerState moved = (await ReadAsync(_table, Named)).State!;
        Assert.Equal((new SigningWatermarks(7, 7, 7, 7, 7, 7), 9UL), (moved.ToWatermarks(), moved.Signed[0].Slot));
        Duty duty = Duty.ChunkProposal(1_000_000, 0);
        ulong watermark = (await ReadAsync(_provider, Unnamed)).State!.ToWatermarks().Of(duty.Kind);
        Assert.IsType<SigningDecision.BelowWatermark>(SigningRules.Decide(duty, Hash256.Zero, watermark, null));
        GrainState<SlasherState> faults = new();
        await _provider.ReadStateAsync(GrainStates.Faults, GrainId.Create("slasher", GrainKeys.Of(Rollup)), faults);
        Assert.Equal(5UL, faults.State!.Oldest);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_run_that_another_overtakes_keeps_what_the_key_has_signed_since(int writes)
    {
        await SignAsync(_provider, Named, slot: 9);
        await MigrateAsync(async () =>
        {
            if (writes-- == 0)
            {
                await MigrateAsync();
                await SignAsync(_table, Named, slot: 20);
            }
        });
        Assert.Equal(20UL, (await ReadAsync(_table, Named)).State!.Signed[0].Slot);
    }

    [Fact]
    public async Task What_the_earlier_release_signs_during_the_move_is_moved_too()
    {
        await SignAsync(_provider, Named, slot: 9);
        int writes = 0;
        await MigrateAsync(() => ++writes == 1 ? SignAsync(_provider, Named, slot: 10) : Task.CompletedTask);
        Assert.Equal(10UL, (await ReadAsync(_table, Named)).State!.Signed[0].Slot);
    }

    [Fact]
    public async Task The_records_of_another_rollup_in_the_same_database_are_left_alone()
    {
        await SignAsync(_provider, Unnamed, slot: 9);
        await SignAsync(_provider, Foreign, slot: 3);
        await MigrateAsync(contract: ContractVersions.Newest);
        Assert.Equal(7UL, (await ReadAsync(_provider, Unnamed)).State!.Watermarks[0]);
        Assert.Equal(7UL, (await ReadAsync(_provider, Foreign)).State!.Watermarks[0]);
        Assert.False((await ReadAsync(_table, Named)).RecordExists);
    }

    private static async Task<GrainState<LedgerState>> ReadAsync(LmdbGrainStorage storage, GrainId grain)
    {
        GrainState<LedgerState> state = new();
        await storage.ReadStateAsync(GrainStates.Ledger, grain, state);
        return state;
    }

    private static async Task SignAsync(LmdbGrainStorage storage, GrainId grain, ulong slot)
    {
        GrainState<LedgerState> state = await ReadAsync(storage, grain);
        state.State = new LedgerState
        {
            Watermarks = [.. Enumerable.Repeat(7UL, 6)],
            Signed = [LedgerEntry.Of(new SignedDuty(Duty.ChunkProposal(slot, 1), Hash256.Zero))],
        };
        await storage.WriteStateAsync(GrainStates.Ledger, grain, state);
    }

    private LmdbGrainStorage Open(string name) => new(
        name,
        new LmdbGrainStorageOptions { Directory = Path.Combine(_folder, name) },
        _services.GetRequiredService<Serializer>(),
        _services.GetRequiredService<IActivatorProvider>());

    private Task MigrateAsync(Func<Task>? beforeWrite = null, IRollupContract? contract = null)
    {
        OlderContracts.Register();
        ClusterStates cluster = new(
            Rollup,
            contract ?? ContractVersions.Of(1),
            new Watched(_provider, beforeWrite),
            new Watched(_table, beforeWrite),
            static _ => Task.FromResult<List<string>>([$"{Unnamed.Key}", $"{Named.Key}", $"{Foreign.Key}"]),
            what => Task.Run(() => _losses.Add(what)));
        return ClusterMigration.RunAsync(cluster, static _ => { }, TestContext.Current.CancellationToken);
    }

    private sealed class Watched(IGrainStorage inner, Func<Task>? beforeWrite) : IGrainStorage
    {
        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            inner.ReadStateAsync(stateName, grainId, grainState);

        public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            await (beforeWrite?.Invoke() ?? Task.CompletedTask);
            await inner.WriteStateAsync(stateName, grainId, grainState);
        }

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            inner.ClearStateAsync(stateName, grainId, grainState);
    }
}
