using System.Diagnostics;
using System.Globalization;
using Cloud.Silo;

namespace Cloud.Host.Tests.Clustering;

/// <summary>A PostgreSQL server of this machine's installation, on a folder of its own and a free port of loopback, until it is disposed.</summary>
internal sealed class PostgreSqlServer : IAsyncDisposable
{
    private readonly string _folder;
    private readonly string _programs;

    private PostgreSqlServer(string folder, string programs, int port)
    {
        _folder = folder;
        _programs = programs;
        Connection = string.Create(CultureInfo.InvariantCulture, $"Host=127.0.0.1;Port={port};Username=preconf;Database=postgres");
    }

    /// <summary>Connection string of an empty database.</summary>
    internal string Connection { get; }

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

        string folder = Directory.CreateTempSubdirectory("postgresql-").FullName;
        int port = SiloPorts.FindFree();
        PostgreSqlServer server = new(folder, programs, port);
        if (Environment.IsPrivilegedProcess)
        {
            // The server refuses to run as root.
            await server.ExecuteAsync(["chown", "postgres", folder]);
        }

        await server.RunAsync("initdb", "-D", "data", "-U", "preconf", "-A", "trust", "-E", "UTF8", "--no-sync");
        await server.RunAsync("pg_ctl", "-D", "data", "-l", "log", "-w", "-o", string.Create(CultureInfo.InvariantCulture, $"-p {port} -k {folder} -c listen_addresses=127.0.0.1"), "start");
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await RunAsync("pg_ctl", "-D", "data", "-m", "immediate", "-w", "stop");
        Directory.Delete(_folder, recursive: true);
    }

    private Task RunAsync(string program, params string[] arguments)
    {
        string[] command = [Path.Combine(_programs, program), .. arguments];
        return ExecuteAsync(Environment.IsPrivilegedProcess ? ["runuser", "-u", "postgres", "--", .. command] : command);
    }

    // The benchmarks use this file too, so it needs nothing of the tests.
    private async Task ExecuteAsync(string[] command)
    {
        using Process process = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        string[] said =
            await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{string.Join(' ', command)}: {string.Join(' ', said)}");
        }
    }
}
