namespace Cloud.Cli.Funds;

/// <summary>A chain's JSON-RPC gave no usable answer.</summary>
/// <param name="refusal">What to tell the user.</param>
internal sealed class ChainException(Refusal refusal) : IOException(refusal.Cause)
{
    /// <summary>What to tell the user.</summary>
    public Refusal Refusal { get; } = refusal;
}
