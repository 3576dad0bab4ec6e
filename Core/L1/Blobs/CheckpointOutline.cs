using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;

namespace Cloud.L1.Blobs;

/// <summary>A checkpoint in a body, of which only the header is decoded so far.</summary>
internal readonly ref struct CheckpointOutline
{
    // Bytes of a legacy transaction with nine fields of one byte, as an RLP string.
    private const int ShortestTransaction = 11;

    // The least that a signed transaction uses, because the floor of EIP-7623 applies after refunds.
    private const ulong TransactionGas = 21_000;

    private readonly RlpReader _chunks;
    private readonly int _count;

    private CheckpointOutline(CheckpointHeader header, RlpReader chunks, int count)
    {
        Header = header;
        _chunks = chunks;
        _count = count;
    }

    internal CheckpointHeader Header { get; }

    /// <summary>Reads what <see cref="CheckpointData.Encode()"/> has written.</summary>
    internal static BlobRefusal? Read(ReadOnlySpan<byte> body, out CheckpointOutline outline)
    {
        outline = default;
        RlpReader reader = new(body);
        if (!reader.TryReadList(out RlpReader fields) || !reader.TryEnd()
            || !fields.TryReadUInt64(out ulong version) || version != CheckpointData.Version)
        {
            return new BlobRefusal.BadBody("version", $"only {CheckpointData.Version} is known");
        }

        if (!fields.TryReadItem(out ReadOnlySpan<byte> header))
        {
            return new BlobRefusal.BadBody("header", fields.Error.ToString());
        }

        return fields.TryReadList(out RlpReader chunks) && fields.TryEnd() && chunks.TryCountItems(out int count)
            ? Create(header, chunks, count, out outline)
            : new BlobRefusal.BadBody("chunks", fields.Error.ToString());
    }

    /// <summary>Reads what <see cref="CheckpointBody"/> has written: the chunks, and then the header.</summary>
    internal static BlobRefusal? ReadStream(ReadOnlySpan<byte> body, out CheckpointOutline outline)
    {
        outline = default;
        RlpReader items = new(body);
        for (int count = 0; items.TryReadItem(out ReadOnlySpan<byte> item); count++)
        {
            if (items.IsAtEnd)
            {
                return Create(item, new RlpReader(body), count, out outline);
            }
        }

        return new BlobRefusal.BadBody("chunks", items.Error.ToString());
    }

    /// <summary>Decodes the chunks, if they are those that the header names.</summary>
    /// <param name="boundsByGas">Whether to refuse more transactions than a block's gas can have paid for.</param>
    internal BlobResult<CheckpointData> Unpack(bool boundsByGas)
    {
        List<ChunkData> chunks = [];
        return ReadChunks(boundsByGas, chunks) is { } refusal
            ? new BlobResult<CheckpointData>.Refused(refusal)
            : new BlobResult<CheckpointData>.Ok(new CheckpointData(Header, [.. chunks]));
    }

    /// <summary>Checks the chunks against the header, and keeps no transaction.</summary>
    internal BlobRefusal? Check() => ReadChunks(boundsByGas: false, null);

    private static BlobRefusal? Create(
        ReadOnlySpan<byte> header, RlpReader chunks, int count, out CheckpointOutline outline)
    {
        outline = default;
        Decoded<CheckpointHeader> decoded = CheckpointHeader.Decode(header);
        if (decoded is not Decoded<CheckpointHeader>.Ok ok)
        {
            return new BlobRefusal.BadHeader(((Decoded<CheckpointHeader>.Refused)decoded).Reason);
        }

        outline = new CheckpointOutline(ok.Value, chunks, count);
        return count > CheckpointData.MaxChunks ? new BlobRefusal.TooLarge(count, CheckpointData.MaxChunks) : null;
    }

    private BlobRefusal? ReadChunks(bool boundsByGas, List<ChunkData>? kept)
    {
        // The header vouches for the blocks' gas through blockHash, so no transaction is touched before that holds.
        BlockHeader[] blocks = new BlockHeader[_count];
        if ((ReadBlocks(boundsByGas, blocks) ?? CheckpointData.CheckBlocks(Header, blocks)) is { } refusal)
        {
            return refusal;
        }

        RlpReader list = _chunks;
        Hash256[] chunks = new Hash256[_count];
        for (int i = 0; i < _count && list.TryReadList(out RlpReader fields); i++)
        {
            RawChunk raw = new(fields);
            ImmutableArray<Bytes>.Builder? bodies =
                kept is null ? null : ImmutableArray.CreateBuilder<Bytes>(raw.Count);
            ImmutableArray<Hash256>.Builder hashes = ImmutableArray.CreateBuilder<Hash256>(raw.Count);
            RlpReader items = raw.Transactions;
            while (hashes.Count < raw.Count)
            {
                if (!items.TryReadString(out ReadOnlySpan<byte> transaction))
                {
                    return new BlobRefusal.BadBody($"chunk {i}", items.Error.ToString());
                }

                bodies?.Add(Bytes.CopyOf(transaction));
                hashes.Add(Keccak256.Hash(transaction));
            }

            ChunkHeader chunk =
                new(Header.Slot, raw.Producer, (uint)i, raw.IsLast, Header.InHash, blocks[i], hashes.MoveToImmutable());
            chunks[i] = chunk.Hash;
            kept?.Add(new ChunkData(chunk, bodies!.MoveToImmutable()));
        }

        return CheckpointData.CheckHashes(Header, chunks);
    }

    private BlobRefusal? ReadBlocks(bool boundsByGas, BlockHeader[] blocks)
    {
        RlpReader list = _chunks;
        for (int i = 0; i < blocks.Length; i++)
        {
            if (!list.TryReadList(out RlpReader fields) || new RawChunk(fields) is not { IsWhole: true } raw)
            {
                return new BlobRefusal.BadBody($"chunk {i}", "its fields are not there");
            }

            if (BlockHeader.TryDecode(raw.Block, out BlockHeader? block) is { } reason)
            {
                return new BlobRefusal.BadBody($"chunk {i}", reason.Message);
            }

            if (raw.Count > MessageLimits.MaxTransactionsPerChunk)
            {
                return new BlobRefusal.TooLarge(raw.Count, MessageLimits.MaxTransactionsPerChunk);
            }

            if (raw.Count > raw.Length / ShortestTransaction)
            {
                return new BlobRefusal.BadBody($"chunk {i}", "it has more transactions than fit its bytes");
            }

            // A deposit that fails can use no gas.
            blocks[i] = block!;
            if (boundsByGas && raw.Count - DepositLimits.Default.Messages > (long)(blocks[i].GasUsed / TransactionGas))
            {
                return new BlobRefusal.BadBody($"chunk {i}", "it has more transactions than its gas pays for");
            }
        }

        return null;
    }

    /// <summary>A chunk's fields, as views of the body.</summary>
    private readonly ref struct RawChunk
    {
        internal readonly Address Producer;
        internal readonly bool IsLast;
        internal readonly ReadOnlySpan<byte> Block;
        internal readonly RlpReader Transactions;
        internal readonly int Count;
        internal readonly int Length;
        internal readonly bool IsWhole;

        internal RawChunk(RlpReader fields)
        {
            IsWhole = fields.TryReadAddress(out Producer) && fields.TryReadBoolean(out IsLast)
                && fields.TryReadItem(out Block) && fields.TryReadList(out Transactions) && fields.TryEnd()
                && Transactions.TryCountItems(out Count);
            Length = fields.Position;
        }
    }
}
