using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.Slashing;

/// <summary>What became of a locked checkpoint that does not come.</summary>
public abstract record WithholdingStep
{
    private WithholdingStep(ulong slot) => Slot = slot;

    /// <summary>Slot of the checkpoint.</summary>
    public ulong Slot { get; }

    /// <summary>L1 knows now that it is missing.</summary>
    public sealed record Called : WithholdingStep
    {
        internal Called(ulong slot, Hash256 transaction)
            : base(slot) => Transaction = transaction;

        /// <summary>The L1 transaction.</summary>
        public Hash256 Transaction { get; }
    }

    /// <summary>A proposer that could have posted it has paid.</summary>
    public sealed record Punished : WithholdingStep
    {
        internal Punished(ulong slot, Address proposer, Hash256 transaction, UInt256 amount)
            : base(slot) => (Proposer, Transaction, Amount) = (proposer, transaction, amount);

        /// <summary>The proposer.</summary>
        public Address Proposer { get; }

        /// <summary>The L1 transaction.</summary>
        public Hash256 Transaction { get; }

        /// <summary>Wei taken.</summary>
        public UInt256 Amount { get; }
    }

    /// <summary>A proposer has nothing to pay with, or has paid for another checkpoint of that time.</summary>
    public sealed record Useless : WithholdingStep
    {
        internal Useless(ulong slot, Address proposer, string reason)
            : base(slot) => (Proposer, Reason) = (proposer, reason);

        /// <summary>The proposer.</summary>
        public Address Proposer { get; }

        /// <summary>Why.</summary>
        public string Reason { get; }
    }

    /// <summary>It did not get to L1, and is tried again.</summary>
    public sealed record Delayed : WithholdingStep
    {
        internal Delayed(ulong slot, string reason, TimeSpan wait)
            : base(slot) => (Reason, Wait) = (reason, wait);

        /// <summary>Why.</summary>
        public string Reason { get; }

        /// <summary>Time until the next attempt.</summary>
        public TimeSpan Wait { get; }
    }
}
