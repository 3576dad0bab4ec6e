using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Signing;
using Cloud.Simulation.Runtime;
using Cloud.Simulation.Storage;

namespace Cloud.Simulation.Pipeline;

/// <summary>Backs up the keys' slashing-protection data, and restores it as <c>cloud restore</c> does.</summary>
internal sealed class Restores(SimulatedPipeline pipeline)
{
    // The first backup is from before the first signature.
    private readonly List<Dictionary<Address, byte[]?>> _backups = [[]];
    private int _writes;

    /// <summary>What the last restore of all keys has left in the data folders; 0 before it.</summary>
    internal ulong SignFrom { get; private set; }

    internal int Backups => _backups.Count;

    private ulong FirstUnsigned => pipeline.Setup.Defect == PlantedDefect.RestoreSignsOn
        ? 0
        : pipeline.Timetable.FirstUnsignedSlotAt(pipeline.Now);

    internal void Backup() => _backups.Add(pipeline.Keys.Validators.ToDictionary(
        static key => key,
        key => RecordsOf(key).Find(GrainStates.Storage, GrainStates.Ledger, IdOf(key))?.Data));

    /// <summary>Restores one key while the others go on.</summary>
    /// <remarks>A process sits out with all of its keys, so this key gets the same watermarks in its record.</remarks>
    internal void RestoreKey(Address key, int backup)
    {
        LedgerState state = _backups[backup].GetValueOrDefault(key) is { } data
            ? OrleansServices.Serializer.Deserialize<LedgerState>(data)!
            : new LedgerState();
        state.Terms = null;
        state.Set(UnknownPast.SitOut(state.ToWatermarks(), FirstUnsigned, pipeline.Setup.InclusionWindow));
        pipeline.Context.Kill(pipeline.Grains.Validator(key));
        Put(key, OrleansServices.Serializer.SerializeToArray(state));
    }

    /// <summary>Restores all keys. Journals, tallies and queued publications stay.</summary>
    /// <param name="backup">Which backup, from 0.</param>
    internal Task RestoreAllAsync(int backup) => RestartAsync(() =>
    {
        foreach (Address key in pipeline.Keys.Validators)
        {
            Put(key, _backups[backup].GetValueOrDefault(key));
        }
    });

    /// <summary>Starts on new machines from <c>cloud backup</c>, which has the keys and no signatures.</summary>
    internal Task MoveAsync() => RestartAsync(() =>
    {
        pipeline.LoseMachines();
        _backups.RemoveRange(1, _backups.Count - 1);
    });

    private async Task RestartAsync(Action restore)
    {
        for (int silo = 0; silo < pipeline.Setup.Silos; silo++)
        {
            pipeline.Kill(silo);
        }

        restore();
        SignFrom = FirstUnsigned;
        for (int silo = 0; silo < pipeline.Setup.Silos; silo++)
        {
            // A fault can kill a silo while it starts, and that start never ends.
            await pipeline.Ask(StartAsync(silo));
        }
    }

    private async Task<bool> StartAsync(int silo)
    {
        await pipeline.Restart(silo);
        return true;
    }

    private GrainRecords RecordsOf(Address key) => pipeline.Context.Clusters[pipeline.HomeOf(key)].Records;

    private GrainId IdOf(Address key) => pipeline.Grains.Validator(key).GetGrainId();

    private void Put(Address key, byte[]? data) => RecordsOf(key).Put(
        GrainStates.Storage, GrainStates.Ledger, IdOf(key), new GrainRecord(data, $"restored {++_writes}"));
}
