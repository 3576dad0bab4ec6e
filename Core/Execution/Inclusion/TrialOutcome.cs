namespace Cloud.Execution.Inclusion;

/// <summary>What would become of a <see cref="Candidate"/> at one place in a block.</summary>
internal abstract record TrialOutcome
{
    private TrialOutcome()
    {
    }

    /// <summary>It can be included there.</summary>
    internal sealed record Passes : TrialOutcome;

    /// <summary>Its range has not begun, a nonce is not next, or a fee cap is below the base fee.</summary>
    internal sealed record Waits : TrialOutcome;

    /// <summary>A call took too long to find out.</summary>
    internal sealed record Stopped : TrialOutcome;

    /// <summary>It must be dropped, unless a copy asks for a later block.</summary>
    internal sealed record Fails(string Reason) : TrialOutcome;
}
