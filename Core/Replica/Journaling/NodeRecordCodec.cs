using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Execution.Inclusion;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;
using static Cloud.Replica.Journaling.NodeRecord;

namespace Cloud.Replica.Journaling;

/// <summary>How a <see cref="NodeRecord"/> is stored.</summary>
/// <remarks>
/// RLP [kind, time in ticks since year 1 (UTC), content...]. Messages stand in their canonical encoding. Flashblocks and chunks stand without their transactions, which follow as a
/// list: of each how many places before this record it was submitted, or else a list that holds its bytes. Without that list, as in formats 1 and 2, the message has them itself.
/// </remarks>
internal static class NodeRecordCodec
{
    private const ulong BaseKind = 1;
    private const ulong BaseEndKind = 2;
    private const ulong RebaseKind = 17;
    private const ulong BaseAbandonedKind = 19;

    /// <summary>Whether a stored record begins or ends a base. Reads nothing else of it.</summary>
    internal static bool IsOfBase(ReadOnlySpan<byte> encoded) =>
        new RlpReader(encoded).TryReadList(out RlpReader fields) && fields.TryReadUInt64(out ulong kind) && kind is BaseKind or BaseEndKind or RebaseKind or BaseAbandonedKind;

    /// <summary>Writes a record.</summary>
    /// <param name="record">The record.</param>
    /// <param name="distanceTo">How many places before it a transaction was submitted; 0 where it cannot be referred to.</param>
    internal static byte[] Encode(NodeRecord record, Func<Bytes, long> distanceTo)
    {
        using RlpWriter writer = RlpWriter.Rent();
        int list = writer.BeginList();
        writer.Write(KindOf(record));
        writer.Write((ulong)record.At.UtcTicks);
        switch (record)
        {
            case Rebase rebase:
                Write(writer, rebase.Start);
                writer.Write((ulong)rebase.Number);
                foreach ((long first, int count) in rebase.Kept)
                {
                    writer.Write((ulong)first);
                    writer.Write(count);
                }

                break;
            case Base start:
                Write(writer, start.Start);
                break;
            case Copy copy:
                writer.Write(Encode(copy.Record, static _ => 0));
                break;
            case Submitted submitted:
                writer.Write(submitted.Raw);
                writer.Write(submitted.IsOwn);
                if (submitted.Terms.Anchor is { } anchor)
                {
                    writer.Write(anchor);
                }

                if (submitted.Terms.Conditions is { } conditions)
                {
                    writer.WriteRaw(conditions.Encoded);
                }

                break;
            case Shown { Flashblock: var shown }:
                writer.Write((shown with { Payload = shown.Payload.WithTransactions([]) }).Encode());
                Write(writer, shown.Payload.Diff.Transactions, distanceTo);
                break;
            case Executed { Proposal: var proposal }:
                Write(writer, proposal, distanceTo);
                break;
            case Abandoned { Proposal: var proposal }:
                Write(writer, proposal, distanceTo);
                break;
            case Outlined { Outline: var outline }:
                Write(writer, outline, distanceTo);
                break;
            case GaveUp gaveUp:
                foreach (Hash256 block in gaveUp.Blocks)
                {
                    writer.Write(block);
                }

                break;
            case Parked parked:
                writer.Write(parked.Slot);
                break;
            case Certified certified:
                writer.Write(certified.Certificate.Encode());
                break;
            case FlashblockCertified certified:
                writer.Write(certified.Certificate.Encode());
                break;
            case Agreed agreed:
                writer.Write(agreed.Certificate.Encode());
                break;
            case Locked locked:
                writer.Write(locked.Certificate.Encode());
                break;
            case Seal seal:
                writer.Write(seal.Flashblock.Encode());
                break;
            case Voided voided:
                writer.Write(voided.Checkpoint.Encode());
                break;
            case Displaced { Reason: var reason }:
                writer.Write(reason.Slot);
                Write(writer, new BlockId(reason.Block.Number, reason.Block.Hash));
                break;
            case BatchStored stored:
                writer.Write(stored.Batch.Encode());
                break;
            case BatchCertified certified:
                writer.Write(certified.Certificate.Encode());
                break;
            case BatchesExpired expired:
                writer.Write((ulong)expired.ChainTime.UtcTicks);
                foreach (ulong unlocked in expired.Unlocked)
                {
                    writer.Write(unlocked);
                }

                break;
            case BatchReleased released:
                writer.Write(released.Batch);
                writer.Write(released.Slot + 1 ?? 0);
                break;
            case CheckpointProposed proposed:
                writer.Write(proposed.Proposal.Encode());
                break;
            case L1Moved moved:
                L1UpdateCodec.Write(writer, moved.Update);
                break;
            case Intended intended:
                writer.Write(intended.Payload.WithTransactions([]).Encode());
                Write(writer, intended.Payload.Diff.Transactions, distanceTo);
                break;
            case Term term:
                writer.Write(term.Slot);
                writer.Write(term.Producer);
                if (term.Newest is { } newest)
                {
                    writer.Write((ulong)newest.Chunk);
                    writer.Write((ulong)newest.Index);
                    writer.Write(newest.Hash);
                }

                break;
            case PromiseLost lost:
                writer.Write(lost.Transaction);
                break;
            case Dropped dropped:
                writer.Write(dropped.Transaction);
                writer.Write(System.Text.Encoding.UTF8.GetBytes(dropped.Reason));
                break;
            default:
                break;
        }

        writer.EndList(list);
        return writer.ToArray();
    }

