using Cloud.L1.Blobs;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;

namespace Cloud.Settlement.Promises;

/// <summary>A proof that promises a transaction a place in a chunk.</summary>
/// <param name="Proof">The proof.</param>
/// <param name="Slot">The chunk's slot.</param>
/// <param name="Chunk">Its index in the slot.</param>
public sealed record SignedPromise(TransactionProof Proof, ulong Slot, uint Chunk)
{
    /// <summary>The highest status that it shows.</summary>
    public string Status => Proof.Rungs[^1].Status;

    /// <summary>Its lock, with the signatures of the blobs if the proof has them; null if it shows none.</summary>
    public LockCertificate? Lock => Proof.Rungs.OfType<ProofRung.Locked>().FirstOrDefault() is { } locked
        ? locked.WholeLock?.Checkpoint == locked.Certificate.Checkpoint ? locked.WholeLock : locked.Certificate
        : null;

    /// <summary>The slot whose committee has signed it. A later slot's commits can make a chunk final.</summary>
    internal ulong SignedIn => Proof.Rungs is [ProofRung.Committed committed] ? committed.Certificate.View.Slot : Slot;

    /// <summary>Finds the promise in a valid proof.</summary>
    /// <param name="proof">The proof.</param>
    /// <returns>Null for a proof of <c>stored</c>, which promises no place.</returns>
    public static SignedPromise? Of(TransactionProof proof)
    {
        ArgumentNullException.ThrowIfNull(proof);
        return proof.Rungs.FirstOrDefault() switch
        {
            ProofRung.Preconfirmed { Flashblock.Payload: var shown } => new(proof, shown.Slot, shown.Chunk),
            ProofRung.Proposed { Chunk.Header: var chunk } => new(proof, chunk.Slot, chunk.Index),
            ProofRung.AttestedFlashblock { Certificate: var early } => new(proof, early.Slot, early.Chunk),
            ProofRung.Checkpointed { UnsignedChunk.Chunk.Header: { } chunk } => new(proof, chunk.Slot, chunk.Index),
            ProofRung.Committed { Chunk.Chunk.Header: var chunk } => new(proof, chunk.Slot, chunk.Index),
            _ => null,
        };
    }

    /// <summary>Whether a checkpoint of the slot has the promised chunk, or for a flashblock the transaction.</summary>
    internal bool IsKeptBy(CheckpointData checkpoint)
    {
        ChunkHeader? posted = checkpoint.Chunks.ElementAtOrDefault((int)Math.Min(Chunk, int.MaxValue))?.Header;
        return Proof.Rungs.OfType<ProofRung.Proposed>().FirstOrDefault() is { } proposed
            ? posted?.Hash == proposed.Chunk.Header.Hash

            // The slot can end with a committed chunk later, which changes the chunk's hash and not its block.
            : Proof.Rungs is [ProofRung.Committed committed]
            ? posted?.Block.ComputeHash() == committed.Chunk.Chunk.Header.Block.ComputeHash()
            : posted?.Transactions.Contains(Proof.Transaction) == true;
    }
}
