using System.Text.Json;
using Cloud.Harness;

namespace Cloud.Host.Tests;

/// <summary>The node as a process of its own, as a terminal starts it. It ends with the test.</summary>
internal sealed class HostProcess : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);
    private readonly RunningProgram _program;

    public HostProcess(string dataFolder, int port, params string[] arguments)
        : this(dataFolder, port, new Dictionary<string, string>(), arguments)
    {
    }

    /// <summary>Starts it.</summary>
    /// <param name="dataFolder">Its data folder.</param>
    /// <param name="port">The gateway's port.</param>
    /// <param name="variables">The environment beside the test's own.</param>
    /// <param name="arguments">More options.</param>
    public HostProcess(
        string dataFolder, int port, IReadOnlyDictionary<string, string> variables, params string[] arguments)
    {
        Address = new Uri($"http://127.0.0.1:{port}");
        Launch launch = Launch.Node(["--data", dataFolder, "--listen", Address.OriginalString, .. arguments]);
        _program = (launch with { HasOwnSession = true }).With(variables).Start();
    }

    public Uri Address { get; }

    /// <summary>What it has printed so far.</summary>
    public string Output => _program.Output;

    /// <summary>Deletes the folder of a node that may have been killed just now.</summary>
    public static void DeleteFolder(string folder)
    {
        try
        {
            Directory.Delete(folder, recursive: true);
        }
        catch (IOException)
        {
            // Its anvil ends a moment later, and creates one file with its chain as it does.
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Waits until the program says that it listens.</summary>
    public Task StartedAsync() => SaidAsync("gateway:");

    /// <summary>Waits for a line of its output.</summary>
    /// <param name="start">How the line begins.</param>
    public async Task SaidAsync(string start)
    {
        using CancellationTokenSource deadline = new(Deadline);
        await _program.SaidAsync(start, deadline.Token);
    }

    /// <summary>Sends the signal that Ctrl-C sends.</summary>
    public void Interrupt() => Assert.True(_program.Send(UnixSignal.Interrupt));

    /// <summary>Asks it to end, as a service manager does.</summary>
    /// <param name="group">All processes of its group, as a job that is cancelled.</param>
    public void Terminate(bool group = false) =>
        Assert.True(RunningProgram.Send(group ? -_program.Process.Id : _program.Process.Id, UnixSignal.Terminate));

    /// <summary>Ends it as a crash would.</summary>
    public void KillNow() => _program.Kill();

    /// <summary>Asks the gateway.</summary>
    public async Task<JsonElement> AskAsync(HttpClient client, string method, params object[] parameters)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        using HttpResponseMessage response = await client.PostAsJsonAsync(
            new Uri(Address, "rpc"), new { jsonrpc = "2.0", id = 1, method, @params = parameters }, token);
        using JsonDocument answer = JsonDocument.Parse(await response.Content.ReadAsStringAsync(token));
        Assert.True(answer.RootElement.TryGetProperty("result", out JsonElement result), answer.RootElement.ToString());
        return result.Clone();
    }

    /// <summary>Waits for the end.</summary>
    /// <returns>The exit code and what was written as errors.</returns>
    public async Task<(int ExitCode, string Errors)> EndedAsync(TimeSpan? limit = null)
    {
        using CancellationTokenSource deadline = new(limit ?? Deadline);
        (int code, _, string errors) = await _program.EndAsync(deadline.Token);
        return (code, errors);
    }

    public void Dispose()
    {
        // Shown if the test fails.
        if (_program.Errors is { Length: > 0 } errors)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(errors);
        }

        _program.Dispose();
    }
}
