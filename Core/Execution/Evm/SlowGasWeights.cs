namespace Cloud.Execution.Evm;

/// <summary>Slow gas is the gas of operations that take long for their price, times a weight.</summary>
/// <remarks>
/// The weights bring these rows of <c>./bench.sh worst</c> to the default gas target, 150 Mgas/s. No block's validity
/// depends on slow gas, so a weight can change without a fork. But votes on certified batches do, so a change needs a
/// new version of the peer protocol and of the cluster's format.
/// </remarks>
internal static class SlowGasWeights
{
    public const int Slow = 5;

    public const int Slowest = 10;

    // The gas limit is twice the target, so a full block takes a quarter of a core. A node runs it three times.
    private const ulong GasPerSlowGas = 8;

    // A fifth of a second at that rate. With less, one proof's verification would congest a small chain.
    private const ulong LeastLimit = 30_000_000;

    // At the highest weight: a transaction of 30 million gas, deposits of 8 million, and 30 reserves of 0.8 million.
    public const ulong MostOverrun = 620_000_000;

    /// <summary>For loading and analysing code. No cache lowers it, so that all nodes count the same.</summary>
    public static int OfCode(int length) => Math.Max(0, length - CompiledCode.PrepaidLength);

    /// <summary>The slow gas that fills a block with a limit on gas.</summary>
    public static ulong LimitFor(ulong gas) => Math.Max(gas / GasPerSlowGas, LeastLimit);
}
