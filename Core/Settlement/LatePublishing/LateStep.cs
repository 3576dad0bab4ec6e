using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.LatePublishing;

/// <summary>What became of a locked checkpoint that was to be posted in place of its proposer.</summary>
public abstract record LateStep
{
    private LateStep(ulong slot) => Slot = slot;

    /// <summary>Its slot.</summary>
    public ulong Slot { get; }

    /// <summary>It is on L1.</summary>
    public sealed record Posted : LateStep
    {
        internal Posted(ulong slot, Hash256 transaction, ulong gasUsed)
            : base(slot) => (Transaction, GasUsed) = (transaction, gasUsed);

        /// <summary>The L1 transaction.</summary>
        public Hash256 Transaction { get; }

        /// <summary>Its gas.</summary>
        public ulong GasUsed { get; }

        /// <summary>What the transaction did, as the end of a sentence about the locked checkpoint.</summary>
        internal string Deed { get; init; } = "was posted in its proposer's place";
    }

    /// <summary>It is not there, and is tried again.</summary>
    public sealed record Delayed : LateStep
    {
        internal Delayed(ulong slot, string reason, TimeSpan wait)
            : base(slot) => (Reason, Wait) = (reason, wait);

        /// <summary>Why, such as a price above the ceiling, or the contract's rule.</summary>
        public string Reason { get; }

        /// <summary>Time until the next attempt.</summary>
        public TimeSpan Wait { get; }
    }
}
