using System.Data.Common;
using Npgsql;

namespace Cloud.Silo.Clustering;

/// <summary>The store that the processes of a cluster share.</summary>
public static class ClusterStore
{
    /// <summary>What an operator can do about a store that does not answer.</summary>
    public const string Remedy =
        "Check that it runs, that Silo:StorageConnection is right, and that it has its tables: cloud cluster init makes them.";

    private const int Seconds = 5;

    /// <summary>Asks the database of a cluster for its tables. Stores of other kinds are not asked.</summary>
    /// <param name="options">Which one.</param>
    /// <param name="cancellationToken">Ends the wait, which is at most ten seconds.</param>
    /// <returns>Why it cannot be used; null where it can.</returns>
    public static async Task<string?> FindFaultAsync(SiloOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.GrainStorage == GrainStorageKind.PostgreSql)
        {
            try
            {
                NpgsqlConnectionStringBuilder address = new(options.StorageConnection) { Timeout = Seconds, CommandTimeout = Seconds };
                await using NpgsqlConnection connection = new(address.ConnectionString);
                await connection.OpenAsync(cancellationToken).ConfigureAwait(false);
                await using NpgsqlCommand command = new("SELECT (SELECT count(*) FROM OrleansQuery), (SELECT count(*) FROM OrleansMembershipVersionTable), (SELECT 1 FROM OrleansStorage LIMIT 1), (SELECT 1 FROM PreconfLog LIMIT 1)", connection);
                await command.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is DbException or ArgumentException or TimeoutException)
            {
                return exception.Message.ReplaceLineEndings(" ");
            }
        }

        return null;
    }

    /// <summary>Reads who lives in a PostgreSQL database, of all clusters. Stores of other kinds are not asked.</summary>
    /// <param name="options">Which one; it has its tables.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Their clusters and names.</returns>
    internal static async Task<IReadOnlyList<(string Cluster, string Silo)>> FindMembersAsync(SiloOptions options, CancellationToken cancellationToken)
    {
        List<(string, string)> members = [];
        if (options.GrainStorage == GrainStorageKind.PostgreSql)
        {
            await using NpgsqlConnection connection = new(options.StorageConnection);
            await connection.OpenAsync(cancellationToken).ConfigureAwait(false);

            // A process says every 30 s that it is alive; of one that died with all others nobody else says that it is not.
            await using NpgsqlCommand command = new("SELECT DeploymentId, SiloName FROM OrleansMembershipTable WHERE Status = 3 AND IAmAliveTime > now() - interval '100 seconds'", connection);
            await using NpgsqlDataReader reader = await command.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
            while (await reader.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                members.Add((reader.GetString(0), reader.GetString(1)));
            }
        }

        return members;
    }
}
