using Cloud.Ethereum.Primitives;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Protocol.Signing;
using Cloud.Protocol.Voting;
using Cloud.Replica.Ingress;
using Cloud.Replica.Journaling;
using Cloud.Replica.Node;
using Cloud.Replica.Recovery;
using Cloud.Silo.Repair;
using Cloud.Simulation.Runtime;
using Cloud.Simulation.Storage;

namespace Cloud.Simulation.Pipeline;

/// <summary>Restores the keys' slashing-protection data as <c>cloud restore</c> does, and rebuilds replicas.</summary>
internal sealed class Restores(SimulatedPipeline pipeline)
{
    // The first backup is from before the first signature.
    private readonly List<Dictionary<Address, byte[]?>> _backups = [[]];
    private readonly List<(int Silo, Bytes Raw)> _accepted = [];
    private readonly Dictionary<Address, ulong> _sitsOutBefore = [];
    private readonly Dictionary<int, ulong> _repairedBefore = [];
    private readonly Dictionary<int, List<NodeRecord>> _setAside = [];
    private int _writes;

    /// <summary>What the last restore of all keys has left in the data folders; 0 before it.</summary>
    internal ulong SignFrom { get; private set; }

    /// <summary>The slot before which a restored key waits until L1 has settled the windows; 0 for none.</summary>
    internal ulong UnknownBefore { get; private set; }

    internal int Backups => _backups.Count;

    internal int Rebuilds { get; private set; }

    private bool SignsOn => pipeline.Setup.Defect == PlantedDefect.RestoreSignsOn;

    private ulong FirstUnsigned => SignsOn ? 0 : pipeline.Timetable.FirstUnsignedSlotAt(pipeline.Now);

    internal void Backup() => _backups.Add(pipeline.Keys.Validators.ToDictionary(static key => key, FindRecord));

    /// <summary>Restores one key while the others go on.</summary>
    /// <remarks>A process sits out with all of its keys, so this key gets the same watermarks in its record.</remarks>
    internal void RestoreKey(Address key, int backup)
    {
        LedgerState state = _backups[backup].GetValueOrDefault(key) is { } data
            ? OrleansServices.Serializer.Deserialize<LedgerState>(data)!
            : new LedgerState();
        UnknownBefore = pipeline.Timetable.FirstUnsignedSlotAt(pipeline.Now);
        state.Terms = null;
        state.Set(UnknownPast.SitOut(state.ToWatermarks(), FirstUnsigned, pipeline.Setup.InclusionWindow));
        state.Votes = state.Votes is { } votes ? votes with { UnknownBefore = FirstUnsigned } : null;
        _sitsOutBefore[key] = state.ToWatermarks().Chunks;
        pipeline.Context.Kill(pipeline.Grains.Validator(key));
        Put(key, OrleansServices.Serializer.SerializeToArray(state));
    }

    /// <summary>Puts a key's old record back and tells nobody, as a start from a snapshot of the disk does.</summary>
    internal void CopyBack(Address key, int backup)
    {
        pipeline.Invariants.Judge.OldCopies.Add(key);
        Put(key, _backups[backup][key]);
    }

