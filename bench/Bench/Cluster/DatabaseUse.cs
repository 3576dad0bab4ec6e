using System.Diagnostics;
using Npgsql;

namespace Cloud.Bench.Cluster;

/// <summary>What a PostgreSQL server has used so far.</summary>
/// <param name="LogBytes">Bytes of its write-ahead log.</param>
/// <param name="Processors">CPU time of each of its processes; empty for a server on another machine.</param>
internal sealed record DatabaseUse(long LogBytes, Dictionary<int, TimeSpan> Processors)
{
    internal static DatabaseUse None { get; } = new(0, []);

    internal static async Task<DatabaseUse> ReadAsync(string database, CancellationToken cancellationToken)
    {
        await using NpgsqlConnection connection = new(database);
        await connection.OpenAsync(cancellationToken);
        await using NpgsqlCommand command = new(
            "SELECT pg_wal_lsn_diff(pg_current_wal_lsn(), '0/0')::bigint, array_agg(pid) FROM pg_stat_activity",
            connection);
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        int[] ids = reader.GetFieldValue<int[]>(1);
        Dictionary<int, TimeSpan> processors = [];
        foreach (Process process in Process.GetProcessesByName("postgres"))
        {
            using (process)
            {
                if (ids.Contains(process.Id) && !process.HasExited)
                {
                    processors[process.Id] = process.TotalProcessorTime;
                }
            }
        }

        return new DatabaseUse(reader.GetInt64(0), processors);
    }

    internal double ProcessorMsSince(DatabaseUse before) =>
        Processors.Sum(one => (one.Value - before.Processors.GetValueOrDefault(one.Key)).TotalMilliseconds);
}
