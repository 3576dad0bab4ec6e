using System.Diagnostics;
using System.Net.Http.Json;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Cloud.Host.Tests;

/// <summary>The product's program as a process of its own, ended with the test.</summary>
internal sealed partial class HostProcess : IDisposable
{
    private const int InterruptSignal = 2;
    private const int TerminateSignal = 15;
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);
    private readonly Process _process;
    private readonly Task<string> _errors;

    public HostProcess(string dataFolder, int port, params string[] arguments)
        : this(dataFolder, port, new Dictionary<string, string>(), arguments)
    {
    }

    /// <summary>Starts it.</summary>
    /// <param name="dataFolder">Its data folder.</param>
    /// <param name="port">The gateway's port.</param>
    /// <param name="variables">The environment beside the test's own.</param>
    /// <param name="arguments">More options.</param>
    public HostProcess(string dataFolder, int port, IReadOnlyDictionary<string, string> variables, params string[] arguments)
    {
        Address = new Uri($"http://127.0.0.1:{port}");

        // Whoever starts the tests in the background of a script has the interrupt ignored, and children inherit that. A session of its own gives it a process group.
        ProcessStartInfo start = new("setsid") { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (string argument in (string[])["env", "--default-signal=INT", "dotnet", Path.Combine(AppContext.BaseDirectory, "preconf-cloud.dll"), "--data", dataFolder, "--listen", $"http://127.0.0.1:{port}", .. arguments])
        {
            start.ArgumentList.Add(argument);
        }

        foreach ((string name, string value) in variables)
        {
            start.Environment[name] = value;
        }

        _process = Process.Start(start)!;
        _errors = _process.StandardError.ReadToEndAsync();
    }

    public Uri Address { get; }

    /// <summary>Waits until the program says that it listens.</summary>
    public Task StartedAsync() => SaidAsync("gateway:");

    /// <summary>Waits for a line of its output.</summary>
    /// <param name="start">How the line begins.</param>
    public async Task SaidAsync(string start)
    {
        using CancellationTokenSource deadline = new(Deadline);
        while (await _process.StandardOutput.ReadLineAsync(deadline.Token) is { } line)
        {
            if (line.StartsWith(start, StringComparison.Ordinal))
            {
                return;
            }
        }

        Assert.Fail($"The program ended before it said \"{start}\": {await _errors}");
    }

    /// <summary>Sends the signal that Ctrl-C sends.</summary>
    public void Interrupt() => Assert.Equal(0, Kill(_process.Id, InterruptSignal));

    /// <summary>Asks it to end, as a service manager does.</summary>
    /// <param name="group">All processes of its group, as a job that is cancelled.</param>
    public void Terminate(bool group = false) => Assert.Equal(0, Kill(group ? -_process.Id : _process.Id, TerminateSignal));

    /// <summary>Ends it as a crash would.</summary>
    public void KillNow()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    /// <summary>Asks the gateway.</summary>
    public async Task<JsonElement> AskAsync(HttpClient client, string method, params object[] parameters)
    {
        using HttpResponseMessage response = await client.PostAsJsonAsync(new Uri(Address, "rpc"), new { jsonrpc = "2.0", id = 1, method, @params = parameters }, TestContext.Current.CancellationToken);
        using JsonDocument answer = JsonDocument.Parse(await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        Assert.True(answer.RootElement.TryGetProperty("result", out JsonElement result), answer.RootElement.ToString());
        return result.Clone();
    }

    /// <summary>Waits for the end.</summary>
    /// <returns>The exit code and what was written as errors.</returns>
    public async Task<(int ExitCode, string Errors)> EndedAsync(TimeSpan? limit = null)
    {
        using CancellationTokenSource deadline = new(limit ?? Deadline);
        Task<string> rest = _process.StandardOutput.ReadToEndAsync(deadline.Token);
        await _process.WaitForExitAsync(deadline.Token);
        await rest;
        return (_process.ExitCode, await _errors);
    }

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            _process.WaitForExit();
        }

        // Shown where the test fails: what the program warned of. A child of it may hold the pipe open.
        if (_errors.Wait(TimeSpan.FromSeconds(1)) && _errors.Result.Length > 0)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(_errors.Result);
        }

        _process.Dispose();
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int processId, int signal);
}
