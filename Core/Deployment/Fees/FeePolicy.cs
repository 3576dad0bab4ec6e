using System.Collections.Immutable;

namespace Cloud.Deployment.Fees;

/// <summary>What local proposers know when they set the base fee. Thread-safe; it never waits for L1.</summary>
public sealed class FeePolicy
{
    // A median ignores two wild blocks and lags by two, in which L1's base fee rises by at most 27 %.
    private const int Window = 5;

    // An hour on Ethereum: a chunk can wait that long for its votes, and prices can fall meanwhile.
    private const int Remembered = 300;

    private ImmutableArray<L1Prices> _recent = [];

    /// <summary>Gives the terms in force. It is called for every chunk, and must not block.</summary>
    public Func<FeeTerms> Terms { get; set; } = static () => FeeTerms.Default;

    /// <summary>The median of the last five prices. It stands while L1 is away; null before the first.</summary>
    public L1Prices? Prices => _recent is { IsEmpty: false } recent
        ? recent.TakeLast(Window).OrderBy(static prices => prices.PerByte)
            .ElementAt(Math.Min(recent.Length, Window) / 2)
        : null;

    /// <summary>The highest of the prices that it remembers; null before the first.</summary>
    internal L1Prices? Highest => _recent is { IsEmpty: false } recent ? recent.MaxBy(static one => one.PerByte) : null;

    /// <summary>Adds the prices of a new L1 block.</summary>
    /// <param name="prices">The prices.</param>
    public void Add(L1Prices prices) =>
        ImmutableInterlocked.Update(ref _recent, recent => [.. recent.TakeLast(Remembered - 1), prices]);
}
