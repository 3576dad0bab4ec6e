using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Inclusion;

namespace Cloud.Execution.Pool;

/// <summary>A transaction in the pool. Everything that can change is guarded by the pool's lock.</summary>
internal sealed class PoolEntry(Transaction transaction, Address sender, in UInt256 cost, in InclusionTerms terms)
{
    public Transaction Transaction { get; } = transaction;

    public Address Sender { get; } = sender;

    /// <summary>Most that it can cost in wei; the largest number where that has more than 256 bits.</summary>
    public UInt256 Cost { get; } = cost;

    /// <summary>The wei that its sender must have for it to be pending. Inside a bundle the trial decides.</summary>
    public UInt256 Reserved => IsInsideBundle ? UInt256.Zero : Cost;

    /// <summary>Whether it runs after another transaction of its bundle, which may fund it.</summary>
    public bool IsInsideBundle => Conditions is { Bundle: [var first, ..] } && first.Hash != Transaction.Hash;

    /// <summary>Accounts that it delegates (EIP-7702).</summary>
    public ImmutableArray<Address> Authorities { get; } = transaction.RecoverAuthorities();

    /// <summary>The block or state that it was made against; null for any.</summary>
    public Hash256? Anchor { get; set; } = terms.Anchor;

    /// <summary>When it may be included; null for always.</summary>
    public Conditions? Conditions { get; set; } = terms.Conditions;

    /// <summary>Whether only members may see it: a stranger could send it without its conditions.</summary>
    public bool IsPrivate => Flashblock is null && Conditions is { HasPlainCopy: false };

    /// <summary>What is left of its ranges after a failure; null if it has not failed.</summary>
    public ImmutableArray<InclusionRange>? RangesLeft { get; set; }

    /// <summary>The ranges in which it is still to be tried; none without conditions.</summary>
    public ImmutableArray<InclusionRange> Ranges => RangesLeft ?? Conditions?.Ranges ?? [];

    /// <summary>Where its conditions come from.</summary>
    public TermsOrigin Origin { get; set; }

    /// <summary>Whose <see cref="FailureBudget"/> it uses: its sender's, or its sponsor's if it lacks funds.</summary>
    public Address Payer { get; set; } = sender;

    /// <summary>Whether it counts against its payer's <see cref="FailureBudget"/>.</summary>
    public bool IsCharged { get; set; }

    /// <summary>Whether the pool has had it, or its sponsor's transaction, before: anybody can send it.</summary>
    public bool IsRepeat { get; set; }

    /// <summary>Whether a certified batch has held it.</summary>
    public bool WasBundled { get; set; }

    /// <summary>Gas that its first submission has paid ahead for copies.</summary>
    public ulong Prepaid { get; set; }

    public ulong Nonce => Transaction.Nonce;

    /// <summary>The bytes of it and its conditions. It may change only while it is in no chain.</summary>
    public int Size { get; set; } = transaction.Raw.Length + (terms.Conditions?.Encoded.Length ?? 0);

    /// <summary>Order of arrival: among equal tips the lower one goes first.</summary>
    public long Sequence { get; set; }

    /// <summary>Timestamp of arrival, for expiry.</summary>
    public long AddedAt { get; set; }

    /// <summary>Whether it can run now.</summary>
    public bool IsPending { get; set; }

    /// <summary>The status that observers were last told of; null before the first.</summary>
    public PoolStatus? Announced { get; set; }

    /// <summary>Not null while it is in a flashblock.</summary>
    public PoolStatus.InFlashblock? Flashblock { get; set; }

    /// <summary>Neighbours in order of arrival.</summary>
    public PoolEntry? Older { get; set; }

    /// <inheritdoc cref="Older"/>
    public PoolEntry? Newer { get; set; }

    public PoolStatus Status => Flashblock ?? (IsPending ? PoolStatus.Pending.Instance : (PoolStatus)PoolStatus.Queued.Instance);
}
