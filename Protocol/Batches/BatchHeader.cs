using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Rlp;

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

    /// <summary>The last moment at which it may be listed, Unix milliseconds. Until then its signers keep it.</summary>
    public ulong Expiry { get; }

    /// <summary>Bytes of its transactions.</summary>
    public uint Length { get; }

    /// <summary>Keccak-256 of its transactions' hashes, one after the other.</summary>
    public Hash256 TransactionsHash { get; }

    /// <summary>Keccak-256 of <see cref="Batch.Anchors"/>, one after the other.</summary>
    public Hash256 AnchorsHash { get; }

    /// <summary>Keccak-256 of the encoded header: the batch's identity.</summary>
    public Hash256 Hash { get; }

    /// <summary>What a member signs, the producer first. It is an attestation, so that ledgers, evidence and the contract know it.</summary>
    public Statement Statement => new(Duty.ChunkAttestation(Round.Slot, Producer, Round.Index, AttestationKind.Stored), Hash);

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
