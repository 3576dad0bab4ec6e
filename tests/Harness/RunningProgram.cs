using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Cloud.Harness;

/// <summary>A program that a test or a drill has started. Its disposal kills it.</summary>
/// <remarks>
/// It writes to files. A pipe would stop it when nobody reads, and would stay open for as long as any of its
/// descendants lives.
/// </remarks>
internal sealed class RunningProgram : IDisposable
{
    // Bash, since dash drops variables whose names have a dot or a colon, as those of .NET's settings may.
    private const string Redirection = """exec "${@:3}" >>"$1" 2>>"$2" """;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);

    private readonly DirectoryInfo? _scratch;
    private readonly string _output;
    private readonly string _errors;
    private int _linesHeard;

    internal RunningProgram(Launch launch)
    {
        _scratch = launch.Log is null ? Directory.CreateTempSubdirectory("program-") : null;
        _output = launch.Log is { } log ? Path.GetFullPath(log) : Path.Combine(_scratch!.FullName, "output");
        _errors = _scratch is null ? _output : Path.Combine(_scratch.FullName, "errors");
        File.AppendAllText(_output, "");
        File.AppendAllText(_errors, "");

        // A shell's background job ignores Ctrl-C, and its children inherit that.
        string[] session = launch.HasOwnSession ? ["setsid", "env", "--default-signal=INT"] : [];
        ProcessStartInfo start = new(
            "bash", ["-c", Redirection, "launch", _output, _errors, .. session, launch.Program, .. launch.Arguments])
        {
            WorkingDirectory = launch.Folder,
        };
        foreach ((string name, string? value) in launch.Variables)
        {
            start.Environment[name] = value;
        }

        Process = Process.Start(start)!;
    }

    internal Process Process { get; }

    internal bool HasEnded => Process.HasExited;

    /// <summary>What it has written so far; with <see cref="Launch.Log"/>, the whole log.</summary>
    internal string Output => File.ReadAllText(_output);

    /// <summary>The errors that it has written so far; with <see cref="Launch.Log"/>, the whole log.</summary>
    internal string Errors => File.ReadAllText(_errors);

    public void Dispose()
    {
        Kill();
        Process.Dispose();
        _scratch?.Delete(recursive: true);
    }

    /// <summary>Sends a signal to any process, or to the group of <c>-process</c>. Returns whether it exists.</summary>
    internal static bool Send(int process, UnixSignal signal) => SendSignal(process, (int)signal) == 0;

    /// <summary>Returns false if it has ended.</summary>
    internal bool Send(UnixSignal signal) => !HasEnded && Send(Process.Id, signal);

    /// <summary>Ends it alone with SIGKILL, as a crash would. Its descendants must notice that by themselves.</summary>
    internal void Kill()
    {
        Process.Kill();
        Process.WaitForExit();
    }

    /// <summary>Ends it as a service manager does: with SIGTERM, and with SIGKILL after a limit.</summary>
    internal async Task StopAsync(TimeSpan limit)
    {
        Send(UnixSignal.Terminate);
        using CancellationTokenSource patience = new(limit);
        await Process.WaitForExitAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Kill();
    }

    /// <summary>Waits for the next line of its output that begins with a text.</summary>
    /// <exception cref="InvalidOperationException">It has ended without one.</exception>
    internal async Task SaidAsync(string beginning, CancellationToken token)
    {
        for (; ; await Task.Delay(Poll, token))
        {
            // Asked first, so that the last lines of a program that ends meanwhile are read.
            bool hasEnded = HasEnded;
            string[] lines = Output.Split('\n');
            while (_linesHeard < lines.Length - 1)
            {
                if (lines[_linesHeard++].StartsWith(beginning, StringComparison.Ordinal))
                {
                    return;
                }
            }

            if (hasEnded)
            {
                throw new InvalidOperationException($"The program ended before it said \"{beginning}\": {Errors}");
            }
        }
    }

    /// <summary>Waits for its end. A cancellation kills it with its descendants.</summary>
    internal async Task<(int Code, string Output, string Errors)> EndAsync(CancellationToken token)
    {
        try
        {
            await Process.WaitForExitAsync(token);
        }
        catch (OperationCanceledException)
        {
            Process.Kill(entireProcessTree: true);
            throw;
        }

        return (Process.ExitCode, Output, Errors);
    }

    [DllImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SendSignal(int process, int signal);
}
