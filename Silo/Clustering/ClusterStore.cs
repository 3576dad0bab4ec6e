using System.Data.Common;
using Npgsql;

namespace Cloud.Silo.Clustering;

/// <summary>The store that the processes of a cluster share.</summary>
public static class ClusterStore
{
    /// <summary>What an operator can do about a store that does not answer.</summary>
    public const string Remedy =
        "Check that it runs, that Silo:StorageConnection is right, and that it has its tables: cloud cluster init makes them.";

    /// <summary>What an operator can do about a database that can lose acknowledged writes.</summary>
    public const string DurabilityRemedy =
        "Turn fsync and synchronous_commit on, keep the tables logged, and give several hosts a synchronous standby. "
        + "Or set Silo:AcceptsLostWrites: a lost write can then break promises and cost validators their stake.";

    // The first connection of a process also loads and compiles the driver.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    // A process says every 30 s that it is alive. Of one that died with all others, nobody says that it is not.
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(100);

    /// <summary>Asks the database of a cluster for its tables. Stores of other kinds are not asked.</summary>
    /// <param name="options">Which one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Why it cannot be used; null where it can.</returns>
    public static async Task<string?> FindFaultAsync(SiloOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.GrainStorage == GrainStorageKind.PostgreSql)
        {
            try
            {
                await using PostgreSqlHosts hosts = new(options.StorageConnection, Patience);
                await using NpgsqlConnection connection = await hosts.OpenAsync(cancellationToken).ConfigureAwait(false);
                await using NpgsqlCommand command = new("SELECT (SELECT count(*) FROM OrleansQuery), (SELECT count(*) FROM OrleansMembershipVersionTable), (SELECT Kept FROM OrleansStorage LIMIT 1), (SELECT 1 FROM PreconfLog LIMIT 1)", connection);
                await command.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is DbException or ArgumentException or TimeoutException)
            {
                return exception.Message.ReplaceLineEndings(" ");
            }
        }

        return null;
    }

    /// <summary>Asks PostgreSQL whether it keeps what it acknowledges. Stores of other kinds are not asked.</summary>
    /// <param name="options">Which one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>A sentence without a full stop that says why it does not; null where it does.</returns>
    /// <exception cref="DbException">It does not answer.</exception>
    public static async Task<string?> FindRiskAsync(SiloOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.GrainStorage != GrainStorageKind.PostgreSql)
        {
            return null;
        }

        await using PostgreSqlHosts hosts = new(options.StorageConnection, Patience);

        // Unlike the question, this tries again where the first connection is slow.
        await (await hosts.OpenAsync(cancellationToken).ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
        return await hosts.RefreshRiskAsync(cancellationToken).ConfigureAwait(false) is { } risk
            ? $"The cluster's database {StoreFault.LosesWrites}: {risk}"
            : null;
    }

    /// <summary>Reads who lives in a PostgreSQL database or an Azure account, of all clusters.</summary>
    /// <param name="options">Which one; it has its tables.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Their clusters and names.</returns>
    internal static async Task<IReadOnlyList<(string Cluster, string Silo)>> FindMembersAsync(SiloOptions options, CancellationToken cancellationToken)
    {
        if (options.GrainStorage == GrainStorageKind.Azure)
        {
            DateTimeOffset since = TimeProvider.System.GetUtcNow() - Silence;
            return await AzureAccount.FindMembersAsync(options, since, cancellationToken).ConfigureAwait(false);
        }

        List<(string, string)> members = [];
        if (options.GrainStorage == GrainStorageKind.PostgreSql)
        {
            await using PostgreSqlHosts hosts = new(options.StorageConnection, Patience);
            await using NpgsqlConnection connection = await hosts.OpenAsync(cancellationToken).ConfigureAwait(false);
            await using NpgsqlCommand command = new("SELECT DeploymentId, SiloName FROM OrleansMembershipTable WHERE Status = 3 AND IAmAliveTime > now() - @silence", connection);
            command.Parameters.AddWithValue("silence", Silence);
            await using NpgsqlDataReader reader = await command.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
            while (await reader.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                members.Add((reader.GetString(0), reader.GetString(1)));
            }
        }

        return members;
    }
}