    /// <summary>Whether a key that was restored alone signs nothing for a slot.</summary>
    internal bool SitsOut(Address key, ulong slot) => slot < _sitsOutBefore.GetValueOrDefault(key);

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
        _accepted.Clear();
        _repairedBefore.Clear();
        _setAside.Clear();
        _backups.RemoveRange(1, _backups.Count - 1);
    });

    /// <summary>A database that is still empty after a restore counts as restored at each start.</summary>
    internal void OnStart()
    {
        if (SignFrom > 0 && pipeline.Keys.Validators.Any(IsEmpty))
        {
            UnknownBefore = pipeline.Timetable.FirstUnsignedSlotAt(pipeline.Now);
        }

        bool IsEmpty(Address key) => FindRecord(key) is not { } data
            || OrleansServices.Serializer.Deserialize<LedgerState>(data)!.Votes?.ToState().IsEmpty != false;
    }

    /// <summary>What a silo's log of repairs gives its voting rules.</summary>
    internal ulong RepairedBefore(int silo) => _repairedBefore.GetValueOrDefault(silo);

    internal void OnAccepted(int silo, Bytes raw) => _accepted.Add((silo, raw));

    /// <summary>Stands for <c>NodeSync</c>: each start takes up the old journal, until one has finished.</summary>
    internal async Task SalvageAsync(int silo, ReplicaNode replica)
    {
        if (_setAside.TryGetValue(silo, out List<NodeRecord>? records))
        {
            await replica.RestoreAsync(pipeline.L1.Blocks[^1].Id.Number, records, CancellationToken.None);
            _setAside.Remove(silo);
        }
    }

    /// <summary>Stands for <c>NodeRepair</c>, which needs files: a replica that L1 contradicts starts anew.</summary>
    internal async Task RebuildOnContradictionAsync(int silo, ReplicaNode replica)
    {
        await replica.Contradicted;
        _ = pipeline.Context.Start("repair", () => RebuildAsync(silo, replica));
    }

    private async Task RebuildAsync(int silo, ReplicaNode former)
    {
        if (pipeline.Replica(silo) != former)
        {
            return;
        }

        if (++Rebuilds > RepairLog.MaxPerHour * pipeline.Setup.Silos)
        {
            pipeline.Invariants.Break($"5: silo {silo} is rebuilt so often that the product would stop it");
            return;
        }

        pipeline.Kill(silo);
        _setAside[silo] =
            [.. _setAside.GetValueOrDefault(silo, []), .. Salvage.Decode(pipeline.JournalOf(silo).Read())];
        pipeline.LoseReplica(silo);
        _repairedBefore[silo] = pipeline.Timetable.FirstUnsignedSlotAt(pipeline.Now);
        await pipeline.Ask(StartAsync(silo));

        // The product takes these from the old journal too.
        await pipeline.Delay(pipeline.Setup.L1Slot);
        foreach ((_, Bytes raw) in _accepted.FindAll(accepted => accepted.Silo == silo))
        {
            while (!await IsAnsweredAsync(silo, raw))
            {
                await pipeline.Delay(pipeline.Setup.L1Slot);
            }
        }
    }

    private async Task<bool> IsAnsweredAsync(int silo, Bytes raw)
    {
        if (!pipeline.Context.Silos[silo].IsAlive)
        {
            return false;
        }

        // A silo that dies never answers.
        Task<SubmitOutcome> answer = pipeline.Replica(silo).SubmitAsync(raw.Memory);
        return await pipeline.ComesToHold(() => answer.IsCompletedSuccessfully, TimeSpan.FromSeconds(1))
            && await answer is not SubmitOutcome.WaitsForL1;
    }

    private async Task RestartAsync(Action restore)
    {
        for (int silo = 0; silo < pipeline.Setup.Silos; silo++)
        {
            pipeline.Kill(silo);
        }

        restore();
        foreach (Address key in pipeline.Keys.Validators.Where(key => SignsOn && FindRecord(key) is null))
        {
            // A key distrusts an empty database by itself, so the defect gives it one that looks used.
            LedgerState used = new() { Votes = StoredVotes.Of(VotingState.New.AsUsed()) };
            Put(key, OrleansServices.Serializer.SerializeToArray(used));
        }

        (SignFrom, UnknownBefore) = (FirstUnsigned, pipeline.Timetable.FirstUnsignedSlotAt(pipeline.Now));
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

    private byte[]? FindRecord(Address key) =>
        RecordsOf(key).Find(GrainStates.Storage, GrainStates.Ledger, IdOf(key))?.Data;

    private GrainId IdOf(Address key) => pipeline.Grains.Validator(key).GetGrainId();

    private void Put(Address key, byte[]? data) => RecordsOf(key).Put(
        GrainStates.Storage, GrainStates.Ledger, IdOf(key), new GrainRecord(data, $"restored {++_writes}"));
}
