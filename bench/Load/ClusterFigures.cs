using System.Text.Json.Nodes;
using Cloud.Protocol.Time;
using Npgsql;

namespace Cloud.Load;

/// <summary>What a cluster writes to its database, how large that is, and how long quorums take, as the gateway sees them.</summary>
internal sealed class ClusterFigures(HttpClient http, string gateway, string database, ConsensusTiming timing)
{
    /// <summary>Long enough for the certificate of a slot's last chunk.</summary>
    private const int SlotsBehind = 2;

    private static readonly TimeSpan Report = TimeSpan.FromMinutes(1);

    private readonly List<double> _quorums = [];

    /// <summary>Reads until it is told to end, and tells the size every minute.</summary>
    internal async Task WatchAsync(CancellationToken cancellationToken)
    {
        Reading first = await ReadAsync(cancellationToken);
        Reading last = first;
        try
        {
            int told = 0;
            long seen = SlotAt(DateTimeOffset.UtcNow);
            while (true)
            {
                await Task.Delay(timing.Slot, cancellationToken);
                for (long slot = SlotAt(DateTimeOffset.UtcNow) - SlotsBehind; seen <= slot; seen++)
                {
                    await TakeAsync(seen, cancellationToken);
                }

                if (DateTimeOffset.UtcNow - last.At >= Report)
                {
                    try
                    {
                        last = await ReadAsync(cancellationToken);
                        Console.WriteLine($"{last.At:HH:mm:ss} database: {last.Size / 1024.0 / 1024:F1} MiB, {last.States} states of {last.StateBytes / 1024} KiB; "
                            + $"slowest quorum of {_quorums.Count - told} chunks {_quorums.Skip(told).DefaultIfEmpty().Max():F0} ms");
                        told = _quorums.Count;
                    }
                    catch (NpgsqlException)
                    {
                        // It is away, as the drill wants it.
                    }
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            last = await ReadAsync(CancellationToken.None);
        }

        double slots = (last.At - first.At) / timing.Slot;
        Percentiles quorum = Percentiles.Of(_quorums);
        Console.WriteLine(
            $"for each slot {(last.Writes - first.Writes) / slots:F0} rows written, {(last.Log - first.Log) / slots / 1024:F0} KiB of the database's log; "
            + $"quorum after {quorum.P50:F0} ms (p50), {quorum.P99:F0} ms (p99) of {_quorums.Count} chunks");
    }

    private long SlotAt(DateTimeOffset time) => (long)((time - timing.Genesis) / timing.Slot);

    private async Task TakeAsync(long slot, CancellationToken cancellationToken)
    {
        using HttpResponseMessage response = await http.GetAsync($"{gateway}/api/v1/slots/{slot}", cancellationToken);
        JsonNode? document = response.IsSuccessStatusCode ? await response.Content.ReadFromJsonAsync<JsonNode>(cancellationToken) : null;
        foreach (JsonNode? chunk in document?["items"]?.AsArray() ?? [])
        {
            if (chunk!["sealedAt"]?.GetValue<DateTimeOffset>() is { } sealedAt && chunk["certifiedAt"]?.GetValue<DateTimeOffset>() is { } certifiedAt)
            {
                _quorums.Add(Math.Max(0, (certifiedAt - sealedAt).TotalMilliseconds));
            }
        }
    }

    private async Task<Reading> ReadAsync(CancellationToken cancellationToken)
    {
        const string Query = """
            SELECT (SELECT sum(n_tup_ins + n_tup_upd + n_tup_del)::bigint FROM pg_stat_user_tables), pg_wal_lsn_diff(pg_current_wal_lsn(), '0/0')::bigint,
                pg_database_size(current_database()), (SELECT count(*) FROM OrleansStorage), (SELECT coalesce(sum(length(PayloadBinary)), 0) FROM OrleansStorage)
            """;
        await using NpgsqlConnection connection = new(database);
        await connection.OpenAsync(cancellationToken);
        await using NpgsqlCommand command = new(Query, connection);
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        return new Reading(DateTimeOffset.UtcNow, reader.GetInt64(0), reader.GetInt64(1), reader.GetInt64(2), reader.GetInt64(3), reader.GetInt64(4));
    }

    /// <param name="At">When.</param>
    /// <param name="Writes">Rows that were added, changed or removed until then.</param>
    /// <param name="Log">Bytes of the write-ahead log until then.</param>
    /// <param name="Size">Bytes of the database.</param>
    /// <param name="States">Stored states of grains.</param>
    /// <param name="StateBytes">What they hold. The rest of the database is its catalogue, and room that it uses again.</param>
    private sealed record Reading(DateTimeOffset At, long Writes, long Log, long Size, long States, long StateBytes);
}
