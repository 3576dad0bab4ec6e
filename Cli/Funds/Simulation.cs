using Cloud.Ethereum.Primitives;

namespace Cloud.Cli.Funds;

/// <summary>What a call would do.</summary>
/// <param name="Output">What it returns, or its revert data.</param>
/// <param name="Failure">Why it fails, as plain text; null where it succeeds.</param>
internal sealed record Simulation(Bytes Output, string? Failure)
{
    /// <summary>The first word that a successful call returns; null where there is none.</summary>
    public UInt256? Word => Failure is null && Output.Length >= UInt256.Length
        ? UInt256.FromBigEndian(Output.Span[..UInt256.Length])
        : null;

    /// <summary>Why a token rejects a call. Some tokens return false instead of reverting, some nothing.</summary>
    public string? TokenFailure => Failure ?? (Output.IsEmpty || Word == UInt256.One ? null : "it returns false");
}
