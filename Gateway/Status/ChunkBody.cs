using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Storage.Records;

namespace Cloud.Gateway.Status;

/// <summary>What grows with a chunk's load: its signed flashblocks, and each transaction's steps to attested.</summary>
/// <remarks>The flashblocks lack their transactions. Those are in the block, from which they are put back.</remarks>
internal sealed class ChunkBody
{
    /// <summary>About the bytes of memory that one takes.</summary>
    public const int FlashblockBytes = 1024, StepsBytes = 256;

    private const int OutlineLength = 10;

    private readonly List<Shown> _flashblocks = [];
    private readonly Dictionary<ulong, StatusHistory> _steps = [];

    private enum StepKind : byte
    {
        Pending,
        Stored,
        Ordered,
        Preconfirmed,
        Proposed,
        Attested,
    }

    /// <summary>Whether the disk lacks some of it.</summary>
    public bool IsChanged { get; set; }

    public long Bytes => ((long)_flashblocks.Count * FlashblockBytes) + ((long)_steps.Count * StepsBytes);

    /// <summary>The index of the newest flashblock; null for none.</summary>
    public uint? Newest => _flashblocks is [.., var last] ? last.Signed.Payload.Index : null;

    public ImmutableArray<FlashblockDocument> Flashblocks => [.. _flashblocks.Select(static one => one.Document)];

    /// <summary>What the producer signed with each flashblock.</summary>
    public IEnumerable<(Statement Statement, Ethereum.Crypto.Signature Signature)> Signatures =>
        from kept in _flashblocks
        let payload = kept.Signed.Payload
        let duty = Duty.Flashblock(payload.Slot, payload.Chunk, payload.Index)
        select (new Statement(duty, kept.Hash), kept.Signed.Signature);

    /// <summary>A few flashblocks, each with the transactions of those that are left out before it.</summary>
    public ImmutableArray<FlashblockDocument> Outline
    {
        get
        {
            int count = _flashblocks.Count, length = Math.Min(count, OutlineLength);
            return [.. Enumerable.Range(0, length).Select(i =>
            {
                (Shown first, Shown last) =
                    (_flashblocks[i * count / length], _flashblocks[((i + 1) * count / length) - 1]);
                return last.Document with { Transactions = last.End - first.First };
            })];
        }
    }

    public static ChunkBody Decode(byte[] stored) => RecordFields.Decode(StoredForm.Expand(stored), static reader =>
    {
        ChunkBody body = new();
        body._flashblocks.AddRange(reader.ReadList(static reader => new Shown(
            reader.ReadHash(),
            StoredForm.Require(Flashblock.Decode(reader.ReadData())),
            reader.Read7BitEncodedInt(),
            reader.Read7BitEncodedInt(),
            new DateTimeOffset(reader.ReadInt64(), TimeSpan.Zero))));
        ImmutableArray<TransactionStatus> statuses = reader.ReadList(ReadStatus);
        for (int left = reader.Read7BitEncodedInt(); left > 0; left--)
        {
            body._steps[reader.ReadUInt64()] = reader.ReadList(reader => new StatusEntry(
                    statuses[reader.Read7BitEncodedInt()], new DateTimeOffset(reader.ReadInt64(), TimeSpan.Zero), null))
                .Aggregate(default(StatusHistory), static (before, step) => before.Append(step, default));
        }

        return body;
    });

    public byte[] Encode() => StoredForm.Compress(RecordFields.Encode(writer =>
    {
        writer.WriteList(_flashblocks, static (writer, one) =>
        {
            writer.WriteHash(one.Hash);
            writer.WriteData(one.Signed.Encode());
            writer.Write7BitEncodedInt(one.First);
            writer.Write7BitEncodedInt(one.End);
            writer.Write(one.At.UtcTicks);
        });

        // The transactions of a flashblock or a batch share its status.
        OrderedDictionary<TransactionStatus, bool> statuses = new(ReferenceEqualityComparer.Instance);
        byte[] steps = RecordFields.Encode(rest => rest.WriteList(_steps, (rest, one) =>
        {
            rest.Write(one.Key);
            rest.WriteList(TransactionSteps.Held(one.Value.ToSteps()), (rest, step) =>
            {
                statuses.TryAdd(step.Status, true);
                rest.Write7BitEncodedInt(statuses.IndexOf(step.Status));
                rest.Write(step.At.UtcTicks);
            });
        }));
        writer.WriteList(statuses.Keys, WriteStatus);
        writer.Write(steps);
    }));

    /// <param name="flashblock">The flashblock.</param>
    /// <param name="end">How many transactions the block has with it.</param>
    /// <param name="at">When it was shown here.</param>
    public FlashblockDocument Add(Flashblock flashblock, int end, DateTimeOffset at)
    {
        FlashblockPayload payload = flashblock.Payload;
        Flashblock empty = flashblock with { Payload = payload.WithTransactions([]) };
        _flashblocks.Add(new Shown(payload.Hash, empty, end - payload.Diff.Transactions.Length, end, at));
        IsChanged = true;
        return _flashblocks[^1].Document;
    }

    /// <summary>Keeps the steps of a transaction that has become attested.</summary>
    public void Add(in Hash256 transaction, StatusHistory steps) =>
        (_steps[KeyOf(in transaction)], IsChanged) = (steps, true);

    /// <summary>None until it is attested.</summary>
    public StatusHistory StepsOf(in Hash256 transaction) => _steps.GetValueOrDefault(KeyOf(in transaction));