    /// <summary>Reads a record; null where it is none, which the journal's checksums make a defect or another program's work.</summary>
    /// <param name="encoded">What is stored.</param>
    /// <param name="submittedBefore">The transaction that was submitted so many places before it; null where there is none.</param>
    internal static NodeRecord? Decode(ReadOnlySpan<byte> encoded, Func<long, Bytes?> submittedBefore)
    {
        RlpReader outer = new(encoded);
        if (!outer.TryReadList(out RlpReader fields) || !fields.TryReadUInt64(out ulong kind) || !fields.TryReadUInt64(out ulong ticks)
            || ticks > (ulong)DateTimeOffset.MaxValue.UtcTicks)
        {
            return null;
        }

        DateTimeOffset at = new((long)ticks, TimeSpan.Zero);
        return kind switch
        {
            BaseKind => ReadStart(ref fields) is { } start ? new Base(at, start) : null,
            BaseEndKind => new BaseEnd(at),
            3 => fields.TryReadString(out ReadOnlySpan<byte> raw) && fields.TryReadBoolean(out bool isOwn)
                && ReadTerms(ref fields) is { } terms
                ? new Submitted(at, Bytes.CopyOf(raw), Keccak256.Hash(raw), isOwn, terms)
                : null,
            4 => Message<Flashblock>(ref fields) is { } flashblock && Complete(flashblock.Payload, ref fields, submittedBefore) is { } whole
                ? new Shown(at, flashblock with { Payload = whole })
                : null,
            5 => ReadChunk(ref fields, submittedBefore) is { } chunk ? new Executed(at, chunk) : null,
            6 => Message<ChunkCertificate>(ref fields) is { } certificate ? new Certified(at, certificate) : null,
            7 => Message<CheckpointProposal>(ref fields) is { } checkpoint ? new CheckpointProposed(at, checkpoint) : null,
            8 => L1UpdateCodec.Read(ref fields) is { } update ? new L1Moved(at, update) : null,
            25 => L1UpdateCodec.Read(ref fields) is { } kept ? new L1Moved(at, kept, KeepsUnpublished: true) : null,
            9 => ReadGaveUp(at, ref fields),
            10 => fields.TryReadHash256(out Hash256 hash) && fields.TryReadString(out ReadOnlySpan<byte> reason)
                ? new Dropped(at, hash, System.Text.Encoding.UTF8.GetString(reason))
                : null,
            11 => fields.TryReadString(out ReadOnlySpan<byte> payload) && FlashblockPayload.Decode(payload) is Decoded<FlashblockPayload>.Ok ok
                && Complete(ok.Value, ref fields, submittedBefore) is { } whole ? new Intended(at, whole) : null,
            12 => Message<FlashblockCertificate>(ref fields) is { } certificate ? new FlashblockCertified(at, certificate) : null,
            40 => Message<ViewCertificate>(ref fields) is { } agreed ? new Agreed(at, agreed) : null,
            13 => Message<LockCertificate>(ref fields) is { } certificate ? new Locked(at, certificate) : null,
            14 => Message<Batch>(ref fields) is { } batch ? new BatchStored(at, batch) : null,
            15 => Message<BatchCertificate>(ref fields) is { } certificate ? new BatchCertified(at, certificate) : null,
            16 => fields.IsAtEnd ? new BatchesExpired(at, at, []) : ReadExpired(at, ref fields),
            29 => fields.TryReadHash256(out Hash256 released) && fields.TryReadUInt64(out ulong after)
                ? new BatchReleased(at, released, after == 0 ? null : after - 1)
                : null,
            RebaseKind => ReadRebase(at, ref fields),
            18 => fields.TryReadString(out ReadOnlySpan<byte> copied) && Decode(copied, static _ => null) is { } record ? new Copy(record) : null,
            BaseAbandonedKind => new BaseAbandoned(at),
            20 => fields.TryReadHash256(out Hash256 lost) ? new PromiseLost(at, lost) : null,
            21 => ReadChunk(ref fields, submittedBefore) is { } chunk ? new Abandoned(at, chunk) : null,
            22 => fields.TryReadUInt64(out ulong slot) && TryRead(ref fields, out BlockId l1)
                ? new Displaced(at, new BreakReason.DepositsReorged(slot, new L1BlockRef(l1.Number, l1.Hash)))
                : null,
            23 => ReadChunk(ref fields, submittedBefore) is { } outline ? new Outlined(at, outline) : null,
            24 => fields.TryReadUInt64(out ulong parked) ? new Parked(at, parked) : null,
            30 => ReadTerm(at, ref fields),
            41 or 43 => fields.TryReadString(out ReadOnlySpan<byte> header)
                && CheckpointHeader.Decode(header) is Decoded<CheckpointHeader>.Ok voided
                ? new Voided(at, voided.Value) { IsAdopted = kind == 43 }
                : null,
            42 => Message<Flashblock>(ref fields) is { } end ? new Seal(at, end) : null,
            _ => null,
        };
    }

