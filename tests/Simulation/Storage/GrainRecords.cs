namespace Cloud.Simulation.Storage;

/// <summary>What the grain storages of a simulation hold: it outlives activations and silos.</summary>
internal sealed class GrainRecords
{
    private readonly Dictionary<(string Storage, string State, GrainId Grain), GrainRecord> _records = [];

    public GrainRecord? Find(string storage, string state, GrainId grain) => _records.GetValueOrDefault((storage, state, grain));

    /// <summary>Replaces a record whatever its ETag is, as an operator can.</summary>
    public void Put(string storage, string state, GrainId grain, GrainRecord record) =>
        _records[(storage, state, grain)] = record;

    public void Clear() => _records.Clear();

    /// <summary>Replaces a record whose ETag is the expected one. One that never was accepts any, one that was cleared only none.</summary>
    /// <returns>Null on success; else the record that is there.</returns>
    public GrainRecord? TryReplace(string storage, string state, GrainId grain, string? expected, GrainRecord next)
    {
        if (_records.TryGetValue((storage, state, grain), out GrainRecord? current) && current.ETag != expected)
        {
            return current;
        }

        _records[(storage, state, grain)] = next;
        return null;
    }
}
