using System.Data.Common;
using System.Globalization;
using System.Reflection;
using Cloud.Duties;
using Npgsql;

namespace Cloud.Silo.Clustering;

/// <summary>A process's connections to the primary among the hosts of a connection string. Thread-safe.</summary>
/// <remarks>
/// Npgsql's own list of hosts asks a silent host again while a caller waits, and returns to an old primary that wakes
/// up. Here the hosts are asked in the background, and the choice never moves to an earlier timeline.
/// </remarks>
internal sealed class PostgreSqlHosts : DbDataSource
{
    // A file of the write-ahead log begins with its timeline, which each promotion raises.
    private const string Timeline =
        "SELECT CASE WHEN NOT pg_is_in_recovery() THEN left(pg_walfile_name(pg_current_wal_lsn()), 8) END";

    // The first connection of a process also compiles the driver, and may need more than one timeout.
    private const int OpenAttempts = 3;

    private const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);

    private readonly NpgsqlDataSource[] _hosts;
    private readonly bool _refusesLoss;

    // For each host, why it could lose an acknowledged write when it was last asked.
    private readonly string?[] _risks;

    // Only for a short check: for each host, why it did not answer when it was last asked.
    private readonly string?[]? _faults;
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _ended = new();
    private readonly TaskCompletionSource _hasPrimary = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _chosen;
    private volatile Choice _choice = new(0);
    private volatile NpgsqlException? _watchFailure;
    private long _timeline;
    private bool _isPrimary;

    /// <param name="connection">The operator's connection string.</param>
    /// <param name="timeout">How long a statement may take, where the string does not say.</param>
    /// <param name="refusesLoss">Whether no connection is given out while there is a <see cref="Risk"/>.</param>
    /// <param name="runner">Runs the watch of each host; null for a short check, to which failures are thrown.</param>
    internal PostgreSqlHosts(string connection, TimeSpan timeout, bool refusesLoss = false, DutyRunner? runner = null)
    {
        NpgsqlConnectionStringBuilder settings = SettingsOf(connection, timeout);
        _hosts =
        [
            .. (settings.Host ?? "").Split(',', StringSplitOptions.TrimEntries).Select(host =>
                SourceOf(new NpgsqlConnectionStringBuilder(settings.ConnectionString) { Host = host })),
        ];
        (_refusesLoss, _risks) = (refusesLoss, new string?[_hosts.Length]);
        _faults = runner is null ? new string?[_hosts.Length] : null;
        _chosen = _hosts.Length == 1
            ? Task.CompletedTask
            : ChooseAsync(
                runner ?? LoneRunner.Of(TimeProvider.System, (line, cause) => _watchFailure = new(line, cause)));
    }

    public override string ConnectionString => _hosts[_choice.Host].ConnectionString;

    /// <summary>Why the primary could lose an acknowledged write when it was last asked; null if not.</summary>
    internal string? Risk => Volatile.Read(ref _risks[_choice.Host]);

    /// <summary>The operator's settings over the defaults.</summary>
    internal static NpgsqlConnectionStringBuilder SettingsOf(string connection, TimeSpan timeout)
    {
        // Each signature is a write. Its statement is planned once for a connection, which has nothing else to reset.
        int seconds = (int)Math.Ceiling(timeout.TotalSeconds);
        string defaults = string.Create(
            CultureInfo.InvariantCulture,
            $"Max Auto Prepare=16;No Reset On Close=true;Command Timeout={seconds};Timeout={seconds}");

        // A late statement loses its connection. Npgsql first tries to cancel it, for as long as a new one may take.
        NpgsqlConnectionStringBuilder settings =
            new($"{defaults};{DatabaseConnection.Parse(connection)}") { CancellationTimeout = -1 };
        settings.Remove("Target Session Attributes");
        return settings;
    }

    internal async ValueTask<NpgsqlConnection> OpenAsync(CancellationToken cancellationToken = default)
    {
        await _chosen.WaitAsync(cancellationToken).ConfigureAwait(false);
        if (_watchFailure is { } failure)
        {
            throw failure;
        }

        for (int attempt = 1; ; attempt++)
        {
            Choice choice = _choice;
            if (_refusesLoss && Volatile.Read(ref _risks[choice.Host]) is { } risk)
            {
                throw new LossyDatabaseException(risk);
            }

            Task<NpgsqlConnection> opening = _hosts[choice.Host].OpenConnectionAsync(cancellationToken).AsTask();

            // Npgsql does not heed a token while it waits for a server's first byte.
            await ((Task)opening).WaitAsync(choice.Left.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            bool isLate = opening.Exception?.InnerException is TimeoutException or { InnerException: TimeoutException };
            if (choice == _choice && !(isLate && attempt < OpenAttempts))
            {
                return opening.Exception?.InnerException is NpgsqlException own && FaultsBeside(choice) is { } others
                    ? throw new NpgsqlException($"{own.Message}. Other hosts: {others}", own)
                    : await opening.ConfigureAwait(false);
            }

            CloseAsync(opening).Ignore();
        }
    }

    /// <summary>Asks the primary for its settings again, since a reload changes them under open connections.</summary>
    /// <returns>The new <see cref="Risk"/>.</returns>
    internal async Task<string?> RefreshRiskAsync(CancellationToken cancellationToken = default)
    {
        await _chosen.WaitAsync(cancellationToken).ConfigureAwait(false);
        await ReadRiskAsync(_choice.Host, cancellationToken).ConfigureAwait(false);
        return Risk;
    }

    /// <summary>Closes idle connections. Each one to a vanished server would cost a caller a timeout.</summary>
    internal void Clear() => _hosts[_choice.Host].Clear();

    protected override DbConnection CreateDbConnection() => _hosts[_choice.Host].CreateConnection();

    protected override async ValueTask<DbConnection> OpenDbConnectionAsync(CancellationToken cancellationToken) =>
        await OpenAsync(cancellationToken).ConfigureAwait(false);

    protected override void Dispose(bool disposing)
    {
        if (disposing && !_ended.IsCancellationRequested)
        {
            _ended.Cancel();
            _ended.Dispose();
            Array.ForEach(_hosts, static host => host.Dispose());
        }

        base.Dispose(disposing);
    }

    protected override ValueTask DisposeAsyncCore()
    {
        Dispose(disposing: true);
        return base.DisposeAsyncCore();
    }

    private static NpgsqlDataSource SourceOf(NpgsqlConnectionStringBuilder settings) =>
        new NpgsqlDataSourceBuilder(settings.ConnectionString)
            .UsePhysicalConnectionInitializer(ForgetBackend, static connection =>
            {
                ForgetBackend(connection);
                return Task.CompletedTask;
            })
            .Build();

    /// <summary>Makes Npgsql's request to cancel a statement name no process. It has no setting for that.</summary>
    /// <remarks>
    /// A commit that is cancelled while it waits for the synchronous standby becomes visible without it. The writer
    /// would then read its entry, take it for durable, and sign.
    /// </remarks>
    private static void ForgetBackend(NpgsqlConnection connection)
    {
        object connector = typeof(NpgsqlConnection).GetProperty("Connector", Hidden)!.GetValue(connection)!;
        connector.GetType().GetProperty("BackendProcessId", Hidden)!.SetValue(connector, 0);
    }

    private static async Task CloseAsync(Task<NpgsqlConnection> opening) =>
        await (await opening.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);

    /// <summary>Why the other hosts do not answer, while none is the primary: it may be one of them.</summary>
    private string? FaultsBeside(Choice choice) =>
        !Volatile.Read(ref _isPrimary)
        && _faults?.Where((fault, host) => fault is not null && host != choice.Host).ToList() is [_, ..] others
            ? string.Join("; ", others)
            : null;

    /// <summary>Ends when all hosts were asked, or a primary has answered and the others have had a moment.</summary>
    private async Task ChooseAsync(DutyRunner runner)
    {
        TaskCompletionSource[] asked = Array.ConvertAll(
            _hosts, static _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        Task all = Task.WhenAny(
            Task.WhenAll(asked.Select(static first => first.Task)),
            runner.RepeatAllAsync(asked.Select(Watch), TimeProvider.System, _ended.Token));
        await Task.WhenAny(all, _hasPrimary.Task).ConfigureAwait(false);
        await all.WaitAsync(Poll, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private DutyLoop Watch(TaskCompletionSource asked, int host)
    {
        const string Name = "watch-database-host";
        return DutyLoop.Every(Name, Poll, TimeProvider.System, StepAsync) with { Subject = $"{Name} {host}" };

        async Task StepAsync(CancellationToken ended)
        {
            try
            {
                await AskAsync(host, ended).ConfigureAwait(false);
            }
            finally
            {
                asked.TrySetResult();
            }
        }
    }

    private async Task AskAsync(int host, CancellationToken ended)
    {
        (long? timeline, string? fault) = (null, null);
        try
        {
            await using NpgsqlCommand command = _hosts[host].CreateCommand(Timeline);
            if (await command.ExecuteScalarAsync(ended).ConfigureAwait(false) is string digits)
            {
                if (host != _choice.Host || !Volatile.Read(ref _isPrimary))
                {
                    // Before it is chosen: a standby that was just promoted often commits alone.
                    await ReadRiskAsync(host, ended).ConfigureAwait(false);
                }

                timeline = long.Parse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
            }
        }
        catch (Exception exception) when (!ended.IsCancellationRequested)
        {
            // Whatever is wrong, it is no primary. If no host is one, the health check reports why.
            fault = $"{new NpgsqlConnectionStringBuilder(_hosts[host].ConnectionString).Host}: {exception.Message}";
            _hosts[host].Clear();
        }

        _faults?[host] = fault;

        if (Note(host, timeline) is { } left)
        {
            await left.Left.CancelAsync().ConfigureAwait(false);
            _hosts[left.Host].Clear();
        }
    }

    private async Task ReadRiskAsync(int host, CancellationToken cancellationToken)
    {
        DatabaseDurability found =
            await DatabaseDurability.ReadAsync(_hosts[host], cancellationToken).ConfigureAwait(false);
        Volatile.Write(ref _risks[host], found.FindRisk(_hosts.Length));
    }

    /// <returns>The choice that this answer has ended; null if it stays.</returns>
    private Choice? Note(int host, long? timeline)
    {
        lock (_gate)
        {
            // Two poolers in front of one server have one timeline.
            Choice before = _choice;
            if (host != before.Host && (timeline > _timeline || (timeline == _timeline && !_isPrimary)))
            {
                _choice = new Choice(host);
            }

            if (host == _choice.Host)
            {
                (_timeline, _isPrimary) = (timeline ?? _timeline, timeline is not null);
            }

            if (_isPrimary)
            {
                _hasPrimary.TrySetResult();
            }

            return before == _choice ? null : before;
        }
    }

    private sealed record Choice(int Host)
    {
        public CancellationTokenSource Left { get; } = new();
    }
}
