using System.Globalization;
using Cloud.Grains.State;
using Cloud.Silo.Clustering;
using Npgsql;
using Orleans.Storage;

namespace Cloud.Silo.States;

/// <summary>Grain storage in which the ledgers that wait together are one statement of PostgreSQL.</summary>
/// <remarks>
/// A silo's validators attest at the same moment. Each row keeps its own condition. A ledger that the statement does
/// not change goes to Orleans' provider, which creates it or reports the conflict.
/// </remarks>
internal sealed class PostgreSqlLedgers(
    IGrainStorage inner, IGrainStorageSerializer serializer, PostgreSqlHosts hosts, string service)
    : IGrainStorage
{
    private const string Update = """
        UPDATE OrleansStorage s
        SET PayloadBinary = w.Payload, ModifiedOn = now() AT TIME ZONE 'utc', Version = s.Version + 1
        FROM unnest($3::text[], $4::integer[], $5::bytea[]) WITH ORDINALITY AS w (Key, Version, Payload, Place)
        WHERE s.ServiceId = $1 AND s.GrainTypeString = $2 AND s.GrainIdN0 = 0 AND s.GrainIdN1 = 0
            AND COALESCE(s.GrainIdExtensionString, '') = w.Key AND s.Version = w.Version
        RETURNING w.Place
        """;

    private readonly Lock _gate = new();
    private List<Write> _waiting = [];
    private bool _isWriting;

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        inner.ReadStateAsync(stateName, grainId, grainState);

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        if (stateName == GrainStates.Ledger
            && int.TryParse(grainState.ETag, CultureInfo.InvariantCulture, out int version)
            && await Enqueue(new Write(grainId.Key.ToString()!, version, serializer.Serialize(grainState.State))))
        {
            (grainState.ETag, grainState.RecordExists) = ((version + 1).ToString(CultureInfo.InvariantCulture), true);
            return;
        }

        await inner.WriteStateAsync(stateName, grainId, grainState);
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        inner.ClearStateAsync(stateName, grainId, grainState);

    private Task<bool> Enqueue(Write write)
    {
        lock (_gate)
        {
            _waiting.Add(write);
            if (!_isWriting)
            {
                // Behind the turns that are queued, in which the other validators decide.
                _isWriting = true;
                ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.WriteAllAsync(), this, preferLocal: false);
            }
        }

        return write.Done.Task;
    }

    private async Task WriteAllAsync()
    {
        while (Take() is { } batch)
        {
            try
            {
                HashSet<long> written = await UpdateAsync(batch).ConfigureAwait(false);
                for (int i = 0; i < batch.Length; i++)
                {
                    batch[i].Done.SetResult(written.Contains(i + 1));
                }
            }
            catch (Exception exception)
            {
                Array.ForEach(batch, write => write.Done.SetException(exception));
            }
        }
    }

    private Write[]? Take()
    {
        lock (_gate)
        {
            (List<Write> batch, _waiting) = (_waiting, []);
            _isWriting = batch.Count > 0;

            // In one order, so that two silos with activations of the same validators do not deadlock.
            return _isWriting ? [.. batch.OrderBy(static write => write.Key, StringComparer.Ordinal)] : null;
        }
    }

    /// <returns>The places of those that were written, from 1. Of two for one row the server takes one.</returns>
    private async Task<HashSet<long>> UpdateAsync(Write[] batch)
    {
        await using NpgsqlConnection connection = await hosts.OpenAsync().ConfigureAwait(false);
        await using NpgsqlCommand command = new(Update, connection);
        command.Parameters.AddWithValue(service);
        command.Parameters.AddWithValue(GrainStates.Ledger);
        command.Parameters.AddWithValue(Array.ConvertAll(batch, static write => write.Key));
        command.Parameters.AddWithValue(Array.ConvertAll(batch, static write => write.Version));
        command.Parameters.AddWithValue(Array.ConvertAll(batch, static write => write.Payload.ToArray()));
        await using NpgsqlDataReader rows = await command.ExecuteReaderAsync().ConfigureAwait(false);
        HashSet<long> written = [];
        while (await rows.ReadAsync().ConfigureAwait(false))
        {
            written.Add(rows.GetInt64(0));
        }

        // The rows come before the commit, whose failure only reading to the end reports.
        await rows.NextResultAsync().ConfigureAwait(false);
        await rows.CloseAsync().ConfigureAwait(false);
        return written;
    }

    private sealed record Write(string Key, int Version, BinaryData Payload)
    {
        public TaskCompletionSource<bool> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
