namespace Cloud.Harness;

/// <summary>Runs a program to its end, within a time limit.</summary>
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
        using CancellationTokenSource limit = new(within);
        using RunningProgram running = new Launch(program, arguments) { Folder = folder, Variables = new(variables) }
            .Start();
        try
        {
            return await running.EndAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException(
                $"{program} {string.Join(' ', arguments)} did not end within {within}, and wrote: "
                + $"{running.Errors}{running.Output}");
        }
    }

    /// <summary>Runs a program that has to end well.</summary>
    /// <returns>What it wrote.</returns>
    internal static async Task<string> OutputAsync(
        string folder, IReadOnlyDictionary<string, string?> variables, string program, params string[] arguments)
    {
        (int code, string output, string errors) = await RunAsync(folder, variables, program, arguments);
        return code == 0
            ? output
            : throw new InvalidOperationException(
                $"{program} {string.Join(' ', arguments)} ended with {code}: {errors}{output}");
    }

    /// <summary>Runs Node.js in a folder of the repository. It has to end well.</summary>
    /// <returns>What it wrote.</returns>
    internal static Task<string> NodeJsAsync(string folder, params string[] arguments) =>
        OutputAsync(Checkout.PathOf(folder), new Dictionary<string, string?>(), "node", arguments);
}
