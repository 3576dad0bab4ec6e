namespace Cloud.L1.JsonRpc;

/// <summary>L1 did not give what was asked.</summary>
/// <remarks>Every reader of L1 throws it, and the duty or the command that asked catches it.</remarks>
/// <param name="failure">The cause.</param>
public sealed class L1Exception(L1Failure failure) : IOException(failure.Message)
{
    /// <summary>The cause, with its remedy.</summary>
    public L1Failure Failure { get; } = failure;
}
