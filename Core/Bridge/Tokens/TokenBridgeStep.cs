using Cloud.Ethereum.Primitives;

namespace Cloud.Bridge.Tokens;

/// <summary>What lacks before a token can cross.</summary>
public abstract record TokenBridgeStep
{
    private TokenBridgeStep()
    {
    }

    /// <summary>A transaction that anybody may send.</summary>
    /// <param name="IsOnL1">Whether it is for L1; else it is for the L2.</param>
    /// <param name="To">Whom it calls.</param>
    /// <param name="Data">Its calldata.</param>
    /// <param name="Value">Wei that it sends.</param>
    /// <param name="GasLimit">Its gas up to Osaka, for a caller that does not estimate. Amsterdam needs more.</param>
    /// <param name="Purpose">What it does, for people.</param>
    public sealed record Send(bool IsOnL1, Address To, Bytes Data, UInt256 Value, ulong GasLimit, string Purpose)
        : TokenBridgeStep;

    /// <summary><see cref="TokenBridge.DeployerTransaction"/>, whose signer has its price by now.</summary>
    /// <param name="IsOnL1">Whether it is for L1; else it is for the L2.</param>
    public sealed record Publish(bool IsOnL1) : TokenBridgeStep;

    /// <summary>The L2's side has sent word to L1: that withdrawal has to be proven and delivered.</summary>
    /// <param name="Transaction">The L2 transaction with it.</param>
    public sealed record Open(Hash256 Transaction) : TokenBridgeStep;

    /// <summary>The block with the word to L1 is not sealed yet: there will be more to do in some seconds.</summary>
    public sealed record Wait : TokenBridgeStep;

    /// <summary>Nothing.</summary>
    public sealed record Ready : TokenBridgeStep;
}
