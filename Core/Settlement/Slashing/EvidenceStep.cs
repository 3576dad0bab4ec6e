using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Slashing;

/// <summary>What became of evidence that was to be brought to L1.</summary>
public abstract record EvidenceStep
{
    private EvidenceStep(Address offender, Duty position)
    {
        Offender = offender;
        Position = position;
    }

    /// <summary>Who signed two messages.</summary>
    public Address Offender { get; }

    /// <summary>Where.</summary>
    public Duty Position { get; }

    /// <summary>The contract took stake for it.</summary>
    public sealed record Punished : EvidenceStep
    {
        internal Punished(Address offender, Duty position, Hash256 transaction, UInt256 amount)
            : base(offender, position) => (Transaction, Amount) = (transaction, amount);

        /// <summary>The L1 transaction.</summary>
        public Hash256 Transaction { get; }

        /// <summary>Wei taken.</summary>
        public UInt256 Amount { get; }
    }

    /// <summary>It did not get there, and is tried again.</summary>
    public sealed record Delayed : EvidenceStep
    {
        internal Delayed(Address offender, Duty position, string reason, TimeSpan wait)
            : base(offender, position) => (Reason, Wait) = (reason, wait);

        /// <summary>Why, such as a price above the ceiling.</summary>
        public string Reason { get; }

        /// <summary>Time until the next attempt.</summary>
        public TimeSpan Wait { get; }
    }

    /// <summary>Nobody can be punished for it any more: the stake is withdrawn, or used up.</summary>
    public sealed record Useless : EvidenceStep
    {
        internal Useless(Address offender, Duty position, string reason)
            : base(offender, position) => Reason = reason;

        /// <summary>Why.</summary>
        public string Reason { get; }
    }
}
