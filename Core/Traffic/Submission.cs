namespace Cloud.Traffic;

/// <summary>What became of a transaction that was handed in.</summary>
public abstract record Submission
{
    private Submission()
    {
    }

    /// <summary>The pool has it.</summary>
    /// <param name="IsShown">Whether the answer says that it is in a signed flashblock.</param>
    public sealed record Accepted(bool IsShown) : Submission;

    /// <summary>It was not taken.</summary>
    /// <param name="Why">The reason.</param>
    public sealed record Refused(string Why) : Submission;

    /// <summary>Nobody knows whether it was taken.</summary>
    /// <param name="Why">What went wrong.</param>
    public sealed record Unanswered(string Why) : Submission;
}
