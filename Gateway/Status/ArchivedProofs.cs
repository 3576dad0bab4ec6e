using System.Collections.Immutable;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Blocks;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Chain;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;
using Cloud.Storage.Records;

namespace Cloud.Gateway.Status;

/// <summary>Proofs of checkpointed transactions of any age. Thread-safe.</summary>
/// <remarks>
/// It stores the producer's signature of each block with transactions, and the chunk hashes of its checkpoint. The
/// block comes from the node, and the places on L1 from the watcher. Blobs have all of it except the signature.
/// </remarks>
internal sealed class ArchivedProofs(StatusArchive? archive, SettlementBook settlement, ReplicaNode node) : IDisposable
{
    // Checking and decoding blobs takes a core, and anybody may ask for a proof.
    private readonly SemaphoreSlim _fetching = new(1, 1);

    // A block from blobs must not replace the signed record that arrives meanwhile.
    private readonly Lock _adding = new();

    /// <summary>Whether this gateway proves checkpointed transactions that have left its memory.</summary>
    public bool IsAvailable => archive is not null && settlement.L1 is not null;

    /// <summary>Stores a checkpoint that has landed, with its chunks in order.</summary>
    public void Add(ulong number, CheckpointHeader header, IReadOnlyList<ChunkRecord> chunks) => Add(
        number,
        header,
        [.. chunks.Select(static chunk => chunk.Hash ?? default)],
        [.. from chunk in chunks
            where chunk.Transactions > 0 && chunk.IsSealed
            select (new BlockId(chunk.Number, chunk.BlockHash!.Value),
                new StoredChunk(header.Hash, chunk.Producer, chunk.IsLast, chunk.Signature))]);

    /// <summary>Stores a block's checkpoint from its blobs, if L1 has it and the archive lacks it.</summary>
    public async Task FetchAsync(BlockView block, CancellationToken cancellationToken)
    {
        if (!IsAvailable || block.Number > node.View.Tips.Checkpointed.Number || Has(block))
        {
            return;
        }

        await _fetching.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            // A block's timestamp is the start of its chunk, rounded down to a second.
            DateTimeOffset inFrame = DateTimeOffset.FromUnixTimeSeconds((long)block.Header.Timestamp + 1).AddTicks(-1);
            if (!Has(block)
                && node.Timetable.Consensus.BuildingSlotAt(inFrame) is { } slot
                && await settlement.L1!.ReadSlotAsync(slot, cancellationToken).ConfigureAwait(false) is { } read)
            {
                ChunkHeader[] chunks = [.. read.Data.Chunks.Select(static chunk => chunk.Header)];
                Add(
                    read.Number,
                    read.Data.Header,
                    [.. chunks.Select(static chunk => chunk.Hash)],
                    [.. from chunk in chunks
                        where !chunk.Transactions.IsEmpty
                        select (new BlockId(chunk.Block.Number, chunk.Block.ComputeHash()),
                            new StoredChunk(read.Data.Header.Hash, chunk.Producer, chunk.IsLast, default))]);
            }
        }
        finally
        {
            _fetching.Release();
        }
    }

    public void Dispose() => _fetching.Dispose();

    /// <summary>The rungs up to a status without certificates, from proposed on if the chunk is signed.</summary>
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

        ProofRung.Proposed proposed = Proposed(new ChunkProposal(node.Genesis.Context, header, chunk.Signature), found);
        bool isSigned = chunk.Signature != default;
        List<ProofRung> rungs = isSigned ? [proposed] : [];
        if (top >= TransactionState.Checkpointed)
        {
            L1Anchor landed =
                AnchorIn(posted.Block) with { Transaction = posted.Transaction, BlobHashes = trace.Blobs };
            rungs.Add(new ProofRung.Checkpointed(checkpoint, hashes, null, landed)
            {
                UnsignedChunk = isSigned ? null : proposed,
            });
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

    private void Add(
        ulong number, CheckpointHeader header, ImmutableArray<Hash256> hashes, (BlockId, StoredChunk)[] blocks)
    {
        if (archive is null || blocks.Length == 0 || !header.CommitsTo(hashes.AsSpan()))
        {
            return;
        }

        archive.Put(RecordKey.Of(StatusArchive.Checkpoints, header.Hash), RecordFields.Encode(writer =>
        {
            writer.Write(number);
            writer.WriteData(header.Encode());
            writer.WriteList(hashes, RecordFields.WriteHash);
        }));
        lock (_adding)
        {
            foreach ((BlockId block, StoredChunk chunk) in blocks)
            {
                if (chunk.Signature != default || FindChunk(block)?.Checkpoint != header.Hash)
                {
                    archive.Put(RecordKey.Of(StatusArchive.Chunks, block.Number), chunk.Encode(block.Hash));
                }
            }
        }
    }

    /// <summary>A repair can have kept one of the two records without the other.</summary>
    private bool Has(BlockView block) => FindChunk(new BlockId(block.Number, block.Hash)) is { } chunk
        && archive!.Find(RecordKey.Of(StatusArchive.Checkpoints, chunk.Checkpoint)) is not null;

    private StoredChunk? FindChunk(BlockId block) =>
        archive?.Find(RecordKey.Of(StatusArchive.Chunks, block.Number)) is { } stored
            ? RecordFields.Decode(stored, reader => reader.ReadHash() != block.Hash ? null : new StoredChunk(
                reader.ReadHash(),
                reader.ReadAddress(),
                reader.ReadBoolean(),
                new Signature(reader.ReadUInt256(), reader.ReadUInt256(), reader.ReadByte())))
            : null;

    /// <summary>What a chunk has besides its block. The signature is zero for a chunk from blobs.</summary>
    private sealed record StoredChunk(Hash256 Checkpoint, Address Producer, bool IsLast, Signature Signature)
    {
        public byte[] Encode(Hash256 block) => RecordFields.Encode(writer =>
        {
            writer.WriteHash(block);
            writer.WriteHash(Checkpoint);
            writer.WriteAddress(Producer);
            writer.Write(IsLast);
            writer.WriteUInt256(Signature.R);
            writer.WriteUInt256(Signature.S);
            writer.Write(Signature.YParity);
        });
    }
}
