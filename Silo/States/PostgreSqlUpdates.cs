using System.Globalization;
using Cloud.Silo.Clustering;
using Npgsql;
using Orleans.Storage;

namespace Cloud.Silo.States;

/// <summary>Grain storage in which the waiting updates of one kind of state are one statement of PostgreSQL.</summary>
/// <remarks>
/// A silo's validators attest at the same moment. Each row keeps its own condition. A state that the statement does
/// not change goes to Orleans' provider, which creates it or reports the conflict.
/// </remarks>
/// <param name="inner">The storage of all other states.</param>
/// <param name="state">The name of the state.</param>
/// <param name="serializer">The provider's serializer.</param>
/// <param name="hosts">The database.</param>
/// <param name="service">The cluster's service id.</param>
internal sealed class PostgreSqlUpdates(
    IGrainStorage inner,
    string state,
    IGrainStorageSerializer serializer,
    PostgreSqlHosts hosts,
    string service)
    : IGrainStorage
{
    // PostgreSQL keeps a value above 2 KiB outside its row, and does not log it again while it stays the same. So a
    // payload that begins with all but the last 256 bytes of the stored one is written as a tail. OFFSET 0 keeps the
    // planner from repeating the comparison.
    private const string Update = """
        UPDATE OrleansStorage s
        SET ModifiedOn = now() AT TIME ZONE 'utc', Version = s.Version + 1, (PayloadBinary, Kept, Tail) = (
            SELECT CASE WHEN Same IS NULL THEN w.Payload ELSE s.PayloadBinary END, Same, substr(w.Payload, Same + 1)
            FROM (
                SELECT CASE WHEN Size <= 2048 THEN NULL
                    WHEN substr(s.PayloadBinary, 1, Size - 256) = substr(w.Payload, 1, Size - 256) THEN Size - 256 END
                FROM (SELECT length(s.PayloadBinary)) AS stored (Size) OFFSET 0) AS compared (Same))
        FROM unnest($3::text[], $4::integer[], $5::bytea[]) WITH ORDINALITY AS w (Key, Version, Payload, Place)
        WHERE s.ServiceId = $1 AND s.GrainTypeString = $2 AND s.GrainIdN0 = 0 AND s.GrainIdN1 = 0
            AND COALESCE(s.GrainIdExtensionString, '') = w.Key AND s.Version = w.Version
        RETURNING w.Place
        """;

    private GroupWrites<Write>? _writes;

    private GroupWrites<Write> Writes =>
        _writes ?? LazyInitializer.EnsureInitialized(ref _writes, () => new GroupWrites<Write>(UpdateAsync));

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        inner.ReadStateAsync(stateName, grainId, grainState);

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        if (stateName == state
            && int.TryParse(grainState.ETag, CultureInfo.InvariantCulture, out int version)
            && await Writes.WriteAsync(new(grainId.Key.ToString()!, version, serializer.Serialize(grainState.State)))
                is { } next)
        {
            (grainState.ETag, grainState.RecordExists) = (next, true);
            return;
        }

        await inner.WriteStateAsync(stateName, grainId, grainState);
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        inner.ClearStateAsync(stateName, grainId, grainState);

    /// <remarks>Of two writes for one row the server takes one.</remarks>
    private async Task<string?[]> UpdateAsync(Write[] writes)
    {
        // In one order, so that two silos with activations of the same validators do not deadlock.
        int[] order = [.. Enumerable.Range(0, writes.Length).OrderBy(i => writes[i].Key, StringComparer.Ordinal)];
        Write[] batch = Array.ConvertAll(order, i => writes[i]);
        await using NpgsqlConnection connection = await hosts.OpenAsync().ConfigureAwait(false);
        await using NpgsqlCommand command = new(Update, connection);
        command.Parameters.AddWithValue(service);
        command.Parameters.AddWithValue(state);
        command.Parameters.AddWithValue(Array.ConvertAll(batch, static write => write.Key));
        command.Parameters.AddWithValue(Array.ConvertAll(batch, static write => write.Version));
        command.Parameters.AddWithValue(Array.ConvertAll(batch, static write => write.Payload.ToArray()));
        await using NpgsqlDataReader rows = await command.ExecuteReaderAsync().ConfigureAwait(false);
        string?[] versions = new string?[writes.Length];
        while (await rows.ReadAsync().ConfigureAwait(false))
        {
            int written = order[rows.GetInt64(0) - 1];
            versions[written] = (writes[written].Version + 1).ToString(CultureInfo.InvariantCulture);
        }

        // The rows come before the commit, whose failure only reading to the end reports.
        await rows.NextResultAsync().ConfigureAwait(false);
        await rows.CloseAsync().ConfigureAwait(false);
        return versions;
    }

    private sealed record Write(string Key, int Version, BinaryData Payload);
}
