using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Protocol.Proofs;

/// <summary>What shows that a transaction has reached a status. The cases are in the order of the ladder (design, section 1).</summary>
public abstract record ProofRung
{
    private ProofRung()
    {
    }

    /// <summary>The status's name.</summary>
    public abstract string Status { get; }

    /// <summary>When the status was reached here; null where it is not known. Nothing proves it.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>The transaction is in a batch that a quorum has stored. A proof of its own: the batch may be of another committee than the block.</summary>
    /// <param name="Certificate">The quorum's word.</param>
    /// <param name="Transactions">Hashes of all transactions of the batch.</param>
    /// <param name="Keys">The signers' keys, where the certificate is an aggregate.</param>
    public sealed record Stored(BatchCertificate Certificate, ImmutableArray<Hash256> Transactions, ImmutableArray<BlsKey> Keys) : ProofRung
    {
        /// <inheritdoc/>
        public override string Status => "stored";
    }

    /// <summary>The transaction is in a batch of a list that the committee has accepted. A proof of its own.</summary>
    /// <param name="List">The list's certificate.</param>
    /// <param name="Batches">Hashes of all batches of the list.</param>
    /// <param name="Certificate">The batch's certificate. Only its header counts: the list's voters checked it.</param>
    /// <param name="Transactions">Hashes of all transactions of the batch.</param>
    /// <param name="Keys">The voters' keys, where the list's certificate is an aggregate.</param>
    public sealed record Ordered(
        BatchCertificate List,
        ImmutableArray<Hash256> Batches,
        BatchCertificate Certificate,
        ImmutableArray<Hash256> Transactions,
        ImmutableArray<BlsKey> Keys) : ProofRung
    {
        /// <inheritdoc/>
        public override string Status => "ordered";
    }

    /// <summary>The transaction is in a flashblock that its producer signed.</summary>
    /// <param name="Flashblock">The flashblock.</param>
    public sealed record Preconfirmed(Flashblock Flashblock) : ProofRung
    {
        /// <inheritdoc/>
        public override string Status => "preconfirmed";
    }

    /// <summary>The transaction is in a sealed chunk that its producer signed.</summary>
    /// <param name="Chunk">The chunk, without bodies.</param>
    /// <param name="TransactionIndex">Place of the transaction in it.</param>
    /// <param name="Receipt">The transaction's receipt, as the receipts root commits to it; empty where it is not shown.</param>
    /// <param name="ReceiptNodes">Merkle path of the receipt: RLP of the nodes from the block's receipts root down.</param>
    public sealed record Proposed(ChunkProposal Chunk, int TransactionIndex, Bytes Receipt, ImmutableArray<Bytes> ReceiptNodes) : ProofRung
    {
        /// <inheritdoc/>
        public override string Status => "proposed";
    }

    /// <summary>A quorum of the committee signed the chunk.</summary>
    /// <param name="Certificate">Their signatures.</param>
    public sealed record Attested(ChunkCertificate Certificate) : ProofRung
    {
        /// <inheritdoc/>
        public override string Status => "attested";
    }

    /// <summary>A quorum of the committee signed the open chunk up to the transaction's flashblock or beyond.</summary>
    /// <param name="Certificate">Their signatures on the block as if it ended there.</param>
    /// <param name="Header">That block's header.</param>
    /// <param name="TransactionIndex">Place of the transaction in it.</param>
    /// <param name="TransactionNodes">Merkle path of the transaction: RLP of the nodes from the block's transactions root down.</param>
    public sealed record AttestedFlashblock(FlashblockCertificate Certificate, BlockHeader Header, int TransactionIndex, ImmutableArray<Bytes> TransactionNodes) : ProofRung
    {
        /// <inheritdoc/>
        public override string Status => "attested";
    }

    /// <summary>A quorum has committed a proposal whose chain has the chunk.</summary>
    /// <remarks>A proof of its own: the committee may be a later one, and an adopted chunk is unsigned.</remarks>
    /// <param name="Certificate">The proposal with the commits.</param>
    /// <param name="Headers">The proposal's head and its parents, down to the checkpoint with the chunk.</param>
    /// <param name="Chunks">Hashes of that checkpoint's chunks in order.</param>
    /// <param name="Chunk">The chunk, whose signature does not count.</param>
    internal sealed record Committed(
        ViewCertificate Certificate,
        ImmutableArray<CheckpointHeader> Headers,
        ImmutableArray<Hash256> Chunks,
        Proposed Chunk) : ProofRung
    {
        /// <summary>The most headers of a proof.</summary>
        internal const int MaxHeaders = 1024;

        /// <inheritdoc/>
        public override string Status => "committed";
    }

    /// <summary>The chunk is part of a checkpoint that a quorum of the committee voted to lock.</summary>
    /// <param name="Certificate">The checkpoint with their votes.</param>
    /// <param name="Chunks">Hashes of the slot's chunks in order, to which the checkpoint commits.</param>
    public sealed record Locked(LockCertificate Certificate, ImmutableArray<Hash256> Chunks) : ProofRung
    {
        /// <inheritdoc/>
        public override string Status => "locked";

        /// <summary>The lock with the signatures of its blobs, which a call on L1 needs; null for none.</summary>
        /// <remarks>Verifiers do not check it. The contract does.</remarks>
        public LockCertificate? WholeLock { get; init; }

        /// <summary>The checkpoint's first certificate; null for none.</summary>
        /// <remarks>Verifiers do not check it. It contradicts the blobs of another checkpoint of the slot.</remarks>
        public CheckpointCertificate? Attestations { get; init; }
    }

    /// <summary>The chunk is part of a checkpoint on L1.</summary>
    /// <param name="Header">The checkpoint; L1 has its hash.</param>
    /// <param name="Chunks">Hashes of the slot's chunks in order, to which the header commits.</param>
    /// <param name="Certificate">The committee's signatures of the checkpoint; null where they are only in the blob.</param>
    /// <param name="L1">Where L1 shows it.</param>
    public sealed record Checkpointed(CheckpointHeader Header, ImmutableArray<Hash256> Chunks, CheckpointCertificate? Certificate, L1Anchor L1) : ProofRung
    {
        /// <inheritdoc/>
        public override string Status => "checkpointed";

        /// <summary>The chunk with a zero signature, in a proof that starts with this rung; else null.</summary>
        /// <remarks>Blobs do not carry the producer's signature. The header on L1 commits to the chunk.</remarks>
        public Proposed? UnsignedChunk { get; init; }
    }

    /// <summary>The checkpoint is proven on L1.</summary>
    /// <param name="L1">Where L1 shows it.</param>
    public sealed record Proven(L1Anchor L1) : ProofRung
    {
        /// <inheritdoc/>
        public override string Status => "proven";
    }

    /// <summary>In a final L1 block, the proof has outlasted its challenge period without a veto.</summary>
    /// <param name="L1">Where L1 shows it.</param>
    public sealed record Finalized(L1Anchor L1) : ProofRung
    {
        /// <inheritdoc/>
        public override string Status => "finalized";
    }
}
