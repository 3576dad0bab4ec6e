using Cloud.Ethereum.Primitives;

namespace Cloud.Deployment.Fees;

/// <summary>How honest proposers turn L1's prices into a floor of the base fee. It is no consensus rule.</summary>
/// <remarks>Every value is safe to compute with. Where the floors cross, <paramref name="MaxFloor"/> wins.</remarks>
/// <param name="MarginPercent">What a byte of random data pays, in percent of what it costs on L1.</param>
/// <param name="MinFloor">The least floor, in wei.</param>
/// <param name="MaxFloor">The greatest floor, in wei. It bounds what a wrong L1 endpoint can make users pay.</param>
public sealed record FeeTerms(uint MarginPercent, ulong MinFloor, ulong MaxFloor)
{
    /// <summary>The least gas of a byte of calldata that is not zero (EIP-7623).</summary>
    private const ulong GasPerByte = 40;

    /// <summary>Twice the cost, from 0.001 to 100 gwei.</summary>
    /// <remarks>The greatest floor pays for a byte at the highest prices that a publisher bids by default.</remarks>
    public static FeeTerms Default { get; } = new(200, 1_000_000, 100_000_000_000);

    /// <summary>The base fee at which data pays for L1 with the margin.</summary>
    /// <param name="prices">L1's prices.</param>
    /// <returns>Wei, between the least and the greatest floor.</returns>
    public ulong FloorAt(in L1Prices prices) => Clamp(NeededAt(prices));

    /// <summary>Whether L1's prices ask for more than <see cref="MaxFloor"/>.</summary>
    /// <param name="prices">L1's prices.</param>
    /// <returns>True where the margin is not reached.</returns>
    public bool IsExceededAt(in L1Prices prices) => NeededAt(prices) > MaxFloor;

    /// <summary>Brings a base fee between the least and the greatest floor.</summary>
    /// <param name="wei">The base fee.</param>
    /// <returns>Wei.</returns>
    public ulong Clamp(in UInt256 wei) => (ulong)UInt256.Min(UInt256.Max(wei, MinFloor), MaxFloor);

    private UInt256 NeededAt(in L1Prices prices) => prices.PerByte * (ulong)MarginPercent / (100 * GasPerByte);
}
