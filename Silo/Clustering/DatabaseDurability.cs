using Npgsql;

namespace Cloud.Silo.Clustering;

/// <summary>The settings that decide whether PostgreSQL keeps a write that it has acknowledged.</summary>
/// <param name="Fsync">The setting fsync.</param>
/// <param name="Commit">The setting synchronous_commit, as this process's sessions have it.</param>
/// <param name="Standbys">The setting synchronous_standby_names.</param>
/// <param name="Unlogged">One of the cluster's tables that a crash empties; null for none.</param>
internal sealed record DatabaseDurability(string Fsync, string Commit, string Standbys, string? Unlogged)
{
    private const string Query = """
        SELECT current_setting('fsync'), current_setting('synchronous_commit'),
            current_setting('synchronous_standby_names'),
            (SELECT min(relname::text) FROM pg_class WHERE relpersistence = 'u' AND oid IN (
                to_regclass('OrleansStorage'), to_regclass('PreconfLog'), to_regclass('PreconfLogEntry')))
        """;

    internal static async Task<DatabaseDurability> ReadAsync(NpgsqlDataSource host, CancellationToken cancellationToken)
    {
        await using NpgsqlCommand command = host.CreateCommand(Query);
        await using NpgsqlDataReader row = await command.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
        await row.ReadAsync(cancellationToken).ConfigureAwait(false);
        return new DatabaseDurability(row.GetString(0), row.GetString(1), row.GetString(2), row.GetValue(3) as string);
    }

    /// <summary>Why a crash or a failover can lose an acknowledged write; null if neither can.</summary>
    /// <param name="hosts">How many hosts the connection string names.</param>
    internal string? FindRisk(int hosts) =>
        Fsync == "off" ? "fsync is off"
        : Commit == "off" ? "synchronous_commit is off"
        : Unlogged is not null ? $"the table {Unlogged} is unlogged"
        : hosts == 1 ? null
        : string.IsNullOrWhiteSpace(Standbys) ? "it has several hosts, and synchronous_standby_names is empty"
        : Commit == "local" ? "it has several hosts, and synchronous_commit is local"
        : null;
}
