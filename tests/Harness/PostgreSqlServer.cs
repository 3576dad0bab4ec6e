using System.Globalization;
using Cloud.Silo;
using Npgsql;

namespace Cloud.Harness;

/// <summary>A PostgreSQL server of this machine's installation, on a folder of its own and a free port of loopback, until it is disposed.</summary>
internal sealed class PostgreSqlServer : IAsyncDisposable
{
    private readonly string _folder;
    private readonly string _programs;
    private string[] _frozen = [];

    private PostgreSqlServer(string folder, string programs, int port)
    {
        _folder = folder;
        _programs = programs;
        Port = port;
        Connection = string.Create(CultureInfo.InvariantCulture, $"Host=127.0.0.1;Port={port};Username=preconf;Database=postgres");
    }

    /// <summary>Connection string of an empty database.</summary>
    internal string Connection { get; }

    internal int Port { get; }

    /// <summary>Starts one.</summary>
    /// <returns>Null where PostgreSQL is not installed.</returns>
    internal static async Task<PostgreSqlServer?> StartAsync()
    {
        string? programs = Directory.Exists("/usr/lib/postgresql")
            ? Directory.GetDirectories("/usr/lib/postgresql").Order(StringComparer.Ordinal).Select(version => Path.Combine(version, "bin")).LastOrDefault(folder => File.Exists(Path.Combine(folder, "initdb")))
            : null;
        if (programs is null)
        {
            return null;
        }

        return await StartAsync(programs, SiloPorts.FindFree(), "initdb", ["-A", "trust", "-E", "UTF8"]);
    }

    /// <summary>A connection string with this server and another.</summary>
    internal string ConnectionWith(PostgreSqlServer other) =>
        $"Host=127.0.0.1:{Port},127.0.0.1:{other.Port};Username=preconf;Database=postgres";

    /// <summary>Starts a synchronous standby of this server. Once promoted, it commits alone.</summary>
    /// <param name="port">The standby's port.</param>
    /// <param name="through">The port of a link to this server; null for no link.</param>
    internal async Task<PostgreSqlServer> StartStandbyAsync(int port, int? through = null)
    {
        PostgreSqlServer standby = await StartAsync(
            _programs, port, "pg_basebackup", ["-h", "127.0.0.1", "-p", $"{through ?? Port}", "-R", "-c", "fast"]);
        await UntilAsync("SELECT count(*) = 1 FROM pg_stat_replication WHERE state = 'streaming'");
        await SetAsync("synchronous_standby_names", "*");
        await UntilAsync("SELECT count(*) = 1 FROM pg_stat_replication WHERE sync_state = 'sync'");
        return standby;
    }

    /// <summary>Makes this standby a primary; returns when it takes writes.</summary>
    internal Task PromoteAsync() => RunAsync("pg_ctl", "-D", "data", "-w", "promote");

    /// <summary>Stops the server's processes. Their connections stay open, as those of a lost machine do.</summary>
    internal async Task FreezeAsync()
    {
        string main = File.ReadLines(Path.Combine(_folder, "data", "postmaster.pid")).First();
        await ExecuteAsync(["kill", "-STOP", main]);
        string children = await ExecuteAsync(["pgrep", "-P", main]);
        _frozen = [main, .. children.Split('\n', StringSplitOptions.RemoveEmptyEntries)];
        await ExecuteAsync(["kill", "-STOP", .. _frozen]);
    }

    /// <summary>Lets the processes go on, if they are stopped.</summary>
    internal async Task ThawAsync()
    {
        if (_frozen.Length > 0)
        {
            // The main process last: it removes those that have ended.
            await ExecuteAsync(["kill", "-CONT", .. _frozen[1..], _frozen[0]]);
            _frozen = [];
        }
    }

    /// <summary>Changes a setting of the running server.</summary>
    internal async Task SetAsync(string name, string value)
    {
        await QueryAsync($"ALTER SYSTEM SET {name} = '{value}'");
        await QueryAsync("SELECT pg_reload_conf()");
        await UntilAsync($"SELECT current_setting('{name}') = '{value}'");
    }

    /// <returns>The first value of the result.</returns>
    internal async Task<object?> QueryAsync(string statements)
    {
        await using NpgsqlConnection connection = new($"{Connection};Pooling=false");
        await connection.OpenAsync();
        await using NpgsqlCommand command = new(statements, connection);
        return await command.ExecuteScalarAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await ThawAsync();
        await RunAsync("pg_ctl", "-D", "data", "-m", "immediate", "-w", "stop");
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<PostgreSqlServer> StartAsync(string programs, int port, string maker, string[] arguments)
    {
        string folder = Directory.CreateTempSubdirectory("postgresql-").FullName;
        PostgreSqlServer server = new(folder, programs, port);
        if (Environment.IsPrivilegedProcess)
        {
            // The server refuses to run as root.
            await server.ExecuteAsync(["chown", "postgres", folder]);
        }

        await server.RunAsync(maker, ["-D", "data", "-U", "preconf", "--no-sync", .. arguments]);
        string settings = $"-p {port} -k {folder} -c listen_addresses=127.0.0.1";
        await server.RunAsync("pg_ctl", "-D", "data", "-l", "log", "-w", "-o", settings, "start");
        return server;
    }

    private async Task UntilAsync(string condition)
    {
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(1));
        while (await QueryAsync(condition) is not true)
        {
            await Task.Delay(50, limit.Token);
        }
    }

    private Task<string> RunAsync(string program, params string[] arguments)
    {
        string[] command = [Path.Combine(_programs, program), .. arguments];
        return ExecuteAsync(Environment.IsPrivilegedProcess ? ["runuser", "-u", "postgres", "--", .. command] : command);
    }

    /// <summary>PostgreSQL's programs have time limits of their own.</summary>
    private async Task<string> ExecuteAsync(string[] command)
    {
        // The server runs as another user, who cannot read a driven clock.
        Launch launch = new(command[0], command[1..]) { Folder = _folder, Variables = { ["LD_PRELOAD"] = null } };
        (int code, string output, string errors) = await launch.RunAsync(CancellationToken.None);
        return code == 0
            ? output
            : throw new InvalidOperationException($"{string.Join(' ', command)}: {output} {errors}");
    }
}
