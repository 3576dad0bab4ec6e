using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Committees;

namespace Cloud.Protocol.Messages;

/// <summary>A quorum of the committee has signed a chunk under construction up to a flashblock.</summary>
/// <param name="Context">The rollup.</param>
/// <param name="Slot">The slot.</param>
/// <param name="Producer">Who produces the chunk.</param>
/// <param name="Chunk">Index of the chunk in the slot.</param>
/// <param name="Index">Index of the flashblock in the chunk.</param>
/// <param name="BlockHash">Hash of the block as if it ended with the flashblock.</param>
/// <param name="Signers">Who signed.</param>
public sealed record FlashblockCertificate(
    SigningContext Context, ulong Slot, Address Producer, uint Chunk, uint Index, Hash256 BlockHash, SignerSet Signers) : IMessage<FlashblockCertificate>
{
    /// <inheritdoc/>
    public static MessageKind Kind => MessageKind.FlashblockCertificate;

    /// <inheritdoc/>
    public static int MaxLength => MessageLimits.MaxCertificateLength;

    /// <summary>What the members signed.</summary>
    public Statement Statement => new(Duty.FlashblockAttestation(Slot, Producer, Chunk, Index), BlockHash);

    /// <inheritdoc/>
    public static Decoded<FlashblockCertificate> Decode(ReadOnlySpan<byte> encoded) => FieldReader.Decode(encoded, MaxLength, Read);

    /// <inheritdoc/>
    public byte[] Encode() => MessageWriting.ToArray(Write);

    /// <summary>Checks the certificate against a committee.</summary>
    /// <param name="domains">The rollup.</param>
    /// <param name="committee">The committee of the slot's epoch.</param>
    /// <returns>The outcome.</returns>
    public CertificateCheck Check(SigningDomains domains, Committee committee)
    {
        ArgumentNullException.ThrowIfNull(domains);
        return Context != domains.Context ? new CertificateCheck.ForeignContext(Context) : Signers.Check(domains, Statement, committee);
    }

    internal static FlashblockCertificate? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        FieldReader position = fields.List("payload");
        ulong slot = position.UInt64("slot");
        Address producer = position.Address("producer");
        uint chunk = position.UInt32("chunk");
        uint index = position.UInt32("index");
        Hash256 hash = position.Hash("blockHash");
        position.End("payload");
        SignerSet? signers = SignerSet.Read(ref fields);
        fields.End("message");
        return fields.Failed ? null : new FlashblockCertificate(context, slot, producer, chunk, index, hash, signers!);
    }

    internal void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        int position = writer.BeginList();
        writer.Write(Slot);
        writer.Write(Producer);
        writer.Write((ulong)Chunk);
        writer.Write((ulong)Index);
        writer.Write(BlockHash);
        writer.EndList(position);
        Signers.Write(writer);
        writer.EndList(message);
    }
}
