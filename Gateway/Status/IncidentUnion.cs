using System.Text.Json;
using Cloud.Gateway.Status.Documents;

namespace Cloud.Gateway.Status;

/// <summary>The incidents of several gateways, each once, although each gateway has its own ids and times.</summary>
internal sealed class IncidentUnion
{
    // The same thing can happen twice, so the key has the number of the occurrence at its gateway.
    private readonly Dictionary<(string What, int Occurrence), (DateTimeOffset At, object Document)> _found = [];

    /// <summary>Adds those of one gateway, or none of them.</summary>
    /// <param name="export">What <see cref="StatusFolder.Export(int)"/> has given.</param>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public void Add(byte[] export)
    {
        try
        {
            foreach ((var key, var incident) in Identify(StatusFolder.Decode(export)))
            {
                _found.TryAdd(key, incident);
            }
        }
        catch (JsonException malformed)
        {
            throw new InvalidDataException("The incidents are of another release.", malformed);
        }
    }

    /// <summary>Gives a closed folder those that it lacks, oldest first and under new ids.</summary>
    public void MergeInto(StatusFolder folder)
    {
        if (_found.Count == 0)
        {
            return;
        }

        using StatusArchive archive = new(folder.Path);
        IncidentStore store = new(archive);
        var own = Identify(archive.ReadIncidents());
        foreach ((_, (_, object document)) in
            _found.Where(one => !own.ContainsKey(one.Key)).OrderBy(static one => one.Value.At))
        {
            _ = document switch
            {
                ReorgDocument reorg => store.TryAdd(reorg, isReplayed: false) is not null,
                BrokenPromiseDocument broken => store.TryAdd(broken, isReplayed: false) is not null,
                _ => store.TryAdd((EvidenceDocument)document),
            };
        }
    }

    /// <param name="records">Of each kind, the newest first.</param>
    private static Dictionary<(string, int), (DateTimeOffset, object)> Identify(
        IEnumerable<(byte[] Key, byte[] Value)> records) =>
        records.Reverse().Where(static record => record.Key[0] is StatusArchive.Reorgs or StatusArchive.Broken
                or StatusArchive.Evidence)
            .Select(static record => Read(record.Key[0], record.Value))
            .GroupBy(static one => one.What)
            .SelectMany(static same => same.Index())
            .ToDictionary(static one => (one.Item.What, one.Index), static one => (one.Item.At, one.Item.Document));

    private static (string What, DateTimeOffset At, object Document) Read(byte table, byte[] value)
    {
        switch (table)
        {
            case StatusArchive.Reorgs:
                ReorgDocument reorg = StatusJson.Read<ReorgDocument>(value);
                return ($"reorg {reorg.Kind} {reorg.Lost} {reorg.Slot}", reorg.At, reorg);
            case StatusArchive.Broken:
                // Two gateways can have shown different statuses, so the lost one is no part of the identity.
                BrokenPromiseDocument broken = StatusJson.Read<BrokenPromiseDocument>(value);
                return ($"broken {broken.Transaction} {broken.Reason.Code} {broken.Reason.Slot}", broken.At, broken);
            default:
                EvidenceDocument evidence = StatusJson.Read<EvidenceDocument>(value);
                return ($"evidence {evidence.Id}", evidence.At ?? default, evidence);
        }
    }
}
