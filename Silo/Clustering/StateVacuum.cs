using System.Data.Common;
using Cloud.Duties;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cloud.Silo.Clustering;

/// <summary>Has PostgreSQL use the room of overwritten states again. By itself it looks once a minute, in which a rollup at 100 transactions a second overwrites 30 times what it stores.</summary>
/// <param name="hosts">The database. Where its role does not own the table, the server does nothing, and says so in its log.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class StateVacuum(PostgreSqlHosts hosts, TimeProvider time, ILogger<StateVacuum> logger) : IDutyService
{
    /// <summary>Bytes up to which the table is left to the server.</summary>
    internal const long SmallTable = 16 << 20;

    // Long values lie in rows of 2 kB: these are 2 MB at most. The server counts them for all silos, so that one of them does the work.
    private const long FewDeadRows = 1000;

    // No signature waits for it.
    private const int VacuumSeconds = 30;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);

    /// <summary>Vacuums the table of states where that is worth it. Writes go on meanwhile.</summary>
    /// <returns>Whether it was.</returns>
    internal async Task<bool> TryAsync(CancellationToken cancellationToken)
    {
        await using NpgsqlConnection database = await hosts.OpenAsync(cancellationToken).ConfigureAwait(false);
        await using NpgsqlCommand question = new(
            "SELECT pg_stat_get_dead_tuples(oid) + pg_stat_get_dead_tuples(reltoastrelid) > $1 AND pg_total_relation_size(oid) > $2 FROM pg_class WHERE oid = 'OrleansStorage'::regclass", database);
        question.Parameters.AddWithValue(FewDeadRows);
        question.Parameters.AddWithValue(SmallTable);
        if (await question.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false) is not true)
        {
            return false;
        }

        await using NpgsqlCommand vacuum = new("VACUUM (SKIP_LOCKED, TRUNCATE false) OrleansStorage", database);
        vacuum.CommandTimeout = VacuumSeconds;
        await vacuum.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
        return true;
    }

    public IEnumerable<DutyLoop> Loops() =>
        [DutyLoop.Every("vacuum", Pause, time, StepAsync) with { WaitsFirst = true }];

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        try
        {
            await TryAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is DbException or TimeoutException)
        {
            // ClusterStoreWatch tells the operator of a database that is away.
            LogFailed(logger, exception.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "The table of states was not vacuumed: {Reason}")]
    private static partial void LogFailed(ILogger logger, string reason);
}
