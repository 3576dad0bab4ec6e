using System.Collections.Immutable;
using Cloud.Protocol.Batches;
using Cloud.Replica.ForkChoice;

namespace Cloud.Replica.Statuses;

/// <summary>Where a transaction is, with what shows it. The cases are in order: each promises more than the one before.</summary>
public abstract record TransactionStatus
{
    private TransactionStatus()
    {
    }

    /// <summary>The place in the order; 0 for dropped, which promises nothing. Stored shares that of pending and locked that of attested, for programs that know neither.</summary>
    public abstract int Level { get; }

    /// <summary>The place in the order in which stored and locked have their own. Its numbers mean nothing else.</summary>
    public virtual int Order => 2 * Level;

    /// <summary>Whether another status promises more.</summary>
    public bool IsBelow(TransactionStatus other) =>
        Order < other.Order || (Order == other.Order && other is Ordered && this is not Ordered);

    /// <summary>The pool has given it up.</summary>
    /// <param name="Reason">Why, for the user.</param>
    public sealed record Dropped(string Reason) : TransactionStatus
    {
        /// <summary>The status of a transaction whose bytes the node has lost.</summary>
        public static Dropped Lost { get; } = new("The node has lost it. Send it again.");

        /// <inheritdoc/>
        public override int Level => 0;
    }

    /// <summary>In the pool.</summary>
    public sealed record Pending : TransactionStatus
    {
        internal static readonly Pending Instance = new();

        /// <inheritdoc/>
        public override int Level => 1;
    }

    /// <summary>In a batch that a quorum of the committee has on disk. Not executed yet.</summary>
    /// <param name="Certificate">The quorum's word.</param>
    /// <param name="Transactions">Hashes of all transactions of the batch.</param>
    public record Stored(BatchCertificate Certificate, ImmutableArray<Hash256> Transactions) : TransactionStatus
    {
        /// <inheritdoc/>
        public override int Level => 1;

        /// <inheritdoc/>
        public override int Order => (2 * Level) + 1;
    }

    /// <summary>In a batch of a list that the committee has accepted. Not executed yet.</summary>
    /// <remarks>It is a kind of stored, with the same level and order, for programs that do not know it.</remarks>
    /// <param name="Certificate">The certificate of its batch.</param>
    /// <param name="Transactions">Hashes of all transactions of the batch.</param>
    /// <param name="List">The certificate of the list.</param>
    /// <param name="Batches">Hashes of all batches of the list.</param>
    public sealed record Ordered(
        BatchCertificate Certificate,
        ImmutableArray<Hash256> Transactions,
        BatchCertificate List,
        ImmutableArray<Hash256> Batches) : Stored(Certificate, Transactions);

    /// <summary>In a flashblock that its producer signed.</summary>
    /// <param name="Slot">The slot.</param>
    /// <param name="Chunk">Index of the chunk in the slot.</param>
    /// <param name="Flashblock">Index of the flashblock in the chunk.</param>
    /// <param name="PayloadHash">What the producer signed.</param>
    public sealed record Preconfirmed(ulong Slot, uint Chunk, uint Flashblock, Hash256 PayloadHash) : TransactionStatus
    {
        /// <inheritdoc/>
        public override int Level => 2;
    }

    /// <summary>In a sealed chunk that was re-executed here.</summary>
    /// <param name="Place">Where.</param>
    public sealed record Proposed(TransactionPlace Place) : TransactionStatus
    {
        /// <inheritdoc/>
        public override int Level => 3;
    }

    /// <summary>In a chunk that a quorum of the committee signed, whole or up to a flashblock while it was built.</summary>
    /// <param name="Place">Where. As long as the chunk is not sealed, its hash is zero and the block is the one that the quorum signed.</param>
    public sealed record Attested(TransactionPlace Place) : TransactionStatus
    {
        /// <summary>The flashblock up to which the quorum signed; null where it signed the chunk.</summary>
        public uint? Flashblock { get; init; }

        /// <inheritdoc/>
        public override int Level => 4;
    }

    /// <summary>In a checkpoint that a quorum of the committee has locked: whoever has the votes may publish it.</summary>
    /// <param name="Place">Where.</param>
    public sealed record Locked(TransactionPlace Place) : TransactionStatus
    {
        /// <inheritdoc/>
        public override int Level => 4;

        /// <inheritdoc/>
        public override int Order => (2 * Level) + 1;
    }

    /// <summary>In a checkpoint on L1. Its depth is the distance of <see cref="L1Proof.Block"/> to L1's head.</summary>
    /// <param name="Place">Where.</param>
    /// <param name="Proof">Where L1 shows it.</param>
    public sealed record Checkpointed(TransactionPlace Place, L1Proof Proof) : TransactionStatus
    {
        /// <inheritdoc/>
        public override int Level => 5;
    }

    /// <summary>In a proven checkpoint.</summary>
    /// <param name="Place">Where.</param>
    /// <param name="Proof">Where L1 shows it.</param>
    public sealed record Proven(TransactionPlace Place, L1Proof Proof) : TransactionStatus
    {
        /// <inheritdoc/>
        public override int Level => 6;
    }

    /// <summary>In a final L1 block, its proof has outlasted its challenge period without a veto.</summary>
    /// <param name="Place">Where.</param>
    /// <param name="Proof">Where L1 shows it.</param>
    public sealed record Finalized(TransactionPlace Place, L1Proof Proof) : TransactionStatus
    {
        /// <inheritdoc/>
        public override int Level => 7;
    }
}
