using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Orleans.Storage;

namespace Cloud.Silo.States;

/// <summary>Grain storage that keeps slashing-protection records in one table, and all other states in blobs.</summary>
/// <remarks>Blobs have no transactions, so each attestation of a silo's validators would be a request.</remarks>
/// <param name="blobs">The storage of all other states.</param>
/// <param name="table">The table.</param>
/// <param name="serializer">Serializes a row's record.</param>
internal sealed class AzureLedgers(IGrainStorage blobs, AzureLedgerTable table, IGrainStorageSerializer serializer)
    : IGrainStorage
{
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        if (grainState is not IGrainState<LedgerState> ledger || KeyOf(grainId) is not var (rollup, validator))
        {
            await blobs.ReadStateAsync(stateName, grainId, grainState);
            return;
        }

        AzureLedgerTable.Row? row = await table.ReadAsync(rollup, validator);
        ledger.State = row is null ? new() : serializer.Deserialize<LedgerState>(new BinaryData(row.Payload));
        (ledger.ETag, ledger.RecordExists) = (row?.Version, row is not null);
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        if (grainState is not IGrainState<LedgerState> ledger || KeyOf(grainId) is not var (rollup, validator))
        {
            await blobs.WriteStateAsync(stateName, grainId, grainState);
            return;
        }

        byte[] record = serializer.Serialize(ledger.State).ToArray();
        ledger.ETag = await table.WriteAsync(new(rollup, validator, ledger.ETag, record))
            ?? throw new InconsistentStateException($"Another activation has written the record of {validator}.");
        ledger.RecordExists = true;
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        grainState is IGrainState<LedgerState>
            ? throw new NotSupportedException("A slashing-protection record is never removed.")
            : blobs.ClearStateAsync(stateName, grainId, grainState);

    private static (Address Rollup, Address Validator)? KeyOf(GrainId grain) =>
        GrainKeys.TryReadValidator(grain.Key.ToString(), out Address rollup, out Address validator)
            ? (rollup, validator)
            : null;
}