    public bool HasFlashblock(Hash256 payloadHash) => _flashblocks.FindLastIndex(one => one.Hash == payloadHash) >= 0;

    /// <summary>The flashblock with a block's transaction, as it was signed.</summary>
    /// <returns>Null where it is not kept, or where the block has others than those that were shown.</returns>
    public Flashblock? FlashblockWith(ImmutableArray<Transaction> transactions, int index) =>
        _flashblocks.Find(one => index >= one.First && index < one.End && one.End <= transactions.Length) is { } kept
        && kept.Signed.Payload.WithTransactions(RawOf(transactions[kept.First..kept.End])) is var whole
        && whole.Hash == kept.Hash
            ? kept.Signed with { Payload = whole }
            : null;

    /// <summary>Shows that a quorum signed the open chunk up to a transaction's flashblock, or a later one.</summary>
    /// <returns>Null where it did not, or where a flashblock is not kept.</returns>
    public ProofRung.AttestedFlashblock? Prove(
        FlashblockCertificate certificate, ImmutableArray<Transaction> transactions, int index)
    {
        if (_flashblocks is not [{ Signed.Payload.Base: { } fields }, ..]
            || _flashblocks.Find(one => one.Signed.Payload.Index == certificate.Index) is not { } last
            || index >= last.End || last.End > transactions.Length)
        {
            return null;
        }

        ImmutableArray<Bytes> raw = RawOf(transactions[..last.End]);
        BlockHeader header = FlashblockAssembler.HeaderOf(fields, last.Signed.Payload.Diff, raw);
        return header.ComputeHash() == certificate.BlockHash
            ? new(certificate, header, index, OrderedTrie.Prove(raw, static (one, to) => to.WriteRaw(one.Span), index))
            : null;
    }

    private static ImmutableArray<Bytes> RawOf(ImmutableArray<Transaction> transactions) =>
        [.. transactions.Select(static transaction => transaction.Raw)];

    /// <summary>The block has the hashes. Within one chunk, eight bytes tell them apart.</summary>
    private static ulong KeyOf(in Hash256 hash) => BinaryPrimitives.ReadUInt64BigEndian(Hash256.AsSpan(in hash));

    private static void WriteStatus(BinaryWriter writer, TransactionStatus status)
    {
        switch (status)
        {
            case TransactionStatus.Stored stored:
                writer.Write((byte)(stored is TransactionStatus.Ordered ? StepKind.Ordered : StepKind.Stored));
                writer.WriteData(stored.Certificate.Encode());
                writer.WriteList(stored.Transactions, RecordFields.WriteHash);
                if (stored is TransactionStatus.Ordered ordered)
                {
                    writer.WriteData(ordered.List.Encode());
                    writer.WriteList(ordered.Batches, RecordFields.WriteHash);
                }

                break;
            case TransactionStatus.Preconfirmed shown:
                writer.Write((byte)StepKind.Preconfirmed);
                writer.Write(shown.Slot);
                writer.Write(shown.Chunk);
                writer.Write(shown.Flashblock);
                writer.WriteHash(shown.PayloadHash);
                break;
            case TransactionStatus.Proposed or TransactionStatus.Attested:
                TransactionPlace place = TransactionStatuses.SealedPlaceOf(status)!;
                writer.Write((byte)(status is TransactionStatus.Proposed ? StepKind.Proposed : StepKind.Attested));
                writer.Write(place.Slot);
                writer.Write(place.Chunk);
                writer.WriteHash(place.ChunkHash);
                writer.Write(place.Block.Number);
                writer.WriteHash(place.Block.Hash);
                break;
            default:
                writer.Write((byte)StepKind.Pending);
                break;
        }
    }

    private static TransactionStatus ReadStatus(BinaryReader reader)
    {
        return (StepKind)reader.ReadByte() switch
        {
            StepKind.Pending => TransactionStatus.Pending.Instance,
            StepKind.Stored => new TransactionStatus.Stored(Certificate(), Hashes()),
            StepKind.Ordered => new TransactionStatus.Ordered(Certificate(), Hashes(), Certificate(), Hashes()),
            StepKind.Preconfirmed => new TransactionStatus.Preconfirmed(
                reader.ReadUInt64(), reader.ReadUInt32(), reader.ReadUInt32(), reader.ReadHash()),
            StepKind.Proposed => new TransactionStatus.Proposed(Place()),
            StepKind.Attested => new TransactionStatus.Attested(Place()),
            _ => throw new InvalidDataException("A stored status is of a later release."),
        };

        BatchCertificate Certificate() => StoredForm.Require(BatchCertificate.Decode(reader.ReadData()));

        ImmutableArray<Hash256> Hashes() => reader.ReadList(RecordFields.ReadHash);

        TransactionPlace Place() => new(
            reader.ReadUInt64(), reader.ReadUInt32(), reader.ReadHash(),
            new BlockId(reader.ReadUInt64(), reader.ReadHash()));
    }

    /// <summary>A flashblock, and the places of its transactions in the block: from the first, up to the end.</summary>
    private sealed record Shown(Hash256 Hash, Flashblock Signed, int First, int End, DateTimeOffset At)
    {
        public FlashblockDocument Document => new(
            Signed.Payload.Slot,
            Signed.Payload.Chunk,
            Signed.Payload.Index,
            Signed.Payload.BlockNumber,
            Hash,
            DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Min(Signed.Payload.EmittedAt, 253_402_300_799_000)),
            At,
            End - First,
            End,
            Signed.Payload.Diff.GasUsed,
            Signed.Payload.IsLast);
    }
}
