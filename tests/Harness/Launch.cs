namespace Cloud.Harness;

/// <summary>How to start a program. One launch can start it several times.</summary>
/// <param name="Program">Its name or path.</param>
/// <param name="Arguments">As a shell would give them.</param>
internal sealed record Launch(string Program, IReadOnlyList<string> Arguments)
{
    /// <summary>The working folder; empty for that of this process.</summary>
    internal string Folder { get; init; } = "";

    /// <summary>A file to which its output and errors are appended; null for two temporary files.</summary>
    internal string? Log { get; init; }

    /// <summary>Whether it leads a process group and heeds Ctrl-C, as in a terminal.</summary>
    internal bool HasOwnSession { get; init; }

    /// <summary>The environment beside this process's own; null takes a variable away.</summary>
    internal Dictionary<string, string?> Variables { get; init; } = [];

    /// <summary>The product's folder: the precompiled one if a script names it, or that of this program.</summary>
    internal static string Programs => Environment.GetEnvironmentVariable("PROGRAMS") ?? AppContext.BaseDirectory;

    /// <summary>The node, <c>preconf-cloud</c>.</summary>
    internal static Launch Node(params string[] arguments) => Product("preconf-cloud", arguments);

    /// <summary>The command line, <c>cloud</c>.</summary>
    internal static Launch Cloud(params string[] arguments) => Product("cloud", arguments);

    /// <summary>A program of the product.</summary>
    /// <param name="name">Its name, without <c>.dll</c>.</param>
    /// <param name="arguments">As a shell would give them.</param>
    /// <param name="build">The folder that has it; null for <see cref="Programs"/>.</param>
    internal static Launch Product(string name, IEnumerable<string> arguments, string? build = null) =>
        new("dotnet", [Path.Combine(build ?? Programs, $"{name}.dll"), .. arguments]);

    /// <summary>The same with more variables.</summary>
    internal Launch With(IEnumerable<KeyValuePair<string, string>> variables)
    {
        Launch launch = this with { Variables = new(Variables) };
        foreach ((string name, string value) in variables)
        {
            launch.Variables[name] = value;
        }

        return launch;
    }

    /// <summary>The same with more variables.</summary>
    internal Launch With(IEnumerable<(string Name, string Value)> variables) =>
        With(variables.Select(static variable => KeyValuePair.Create(variable.Name, variable.Value)));

    internal RunningProgram Start() => new(this);

    /// <summary>Runs it to its end. A cancellation kills it with its descendants.</summary>
    internal async Task<(int Code, string Output, string Errors)> RunAsync(CancellationToken token)
    {
        using RunningProgram program = Start();
        return await program.EndAsync(token);
    }
}
