using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Cloud.Protocol.Primitives;
using Orleans.Storage;

namespace Cloud.Silo.States;

/// <summary>Grain storage that moves slashing-protection records from their blobs into one table.</summary>
/// <remarks>
/// Blobs have no transactions, so each attestation of a silo's validators would be a request of its own. A move closes
/// the blob and then adds the row. Both writes have a condition, so the versions of a record form one line. A release
/// that knows no table finds watermarks in the closed blob below which it signs nothing.
/// </remarks>
/// <param name="blobs">The storage of all other states.</param>
/// <param name="table">The table.</param>
/// <param name="serializer">Serializes a row's record.</param>
/// <param name="onLoss">Stores that signatures may be lost, so that the keys sit out.</param>
internal sealed class AzureLedgers(
    IGrainStorage blobs,
    AzureLedgerTable table,
    IGrainStorageSerializer serializer,
    Func<string, Task> onLoss)
    : IGrainStorage
{
    // A closed blob has the record's own watermarks behind as many that are the highest slot.
    private const int Watermarks = 8;

    // Tells the version of a row from that of a blob.
    private const string InRow = "row:";

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        grainState is IGrainState<LedgerState> ledger && KeyOf(grainId) is { } key
            ? ReadAsync(stateName, grainId, key, ledger)
            : blobs.ReadStateAsync(stateName, grainId, grainState);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        (grainState as IGrainState<LedgerState>, KeyOf(grainId)) switch
        {
            ({ ETag: { } version } ledger, { } key) when version.StartsWith(InRow, StringComparison.Ordinal) =>
                ReplaceAsync(key, version[InRow.Length..], ledger),

            // Flashblocks of before the logs may not fit a row. They leave the record within a few slots.
            ({ State.Flashblocks: [] } ledger, { } key) => MoveAsync(stateName, grainId, key, ledger),
            _ => blobs.WriteStateAsync(stateName, grainId, grainState),
        };

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        grainState is IGrainState<LedgerState>
            ? throw new NotSupportedException("A slashing-protection record is never removed.")
            : blobs.ClearStateAsync(stateName, grainId, grainState);

    private static Key? KeyOf(GrainId grain) =>
        GrainKeys.TryReadValidator(grain.Key.ToString(), out Address rollup, out Address validator)
            ? new Key(rollup, validator)
            : null;

    private async Task ReadAsync(string stateName, GrainId grainId, Key key, IGrainState<LedgerState> ledger)
    {
        if (await table.ReadAsync(key.Rollup, key.Validator) is { } row)
        {
            ledger.State = serializer.Deserialize<LedgerState>(new BinaryData(row.Payload));
            (ledger.ETag, ledger.RecordExists) = (InRow + row.Version, true);
            return;
        }

        await blobs.ReadStateAsync(stateName, grainId, ledger);
        if (ledger.State is { Watermarks: { Length: > Watermarks } all } closed && all[0] == ulong.MaxValue)
        {
            // A move that was interrupted looks the same as a table that was lost, with all that was signed since.
            await onLoss($"the table has no record of {key.Validator}");
            await WriteRowAsync(key, null, closed with { Watermarks = all[Watermarks..] });
            await ReadAsync(stateName, grainId, key, ledger);
        }
    }

    private async Task MoveAsync(string stateName, GrainId grainId, Key key, IGrainState<LedgerState> ledger)
    {
        ulong[] all = [.. Enumerable.Repeat(ulong.MaxValue, Watermarks), .. ledger.State!.Watermarks];
        await blobs.WriteStateAsync(
            stateName, grainId, new GrainState<LedgerState>(ledger.State with { Watermarks = all }, ledger.ETag));
        await ReplaceAsync(key, null, ledger);
    }

    private async Task ReplaceAsync(Key key, string? version, IGrainState<LedgerState> ledger)
    {
        string next = await WriteRowAsync(key, version, ledger.State!)
            ?? throw new InconsistentStateException($"Another activation has written the record of {key.Validator}.");
        (ledger.ETag, ledger.RecordExists) = (InRow + next, true);
    }

    private Task<string?> WriteRowAsync(Key key, string? version, LedgerState record) =>
        table.WriteAsync(new(key.Rollup, key.Validator, version, serializer.Serialize(record).ToArray()));

    private sealed record Key(Address Rollup, Address Validator);
}
