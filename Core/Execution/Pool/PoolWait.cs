using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.Pool;

/// <summary>Why the next block cannot take a transaction that is in the pool.</summary>
public abstract record PoolWait
{
    private PoolWait()
    {
    }

    /// <summary>Cause and remedy, for the sender.</summary>
    public abstract string Message { get; }

    /// <summary>Its fee cap, or that of an earlier transaction of its sender, is below the base fee.</summary>
    /// <param name="Nonce">The first transaction that does not pay.</param>
    /// <param name="FeeCap">That one's max fee per gas, in wei.</param>
    /// <param name="BaseFee">Base fee of the next block, in wei.</param>
    public sealed record BelowBaseFee(ulong Nonce, UInt256 FeeCap, UInt256 BaseFee) : PoolWait
    {
        /// <inheritdoc/>
        public override string Message =>
            $"The fee cap of nonce {Nonce} is {EtherAmount.Gwei(FeeCap)}, and the base fee is "
            + $"{EtherAmount.Gwei(BaseFee)}. "
            + "Wait until the base fee falls, or replace that transaction with a higher fee cap.";
    }

    /// <summary>A transaction before it is missing.</summary>
    /// <param name="Nonce">The first missing nonce.</param>
    public sealed record NonceGap(ulong Nonce) : PoolWait
    {
        /// <inheritdoc/>
        public override string Message => $"The sender's transaction with nonce {Nonce} is missing. Send it.";
    }

    /// <summary>The balance does not cover it together with the transactions before it.</summary>
    /// <param name="Nonce">The first transaction that is not covered.</param>
    /// <param name="Balance">The sender's balance in wei.</param>
    public sealed record Unfunded(ulong Nonce, UInt256 Balance) : PoolWait
    {
        /// <inheritdoc/>
        public override string Message =>
            $"The sender's {EtherAmount.Text(Balance)} do not cover its transactions up to nonce {Nonce}. "
            + "Fund the account.";
    }
}
