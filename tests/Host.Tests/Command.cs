using System.Diagnostics;

namespace Cloud.Host.Tests;

/// <summary>Other programs that a test runs to their end.</summary>
internal static class Command
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    /// <summary>Runs a program.</summary>
    /// <param name="folder">Where it runs.</param>
    /// <param name="variables">The environment beside the test's own; null takes a variable away.</param>
    /// <param name="program">Its name or path.</param>
    /// <param name="arguments">As a shell would give them.</param>
    /// <returns>Its exit code and all that it wrote.</returns>
    internal static Task<(int Code, string Output, string Errors)> RunAsync(
        string folder, IReadOnlyDictionary<string, string?> variables, string program, params string[] arguments) =>
        RunAsync(Limit, folder, variables, program, arguments);

    /// <summary>Runs a program with a time limit of its own.</summary>
    internal static async Task<(int Code, string Output, string Errors)> RunAsync(
        TimeSpan within,
        string folder,
        IReadOnlyDictionary<string, string?> variables,
        string program,
        params string[] arguments)
    {
        ProcessStartInfo start = new(program) { WorkingDirectory = folder, RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (string argument in arguments)
        {
            start.ArgumentList.Add(argument);
        }

        foreach ((string name, string? value) in variables)
        {
            start.Environment[name] = value;
        }

        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(within);
        using Process process = Process.Start(start)!;
        try
        {
            Task<string> output = process.StandardOutput.ReadToEndAsync(CancellationToken.None);
            Task<string> errors = process.StandardError.ReadToEndAsync(CancellationToken.None);
            try
            {
                await process.WaitForExitAsync(limit.Token);
            }
            catch (OperationCanceledException) when (!TestContext.Current.CancellationToken.IsCancellationRequested)
            {
                process.Kill(entireProcessTree: true);
                throw new TimeoutException($"{program} {string.Join(' ', arguments)} did not end within {within}, and wrote: {await errors}{await output}");
            }

            return (process.ExitCode, await output, await errors);
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }

    /// <summary>Runs a program that has to end well.</summary>
    /// <returns>What it wrote.</returns>
    internal static async Task<string> OutputAsync(string folder, IReadOnlyDictionary<string, string?> variables, string program, params string[] arguments)
    {
        (int code, string output, string errors) = await RunAsync(folder, variables, program, arguments);
        Assert.True(code == 0, $"{program} {string.Join(' ', arguments)} ended with {code}: {errors}{output}");
        return output;
    }
}
