namespace Cloud.Cli.Diagnosis;

/// <summary>One line of <c>cloud doctor</c>.</summary>
/// <param name="Name">What was looked at.</param>
/// <param name="Said">What was found.</param>
/// <param name="Remedy">What to do; null if nothing needs fixing.</param>
internal sealed record Finding(string Name, string Said, string? Remedy)
{
    /// <summary>Whether it deserves attention although the rollup works.</summary>
    public bool IsWarning { get; init; }
}
