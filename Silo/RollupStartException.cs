namespace Cloud.Silo;

/// <summary>A rollup could not be started; says why and what to do.</summary>
/// <param name="what">What is wrong, a sentence.</param>
/// <param name="remedy">What to do, a sentence.</param>
/// <param name="inner">The cause, where there is one.</param>
public sealed class RollupStartException(string what, string remedy, Exception? inner = null) : Exception($"{what} {remedy}", inner)
{
    /// <summary>What is wrong.</summary>
    public string What { get; } = what;

    /// <summary>What to do.</summary>
    public string Remedy { get; } = remedy;
}
