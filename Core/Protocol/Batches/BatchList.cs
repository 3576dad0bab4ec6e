using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Batches;

/// <summary>The block that the committee agrees on before anything is executed: certificates in an order.</summary>
/// <remarks>
/// It is stored, signed and fetched as a <see cref="Batches.Batch"/> whose items are certificates. The first item is
/// the certificate of its parent, or empty. So a list holds all that its validity depends on.
/// </remarks>
public sealed class BatchList
{
    /// <summary>Most certificates: each may have to be checked and fetched.</summary>
    public const int MaxCertificates = 256;

    private BatchList(Batch batch, BatchCertificate? parent, ImmutableArray<BatchCertificate> certificates)
    {
        (Batch, Parent, Certificates) = (batch, parent, certificates);
        Hashes = HashesOf(certificates);
    }

    /// <summary>The form in which it travels.</summary>
    public Batch Batch { get; }

    /// <summary>What is signed of it.</summary>
    public BatchHeader Header => Batch.Header;

    /// <summary>What the header declares.</summary>
    public BatchTerms.Listing Terms => Header.Listing!;

    /// <summary>The accepted list before it, of this slot or an earlier one; null for none.</summary>
    public BatchCertificate? Parent { get; }

    /// <summary>The batches, in the order of their execution.</summary>
    public ImmutableArray<BatchCertificate> Certificates { get; }

    /// <summary>Their hashes.</summary>
    public ImmutableArray<Hash256> Hashes { get; }

    /// <summary>The hash for which a member serves the newest list that it has of a slot, accepted or not.</summary>
    public static Hash256 NewestOf(ulong slot)
    {
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(number, slot);
        return Keccak256.Hash(number);
    }

    /// <summary>Reads the certificates; null if the batch is no list, or an item is no certificate.</summary>
    public static BatchList? Of(Batch batch)
    {
        if (batch.Header.Listing is null || batch.Transactions.Length is 0 or > MaxCertificates + 1)
        {
            return null;
        }

        BatchCertificate?[] items = [.. batch.Transactions.Select(
            static item => (BatchCertificate.Decode(item.Span) as Decoded<BatchCertificate>.Ok)?.Value)];
        ImmutableArray<BatchCertificate> listed = [.. items.Skip(1).OfType<BatchCertificate>()];
        return listed.Length == items.Length - 1 && (items[0] is not null || batch.Transactions[0].IsEmpty)
            ? new BatchList(batch, items[0], listed)
            : null;
    }

    /// <summary>Whether a batch can never follow this list, although neither it nor an ancestor has it.</summary>
    public bool Skips(BatchHeader batch) =>
        Terms.HasPassed(batch) && Parent?.Header.Listing?.HasPassed(batch) != true && !Hashes.Contains(batch.Hash);

    internal static BatchList Make(
        SigningContext context,
        BatchRound round,
        Address proposer,
        ulong expiry,
        BatchCertificate? parent,
        ImmutableArray<BatchCertificate> certificates,
        Predicate<BatchRound> isAlive)
    {
        BatchTerms.Listing? before = parent?.Header.Listing;
        SortedDictionary<Address, BatchRound> frontier = [];
        foreach ((Address producer, BatchRound newest) in (before?.Frontier ?? []).Concat(
            certificates.Select(static listed => (listed.Header.Producer, listed.Header.Round))))
        {
            frontier[producer] = newest;
        }

        BatchTerms.Listing terms = new(
            before is not null && parent!.Header.Round.Slot == round.Slot ? before.Height + 1 : 0,
            FlashblockPrefix.HashOf(HashesOf(certificates).AsSpan()),
            [.. frontier.Where(newest => isAlive(newest.Value)).Select(static newest => (newest.Key, newest.Value))]);
        ImmutableArray<Bytes> items =
            [parent?.Encode() ?? [], .. certificates.Select(static listed => new Bytes(listed.Encode()))];
        return new BatchList(new Batch(context, round, proposer, expiry, items, [], terms), parent, certificates);
    }

    private static ImmutableArray<Hash256> HashesOf(ImmutableArray<BatchCertificate> certificates) =>
        [.. certificates.Select(static listed => listed.Header.Hash)];
}
