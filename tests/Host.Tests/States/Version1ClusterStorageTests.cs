using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Cloud.Migrations.Version1;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Signing;
using Cloud.Silo.States;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Cloud.Host.Tests.States;

public sealed class Version1ClusterStorageTests : IDisposable
{
    private static readonly Address Rollup = new([.. Enumerable.Repeat((byte)1, Address.Length)]);
    private static readonly Address Validator = new([.. Enumerable.Repeat((byte)2, Address.Length)]);
    private static readonly GrainId Old = GrainId.Create("validator", Validator.ToString());
    private static readonly GrainId New = GrainId.Create("validator", GrainKeys.Of(Rollup, Validator));

    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-states").FullName;
    private readonly ServiceProvider _services = new ServiceCollection().AddSerializer().BuildServiceProvider();
    private readonly LmdbGrainStorage _shared;
    private readonly Version1ClusterStorage _storage;

    public Version1ClusterStorageTests()
    {
        _shared = new LmdbGrainStorage("s", new LmdbGrainStorageOptions { Directory = _folder }, _services.GetRequiredService<Serializer>(), _services.GetRequiredService<IActivatorProvider>());
        _storage = new Version1ClusterStorage(_shared);
    }

    public void Dispose()
    {
        _shared.Dispose();
        _services.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_ledger_is_taken_over_whole_and_a_process_of_the_older_version_signs_no_more()
    {
        GrainState<LedgerState> old = new(LedgerWith(slot: 9, watermark: 7));
        await _shared.WriteStateAsync("ledger", Old, old);

        GrainState<LedgerState> taken = new();
        await _storage.ReadStateAsync("ledger", New, taken);
        Assert.Equal(new SigningWatermarks(7, 7, 7, 7, 7, 7), taken.State!.ToWatermarks());
        Assert.Equal(9UL, Assert.Single(taken.State.Signed).Slot);

        // The older version still holds what it read: its write conflicts, it reads again, and every duty is below the watermarks.
        await Assert.ThrowsAsync<InconsistentStateException>(() => _shared.WriteStateAsync("ledger", Old, old));
        await _shared.ReadStateAsync("ledger", Old, old);
        Duty duty = Duty.ChunkProposal(1_000_000, 0);
        Assert.IsType<SigningDecision.BelowWatermark>(SigningRules.Decide(duty, Hash256.Zero, old.State!.ToWatermarks().Of(duty.Kind), null));
    }

    [Fact]
    public async Task A_takeover_that_was_cut_off_after_the_old_ledger_was_closed_is_finished()
    {
        await _shared.WriteStateAsync("ledger", Old, new GrainState<LedgerState>(LedgerWith(slot: 9, watermark: 7)));
        GrainState<LedgerState> first = new();
        await _storage.ReadStateAsync("ledger", New, first);
        await _shared.ClearStateAsync("ledger", New, first);

        GrainState<LedgerState> again = new();
        await _storage.ReadStateAsync("ledger", New, again);
        Assert.Equal((7UL, 9UL), (again.State!.Watermarks[0], again.State.Signed[0].Slot));
        Assert.Equal(6, again.State.Watermarks.Length);
    }

    [Fact]
    public async Task What_is_new_is_read_as_it_is_and_another_rollups_grain_has_nothing()
    {
        GrainState<LedgerState> written = new(LedgerWith(slot: 20, watermark: 16));
        await _storage.WriteStateAsync("ledger", New, written);
        GrainState<LedgerState> read = new();
        await _storage.ReadStateAsync("ledger", New, read);
        Assert.Equal((written.ETag, 20UL), (read.ETag, read.State!.Signed[0].Slot));

        GrainState<LedgerState> other = new();
        await _storage.ReadStateAsync("ledger", GrainId.Create("validator", GrainKeys.Of(Validator, Rollup)), other);
        Assert.False(other.RecordExists);
    }

    private static LedgerState LedgerWith(ulong slot, ulong watermark) => new()
    {
        Watermarks = [.. Enumerable.Repeat(watermark, 6)],
        Signed = [LedgerEntry.Of(new SignedDuty(Duty.ChunkProposal(slot, 1), Hash256.Zero))],
    };
}