    private static BatchesExpired? ReadExpired(DateTimeOffset at, ref RlpReader fields)
    {
        List<ulong> numbers = [];
        while (!fields.IsAtEnd)
        {
            if (!fields.TryReadUInt64(out ulong number))
            {
                return null;
            }

            numbers.Add(number);
        }

        return numbers[0] <= (ulong)DateTimeOffset.MaxValue.UtcTicks
            ? new BatchesExpired(at, new DateTimeOffset((long)numbers[0], TimeSpan.Zero), [.. numbers.Skip(1)])
            : null;
    }

    private static ulong KindOf(NodeRecord record) => record switch
    {
        Rebase => RebaseKind,
        Base => BaseKind,
        BaseEnd => BaseEndKind,
        Submitted => 3,
        Shown => 4,
        Executed => 5,
        Certified => 6,
        CheckpointProposed => 7,
        L1Moved { KeepsUnpublished: true } => 25,
        L1Moved => 8,
        GaveUp => 9,
        Dropped => 10,
        Intended => 11,
        FlashblockCertified => 12,
        Locked => 13,
        BatchStored => 14,
        BatchCertified => 15,
        BatchesExpired => 16,
        BatchReleased => 29,
        Copy => 18,
        BaseAbandoned => BaseAbandonedKind,
        PromiseLost => 20,
        Abandoned => 21,
        Displaced => 22,
        Outlined => 23,
        Parked => 24,
        Term => 30,
        Agreed => 40,
        Voided { IsAdopted: true } => 43,
        Voided => 41,
        Seal => 42,
        _ => throw new ArgumentOutOfRangeException(nameof(record)),
    };

    private static T? Message<T>(ref RlpReader fields)
        where T : class, IMessage<T> =>
        fields.TryReadString(out ReadOnlySpan<byte> encoded) && T.Decode(encoded) is Decoded<T>.Ok ok ? ok.Value : null;

    private static FlashblockPayload? Complete(FlashblockPayload payload, ref RlpReader fields, Func<long, Bytes?> submittedBefore) =>
        fields.IsAtEnd ? payload : ReadTransactions(ref fields, submittedBefore) is { } transactions ? payload.WithTransactions(transactions) : null;

    private static ChunkProposal? Complete(ChunkProposal chunk, ref RlpReader fields, Func<long, Bytes?> submittedBefore) =>
        fields.IsAtEnd ? chunk : ReadTransactions(ref fields, submittedBefore) is { } bodies ? new ChunkProposal(chunk.Context, chunk.Header, chunk.Signature, bodies) : null;

    private static ChunkProposal? ReadChunk(ref RlpReader fields, Func<long, Bytes?> submittedBefore) =>
        fields.TryReadString(out ReadOnlySpan<byte> proposal) && ChunkProposal.DecodeStored(proposal) is { } chunk
            ? Complete(chunk, ref fields, submittedBefore)
            : null;

    private static void Write(RlpWriter writer, ChunkProposal proposal, Func<Bytes, long> distanceTo)
    {
        writer.Write(proposal.WithoutBodies().Encode());
        if (proposal.Bodies is { } bodies)
        {
            Write(writer, bodies, distanceTo);
        }
    }

    private static void Write(RlpWriter writer, ImmutableArray<Bytes> transactions, Func<Bytes, long> distanceTo)
    {
        int all = writer.BeginList();
        foreach (Bytes transaction in transactions)
        {
            if (distanceTo(transaction) is > 0 and var distance)
            {
                writer.Write((ulong)distance);
                continue;
            }

            int own = writer.BeginList();
            writer.Write(transaction);
            writer.EndList(own);
        }

        writer.EndList(all);
    }

