using System.Collections.Concurrent;
using Cloud.Consensus.Cluster;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Silo.Clustering;
using Cloud.Silo.Logs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Serialization;
using Orleans.Storage;

namespace Cloud.Grains.Tests.Support;

/// <summary>A shared store, on which any number of activations of the proposer's ledger can be opened.</summary>
internal sealed class SigningHost : ISigningHost, IDisposable
{
    private static readonly GrainId Validator = GrainId.Create("validator", "proposer");

    private readonly ServiceProvider _services = new ServiceCollection().AddSerializer().BuildServiceProvider();
    private readonly Spans _spans = new();
    private readonly TestRollup _rollup;
    private readonly IGrainStorage _storage;
    private readonly ILogStore _logs;
    private readonly DutyRunner _duties;

    /// <summary>One more process on the store of another, which keeps the cluster's record.</summary>
    internal SigningHost(SigningHost store, string name, TimeProvider time)
        : this(store._rollup, store.Records)
    {
        Guard = new ClusterGuard(_storage, _rollup.Settings, name, time, NullLogger<ClusterGuard>.Instance);
        (_storage, _logs) = (new GuardedStorage(_storage, Guard), new GuardedLogs(_logs, Guard));
    }

    internal SigningHost(
        TestRollup rollup, ConcurrentDictionary<(string, GrainId), SharedGrainStorage.Record>? records = null)
    {
        (_rollup, Records) = (rollup, records ?? new());
        _storage = new SharedGrainStorage(Records, _services.GetRequiredService<Serializer>());
        _logs = new GrainLogStore(_storage);
        DutyFailures failures =
            new(new AlarmRegistry(TimeProvider.System), null, static _ => false, NullLogger<DutyRunner>.Instance);
        _duties = new DutyRunner(TimeProvider.System, static _ => TimeSpan.Zero, failures, _spans);
    }

    internal ConcurrentDictionary<(string State, GrainId Grain), SharedGrainStorage.Record> Records { get; }

    internal ClusterGuard? Guard { get; }

    public ulong SignFrom => Guard?.SignFrom ?? 0;

    public Task<bool> MayActAsync() => Task.FromResult(true);

    public IFlashblockLog OpenLog(Address key, ulong slot) =>
        new SharedLog(_logs, _rollup.Settings.Context.Rollup, key, slot, _duties);

    public bool NeedsIntent(IValidatorSigner key) => false;

    public void Dispose()
    {
        _spans.Dispose();
        _services.Dispose();
    }

    internal async Task<SigningLedger> OpenAsync(bool isChainNew = true) => new(
        await ReadAsync<LedgerState>(GrainStates.Ledger),
        _rollup.Keys.Find(_rollup.Proposer),
        _rollup.Settings,
        signFrom: 0,
        () => isChainNew,
        this,
        NullLogger.Instance);

    internal async Task<IPersistentState<T>> ReadAsync<T>(string name)
    {
        StoredState<T> state = new(_storage, name);
        await state.ReadStateAsync();
        return state;
    }

    private sealed class StoredState<T>(IGrainStorage storage, string name) : IPersistentState<T>
    {
        private readonly GrainState<T> _state = new();

        public T State
        {
            get => _state.State!;
            set => _state.State = value;
        }

        public string? Etag => _state.ETag;

        public bool RecordExists => _state.RecordExists;

        public Task ClearStateAsync() => storage.ClearStateAsync(name, Validator, _state);

        public Task ReadStateAsync() => storage.ReadStateAsync(name, Validator, _state);

        public Task WriteStateAsync() => storage.WriteStateAsync(name, Validator, _state);
    }
}
