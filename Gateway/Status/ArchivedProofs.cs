using System.Collections.Immutable;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Blocks;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Chain;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;
using Cloud.Storage.Records;

namespace Cloud.Gateway.Status;

/// <summary>Proofs of checkpointed transactions of any age. Thread-safe.</summary>
/// <remarks>
/// It stores only what is nowhere else: the producer's signature of each block with transactions, and the chunk hashes
/// of its checkpoint. The block comes from the node, and the places on L1 from the watcher.
/// </remarks>
internal sealed class ArchivedProofs(StatusArchive? archive, SettlementBook settlement, SigningContext context)
{
    /// <summary>Stores a checkpoint that has landed, with its chunks in order.</summary>
    public void Add(ulong number, CheckpointHeader header, IReadOnlyList<ChunkRecord> chunks)
    {
        // Blobs carry no signatures, so a chunk that was read from L1 has none.
        ChunkRecord[] signed = [.. chunks.Where(static chunk => chunk.Transactions > 0 && chunk.Signature != default)];
        ImmutableArray<Hash256> hashes = [.. chunks.Select(static chunk => chunk.Hash ?? default)];
        if (archive is null || signed.Length == 0 || !header.CommitsTo(hashes.AsSpan()))
        {
            return;
        }

        archive.Put(RecordKey.Of(StatusArchive.Checkpoints, header.Hash), RecordFields.Encode(writer =>
        {
            writer.Write(number);
            writer.WriteData(header.Encode());
            writer.WriteList(hashes, RecordFields.WriteHash);
        }));
        foreach (ChunkRecord chunk in signed)
        {
            archive.Put(RecordKey.Of(StatusArchive.Chunks, chunk.Number), RecordFields.Encode(writer =>
            {
                writer.WriteHash(chunk.BlockHash!.Value);
                writer.WriteHash(header.Hash);
                writer.WriteAddress(chunk.Producer);
                writer.Write(chunk.IsLast);
                writer.WriteUInt256(chunk.Signature.R);
                writer.WriteUInt256(chunk.Signature.S);
                writer.Write(chunk.Signature.YParity);
            }));
        }
    }

    /// <summary>Whether the transactions of a block can be proven from here.</summary>
    public bool Has(BlockId block) => settlement.L1 is not null && FindChunk(block) is not null;

    /// <summary>The rungs from proposed up to a status, without certificates; none if unknown.</summary>
    public ImmutableArray<ProofRung> Find(TransactionView found, TransactionState top)
    {
        BlockView block = found.Block;
        if (FindChunk(new BlockId(block.Number, block.Hash)) is not { } chunk
            || archive!.Find(RecordKey.Of(StatusArchive.Checkpoints, chunk.Checkpoint)) is not { } stored)
        {
            return [];
        }

        (ulong number, byte[] encoded, ImmutableArray<Hash256> hashes) = RecordFields.Decode(
            stored, static reader => (reader.ReadUInt64(), reader.ReadData(), reader.ReadList(RecordFields.ReadHash)));
        CheckpointHeader checkpoint = ((Decoded<CheckpointHeader>.Ok)CheckpointHeader.Decode(encoded)).Value;
        ChunkHeader header = new(
            checkpoint.Slot,
            chunk.Producer,
            (uint)(block.Number - checkpoint.FirstBlock),
            chunk.IsLast,
            checkpoint.InHash,
            block.Header,
            [.. block.Transactions.Select(static transaction => transaction.Hash)]);
        if (header.Hash != hashes[(int)header.Index]
            || settlement.L1?.Watcher.FindCheckpoint(number) is not { Posted: var posted } trace
            || posted.Record.PayloadHash != checkpoint.Hash)
        {
            return [];
        }

        List<ProofRung> rungs = [Proposed(new ChunkProposal(context, header, chunk.Signature), found)];
        if (top >= TransactionState.Checkpointed)
        {
            L1Anchor landed =
                AnchorIn(posted.Block) with { Transaction = posted.Transaction, BlobHashes = trace.Blobs };
            rungs.Add(new ProofRung.Checkpointed(checkpoint, hashes, null, landed));
        }

        if (top >= TransactionState.Proven && trace.ProvenIn is { } provenIn)
        {
            rungs.Add(new ProofRung.Proven(AnchorIn(provenIn)));
            rungs.AddRange(top >= TransactionState.Finalized ? [new ProofRung.Finalized(AnchorIn(provenIn))] : []);
        }

        return [.. rungs];

        L1Anchor AnchorIn(L1BlockRef at) => new(number, checkpoint.Hash, at.Number, at.Hash, null, []);
    }

    /// <summary>The rung that shows a transaction and its receipt in a signed chunk.</summary>
    public static ProofRung.Proposed Proposed(ChunkProposal proposal, TransactionView found) => new(
        proposal,
        found.Index,
        found.Receipt.Encode(),
        OrderedTrie.Prove(
            found.Block.Receipts, static (receipt, writer) => receipt.WriteEnvelope(writer), found.Index));

    private SignedChunk? FindChunk(BlockId block) =>
        archive?.Find(RecordKey.Of(StatusArchive.Chunks, block.Number)) is { } stored
            ? RecordFields.Decode(stored, reader => reader.ReadHash() != block.Hash ? null : new SignedChunk(
                reader.ReadHash(),
                reader.ReadAddress(),
                reader.ReadBoolean(),
                new Signature(reader.ReadUInt256(), reader.ReadUInt256(), reader.ReadByte())))
            : null;

    private sealed record SignedChunk(Hash256 Checkpoint, Address Producer, bool IsLast, Signature Signature);
}