    private static ImmutableArray<Bytes>? ReadTransactions(ref RlpReader fields, Func<long, Bytes?> submittedBefore)
    {
        if (!fields.TryReadList(out RlpReader all) || !all.TryCountItems(out int count))
        {
            return null;
        }

        ImmutableArray<Bytes>.Builder transactions = ImmutableArray.CreateBuilder<Bytes>(count);
        while (transactions.Count < count)
        {
            Bytes? next = all.IsNextList
                ? all.TryReadList(out RlpReader own) && own.TryReadString(out ReadOnlySpan<byte> raw) ? Bytes.CopyOf(raw) : default(Bytes?)
                : all.TryReadUInt64(out ulong distance) ? submittedBefore((long)distance) : null;
            if (next is null)
            {
                return null;
            }

            transactions.Add(next.Value);
        }

        return transactions.MoveToImmutable();
    }

    private static InclusionTerms? ReadTerms(ref RlpReader fields)
    {
        Hash256? anchor =
            !fields.IsAtEnd && !fields.IsNextList && fields.TryReadHash256(out Hash256 named) ? named : null;
        return fields.IsAtEnd ? new InclusionTerms(anchor)
            : fields.TryReadItem(out ReadOnlySpan<byte> item) && Conditions.Decode(item) is { } conditions
                ? new InclusionTerms(anchor, conditions)
            : null;
    }

    private static Term? ReadTerm(DateTimeOffset at, ref RlpReader fields) =>
        !fields.TryReadUInt64(out ulong slot) || !fields.TryReadAddress(out Address producer) ? null
        : fields.IsAtEnd ? new Term(at, slot, producer, null)
        : fields.TryReadUInt64(out ulong chunk) && fields.TryReadUInt64(out ulong index)
            && fields.TryReadHash256(out Hash256 hash)
            ? new Term(at, slot, producer, new FlashblockMark((uint)chunk, (uint)index, hash))
            : null;

    private static GaveUp? ReadGaveUp(DateTimeOffset at, ref RlpReader fields)
    {
        List<Hash256> blocks = [];
        while (!fields.IsAtEnd)
        {
            if (!fields.TryReadHash256(out Hash256 block))
            {
                return null;
            }

            blocks.Add(block);
        }

        return new GaveUp(at, [.. blocks]);
    }

    private static Rebase? ReadRebase(DateTimeOffset at, ref RlpReader fields)
    {
        if (ReadStart(ref fields) is not { } start || !fields.TryReadUInt64(out ulong number))
        {
            return null;
        }

        ImmutableArray<(long, int)>.Builder kept = ImmutableArray.CreateBuilder<(long, int)>();
        while (!fields.IsAtEnd)
        {
            if (!fields.TryReadUInt64(out ulong first) || !fields.TryReadInt32(out int count))
            {
                return null;
            }

            kept.Add(((long)first, count));
        }

        return new Rebase(at, start, (long)number, kept.ToImmutable());
    }

    private static void Write(RlpWriter writer, ChainStart start)
    {
        Write(writer, start.Block);
        writer.Write(start.Slot is not null);
        writer.Write(start.Slot ?? 0);
        writer.Write(start.Checkpoint);
        writer.Write(start.CheckpointHash);
        writer.Write(start.InHash);
        writer.Write(start.L1 is not null);
        writer.Write(start.L1?.Number ?? 0);
        writer.Write(start.L1?.Hash ?? default);
        Write(writer, start.Proven ?? start.Block);
        Write(writer, start.Finalized ?? start.Block);
    }

    private static void Write(RlpWriter writer, BlockId block)
    {
        writer.Write(block.Number);
        writer.Write(block.Hash);
    }

    private static ChainStart? ReadStart(ref RlpReader fields) =>
        TryRead(ref fields, out BlockId block) && fields.TryReadBoolean(out bool hasSlot) && fields.TryReadUInt64(out ulong slot) && fields.TryReadUInt64(out ulong checkpoint)
        && fields.TryReadHash256(out Hash256 checkpointHash) && fields.TryReadHash256(out Hash256 inHash) && fields.TryReadBoolean(out bool hasL1) && fields.TryReadUInt64(out ulong l1Number)
        && fields.TryReadHash256(out Hash256 l1Hash) && TryRead(ref fields, out BlockId proven) && TryRead(ref fields, out BlockId finalized)
            ? new ChainStart(
                block,
                hasSlot ? slot : null,
                checkpoint,
                hasL1 ? new L1BlockRef(l1Number, l1Hash) : null,
                proven == block ? null : proven,
                finalized == block ? null : finalized,
                checkpointHash,
                inHash)
            : null;

    private static bool TryRead(ref RlpReader fields, out BlockId block)
    {
        bool isRead = fields.TryReadUInt64(out ulong number) & fields.TryReadHash256(out Hash256 hash);
        block = new BlockId(number, hash);
        return isRead;
    }
}
