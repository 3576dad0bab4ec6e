using Cloud.Harness;
using Cloud.Silo;

namespace Cloud.Load;

/// <summary>A primary of PostgreSQL and its synchronous standby, which take turns on two ports.</summary>
internal sealed class DrillDatabase : IAsyncDisposable
{
    // What a failover manager would need to miss the primary.
    private static readonly TimeSpan Detection = TimeSpan.FromSeconds(1);

    private PostgreSqlServer _primary;
    private PostgreSqlServer? _other;

    private DrillDatabase(PostgreSqlServer primary, PostgreSqlServer standby) =>
        (_primary, _other, Connection) = (primary, standby, primary.ConnectionWith(standby));

    /// <summary>The connection string with both hosts.</summary>
    internal string Connection { get; }

    /// <returns>Null if PostgreSQL is not installed.</returns>
    internal static async Task<DrillDatabase?> StartAsync()
    {
        if (await PostgreSqlServer.StartAsync() is not { } primary)
        {
            return null;
        }

        try
        {
            return new DrillDatabase(primary, await primary.StartStandbyAsync(SiloPorts.FindFree()));
        }
        catch
        {
            await primary.DisposeAsync();
            throw;
        }
    }

    /// <summary>Pauses the primary, and returns when the standby is promoted.</summary>
    internal async Task FailOverAsync(CancellationToken cancellationToken)
    {
        await _primary.FreezeAsync();
        await Task.Delay(Detection, cancellationToken);
        await _other!.PromoteAsync();
        (_primary, _other) = (_other, _primary);
    }

    /// <summary>The old primary wakes up, still as a primary, and is then replaced with a new standby.</summary>
    internal async Task MendAsync(CancellationToken cancellationToken)
    {
        PostgreSqlServer old = _other!;
        await old.ThawAsync();
        await Task.Delay(Detection, cancellationToken);
        _other = null;
        await old.DisposeAsync();
        _other = await _primary.StartStandbyAsync(old.Port);
    }

    /// <summary>Lets the standby fall behind, and then fails over to it: it lacks writes that were confirmed.</summary>
    internal async Task RestoreAsync(TimeSpan loss, CancellationToken cancellationToken)
    {
        await _primary.SetAsync("synchronous_standby_names", "");
        await _other!.SetAsync("primary_conninfo", "");
        await Task.Delay(loss, cancellationToken);
        await FailOverAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await using PostgreSqlServer? other = _other;
        await _primary.DisposeAsync();
    }
}
