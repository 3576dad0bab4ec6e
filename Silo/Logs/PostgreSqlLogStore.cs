using System.Globalization;
using Cloud.Consensus.Cluster;
using Cloud.Silo.Clustering;
using Npgsql;

namespace Cloud.Silo.Logs;

/// <summary>Logs in PostgreSQL. Each call is one statement, and so one round trip and one transaction.</summary>
/// <remarks>Every write raises the version in the log's row, whose lock orders it with all others.</remarks>
internal sealed class PostgreSqlLogStore(PostgreSqlHosts hosts, string service) : ILogStore
{
    private const string Read = """
        SELECT l.Term, l.Version, e.Entry FROM PreconfLog l LEFT JOIN PreconfLogEntry e ON e.Log = l.Id
        WHERE l.Name = $1 ORDER BY e.Version
        """;

    // The version is that of the statement's snapshot too, so the deletion sees every entry.
    private const string Begin = """
        WITH begun AS (
            INSERT INTO PreconfLog AS l (Name, Version, Term) VALUES ($1, $2 + 1, $3)
            ON CONFLICT (Name) DO UPDATE SET Version = l.Version + 1, Term = $3 WHERE l.Version = $2
            RETURNING Id, Version),
        emptied AS (DELETE FROM PreconfLogEntry WHERE Log = (SELECT Id FROM begun))
        SELECT Version FROM begun
        """;

    private const string Append = """
        WITH raised AS (
            UPDATE PreconfLog SET Version = Version + 1 WHERE Name = $1 AND Version = $2 RETURNING Id, Version)
        INSERT INTO PreconfLogEntry (Log, Version, Entry) SELECT Id, Version, $3 FROM raised RETURNING Version
        """;

    public async Task<StoredLog> ReadAsync(string name)
    {
        await using NpgsqlConnection connection = await hosts.OpenAsync().ConfigureAwait(false);
        await using NpgsqlCommand command = new(Read, connection);
        command.Parameters.AddWithValue(NameOf(name));
        await using NpgsqlDataReader rows = await command.ExecuteReaderAsync().ConfigureAwait(false);
        (long term, long version) = (0, 0);
        List<byte[]> entries = [];
        while (await rows.ReadAsync().ConfigureAwait(false))
        {
            (term, version) = (rows.GetInt64(0), rows.GetInt64(1));
            if (rows.GetValue(2) is byte[] entry)
            {
                entries.Add(entry);
            }
        }

        return new StoredLog((ulong)term, version.ToString(CultureInfo.InvariantCulture), entries);
    }

    public Task<string?> BeginAsync(string name, string version, ulong term) =>
        WriteAsync(Begin, name, version, checked((long)term));

    public Task<string?> AppendAsync(string name, string version, byte[] entry) =>
        WriteAsync(Append, name, version, entry);

    private string NameOf(string name) => $"{service}/{name}";

    private async Task<string?> WriteAsync(string statement, string name, string version, object value)
    {
        await using NpgsqlConnection connection = await hosts.OpenAsync().ConfigureAwait(false);
        await using NpgsqlCommand command = new(statement, connection);
        command.Parameters.AddWithValue(NameOf(name));
        command.Parameters.AddWithValue(long.Parse(version, CultureInfo.InvariantCulture));
        command.Parameters.AddWithValue(value);
        await using NpgsqlDataReader rows = await command.ExecuteReaderAsync().ConfigureAwait(false);
        long? next = await rows.ReadAsync().ConfigureAwait(false) ? rows.GetInt64(0) : null;

        // The row comes before the commit, whose failure only reading to the end reports.
        await rows.NextResultAsync().ConfigureAwait(false);
        await rows.CloseAsync().ConfigureAwait(false);
        return next?.ToString(CultureInfo.InvariantCulture);
    }
}
