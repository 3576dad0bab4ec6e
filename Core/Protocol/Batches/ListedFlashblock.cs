using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Batches;

/// <summary>A flashblock as silos send it to each other: certificates in the place of transactions. Filled in, it is the flashblock that its proposer signed and that users get.</summary>
/// <param name="Outline">The flashblock with those transactions only that are in no batch, such as deposits.</param>
/// <param name="Certificates">The batches, in the order of their first transactions.</param>
/// <param name="Runs">The flashblock's transactions. What is a duplicate, was invalid on execution, or did not fit is left out of a batch.</param>
public sealed record ListedFlashblock(Flashblock Outline, ImmutableArray<BatchCertificate> Certificates, ImmutableArray<BatchRun> Runs) : IMessage<ListedFlashblock>
{
    /// <summary>Most certificates: each may have to be checked and fetched.</summary>
    public const int MaxCertificates = 256;

    /// <inheritdoc/>
    public static MessageKind Kind => MessageKind.ListedFlashblock;

    /// <inheritdoc/>
    public static int MaxLength => MessageLimits.MaxProposalLength;

    /// <inheritdoc/>
    public SigningContext Context => Outline.Context;

    /// <summary>Lists a flashblock's batches.</summary>
    /// <param name="flashblock">The flashblock.</param>
    /// <param name="find">Where a transaction is stored, by its hash.</param>
    /// <returns>Null where it has nothing of any batch.</returns>
    public static ListedFlashblock? Of(Flashblock flashblock, Func<Hash256, BatchPlace?> find)
    {
        List<BatchCertificate> certificates = [];
        Dictionary<Hash256, uint> sources = [];
        List<Bytes> inline = [];
        List<BatchRun> runs = [];
        foreach (Bytes transaction in flashblock.Payload.Diff.Transactions)
        {
            BatchRun next = new(0, (uint)inline.Count, 1);
            if (certificates.Count < MaxCertificates && find(Keccak256.Hash(transaction.Span)) is { } place && place.Certificate.Header.Expiry >= flashblock.Payload.EmittedAt)
            {
                if (sources.TryAdd(place.Certificate.Header.Hash, (uint)certificates.Count + 1))
                {
                    certificates.Add(place.Certificate);
                }

                next = new BatchRun(sources[place.Certificate.Header.Hash], (uint)place.Index, 1);
            }
            else
            {
                inline.Add(transaction);
            }

            if (runs is [.., var last] && last.Source == next.Source && last.First + last.Count == next.First)
            {
                runs[^1] = last with { Count = last.Count + 1 };
            }
            else
            {
                runs.Add(next);
            }
        }

        return certificates.Count == 0 ? null : new ListedFlashblock(With(flashblock, [.. inline]), [.. certificates], [.. runs]);
    }

    /// <inheritdoc/>
    public static Decoded<ListedFlashblock> Decode(ReadOnlySpan<byte> encoded) => FieldReader.Decode(encoded, MaxLength, Read);

    /// <inheritdoc/>
    public byte[] Encode() => MessageWriting.ToArray(Write);

    /// <summary>What can be said of the list before anything is fetched; null where nothing speaks against it.</summary>
    public BatchRefusal? Check()
    {
        if (Certificates.Length is 0 or > MaxCertificates)
        {
            return new BatchRefusal(Certificates.IsEmpty ? BatchFault.ListEmpty : BatchFault.ListTooLarge, $"{Certificates.Length} batches; from 1 to {MaxCertificates} are allowed");
        }

        HashSet<Hash256> listed = [];
        foreach (BatchCertificate certificate in Certificates)
        {
            if (!listed.Add(certificate.Header.Hash))
            {
                return new BatchRefusal(BatchFault.ListRepeats, $"batch {certificate.Header.Hash} is listed twice");
            }

            if (certificate.Header.Expiry < Outline.Payload.EmittedAt)
            {
                return new BatchRefusal(BatchFault.ListHasExpired, $"batch {certificate.Header.Hash} expired at {certificate.Header.Expiry}");
            }
        }

        return null;
    }

    /// <summary>Puts the transactions in. Whether they are the right ones is told by the proposer's signature, as for any flashblock.</summary>
    /// <param name="batches">One for each certificate.</param>
    /// <param name="flashblock">The whole flashblock, where the result is null.</param>
    public BatchRefusal? TryFill(ReadOnlySpan<Batch> batches, out Flashblock? flashblock)
    {
        flashblock = null;
        ImmutableArray<Bytes>.Builder transactions = ImmutableArray.CreateBuilder<Bytes>();
        HashSet<Hash256> listed = [];
        long length = 0;
        foreach (BatchRun run in Runs)
        {
            Batch? batch = run.Source > 0 && run.Source <= batches.Length ? batches[(int)run.Source - 1] : null;
            ImmutableArray<Bytes> source = run.Source == 0 ? Outline.Payload.Diff.Transactions : batch?.Transactions ?? [];
            if ((long)run.First + run.Count > source.Length)
            {
                return new BatchRefusal(BatchFault.ReferenceMismatch, $"source {run.Source} has {source.Length} transactions");
            }

            for (int i = (int)run.First; i < run.First + run.Count; i++)
            {
                if (batch is not null && !listed.Add(batch.Hashes[i]))
                {
                    return new BatchRefusal(BatchFault.ListRepeats, $"transaction {batch.Hashes[i]} is listed twice");
                }

                transactions.Add(source[i]);
                length += source[i].Length;
                if (length > Flashblock.MaxLength || transactions.Count > MessageLimits.MaxTransactionsPerChunk)
                {
                    return new BatchRefusal(BatchFault.ListTooLarge, $"a flashblock has at most {MessageLimits.MaxTransactionsPerChunk} transactions and {Flashblock.MaxLength} bytes");
                }
            }
        }

        flashblock = With(Outline, transactions.DrainToImmutable());
        return null;
    }

    private static Flashblock With(Flashblock flashblock, ImmutableArray<Bytes> transactions)
    {
        FlashblockPayload its = flashblock.Payload;
        return flashblock with
        {
            Payload = new FlashblockPayload(
                its.Slot, its.Producer, its.Chunk, its.Index, its.PayloadId, its.BlockNumber, its.Previous, its.IsLast, its.EmittedAt, its.Base, its.Diff with { Transactions = transactions }),
        };
    }

    private static ListedFlashblock? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        FlashblockPayload? payload = FlashblockPayload.Read(ref fields);
        Signature signature = fields.Signature("signature");
        List<BatchCertificate> certificates = [];
        FieldReader list = fields.List("certificates");
        while (!list.IsAtEnd && BatchCertificate.Read(ref list) is { } certificate)
        {
            certificates.Add(certificate);
        }

        List<BatchRun> runs = [];
        FieldReader numbers = fields.List("runs");
        while (!numbers.IsAtEnd)
        {
            runs.Add(new BatchRun(numbers.UInt32("source"), numbers.UInt32("first"), numbers.UInt32("count")));
        }

        fields.End("message");
        return fields.Failed ? null : new ListedFlashblock(new Flashblock(context, payload!, signature), [.. certificates], [.. runs]);
    }

    private void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        Outline.Payload.Write(writer);
        writer.Write(Outline.Signature);
        int list = writer.BeginList();
        foreach (BatchCertificate certificate in Certificates)
        {
            certificate.Write(writer);
        }

        writer.EndList(list);
        list = writer.BeginList();
        foreach (BatchRun run in Runs)
        {
            writer.Write((ulong)run.Source);
            writer.Write((ulong)run.First);
            writer.Write((ulong)run.Count);
        }

        writer.EndList(list);
        writer.EndList(message);
    }
}
