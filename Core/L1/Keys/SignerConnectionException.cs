namespace Cloud.L1.Keys;

/// <summary>A TLS certificate for a remote signer cannot be used.</summary>
/// <param name="what">The setting, the file and the cause.</param>
/// <param name="remedy">What to do, a sentence.</param>
/// <param name="inner">The cause.</param>
public sealed class SignerConnectionException(string what, string remedy, Exception inner)
    : Exception($"{what} {remedy}", inner)
{
    /// <summary>What is wrong.</summary>
    public string What { get; } = what;

    /// <summary>What to do.</summary>
    public string Remedy { get; } = remedy;
}
