using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Batches;

/// <summary>What is signed of a batch: enough to judge and to find it without its transactions.</summary>
public sealed record BatchHeader
{
    internal BatchHeader(BatchRound round, Address producer, ulong expiry, uint length, Hash256 transactionsHash, Hash256 anchorsHash)
    {
        (Round, Producer, Expiry, Length, TransactionsHash, AnchorsHash) = (round, producer, expiry, length, transactionsHash, anchorsHash);
        Hash = MessageWriting.ToHash(Write);
    }

    /// <summary>When it was made.</summary>
    public BatchRound Round { get; }

    /// <summary>Who made it.</summary>
    public Address Producer { get; }

    /// <summary>The latest time of a list that has it, Unix milliseconds. Signers keep it until the chain is later.</summary>
    public ulong Expiry { get; }

    /// <summary>Bytes of its transactions.</summary>
    public uint Length { get; }

    /// <summary>Keccak-256 of its transactions' hashes, one after the other.</summary>
    public Hash256 TransactionsHash { get; }

    /// <summary>Keccak-256 of the encoded terms. Releases without terms had that of the anchors here.</summary>
    public Hash256 AnchorsHash { get; }

    /// <summary>What it declares; null in a proof of <c>stored</c>, and for a batch of an earlier release.</summary>
    public BatchTerms? Terms { get; internal init; }

    /// <summary>The terms of a batch of transactions; null for any other.</summary>
    public BatchTerms.Load? Load => Terms as BatchTerms.Load;

    /// <summary>The terms of a list; null for any other.</summary>
    public BatchTerms.Listing? Listing => Terms as BatchTerms.Listing;

    /// <summary>Keccak-256 of the encoded header: the batch's identity.</summary>
    public Hash256 Hash { get; }

    /// <summary>What a member signs. It is an attestation, so that ledgers, evidence and the contract know it.</summary>
    public Statement Statement => Listing is { } list
        ? new(Duty.ChunkAttestation(Round.Slot, Producer, list.Height, AttestationKind.Ordered), Hash)
        : new(Duty.ChunkAttestation(Round.Slot, Producer, Round.Index, AttestationKind.Stored), Hash);

    /// <summary>What its producer signs to ask for votes.</summary>
    /// <remarks>A proposer that has lost a list in a crash can offer another at its height, in a later round.</remarks>
    public Statement Proposal => Listing is null
        ? Statement
        : new(Duty.ChunkAttestation(Round.Slot, Producer, Round.Index, AttestationKind.Listed), Hash);

    /// <summary>The header as verifiers of every release read it. Its hash stays the same.</summary>
    public BatchHeader WithoutTerms() => this with { Terms = null };

    /// <inheritdoc/>
    public bool Equals(BatchHeader? other) => Hash == other?.Hash && Terms is null == other.Terms is null;

    /// <inheritdoc/>
    public override int GetHashCode() => Hash.GetHashCode();

    /// <summary>Reads the terms, which are the optional last field of a message with a header.</summary>
    internal static BatchHeader? ReadTerms(BatchHeader? header, ref FieldReader message)
    {
        if (BatchTerms.Read(ref message) is not { } terms || header is null)
        {
            return header;
        }

        if (terms.ComputeHash() != header.AnchorsHash)
        {
            message.Refuse(new DecodeRefusal.Inconsistent("the header has the hash of its terms"));
        }

        return header with { Terms = terms };
    }

    internal static BatchHeader? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.List("header");
        BatchHeader header = new(
            new BatchRound(fields.UInt64("slot"), fields.UInt32("round")),
            fields.Address("producer"),
            fields.UInt64("expiry"),
            fields.UInt32("length"),
            fields.Hash("transactionsHash"),
            fields.Hash("anchorsHash"));
        fields.End("header");
        return fields.Failed ? null : header;
    }

    internal void Write(RlpWriter writer)
    {
        int list = writer.BeginList();
        writer.Write(Round.Slot);
        writer.Write((ulong)Round.Index);
        writer.Write(Producer);
        writer.Write(Expiry);
        writer.Write((ulong)Length);
        writer.Write(TransactionsHash);
        writer.Write(AnchorsHash);
        writer.EndList(list);
    }
}
