namespace Cloud.Cli.Funds;

/// <summary>Why a command stops before it has done its job.</summary>
/// <param name="Cause">What is wrong, and on which chain.</param>
/// <param name="Remedy">What the user can do.</param>
/// <param name="Code">The exit code.</param>
internal sealed record Refusal(string Cause, string Remedy, int Code = ExitCode.Unusable)
{
    /// <summary>Prints it.</summary>
    /// <returns>The exit code.</returns>
    public int Report(Terminal terminal)
    {
        terminal.Fail(Cause, Remedy);
        return Code;
    }
}
