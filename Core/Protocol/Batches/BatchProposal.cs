using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Batches;

/// <summary>A producer's request to store a batch. The transactions are fetched, once for each silo.</summary>
/// <param name="Context">The rollup.</param>
/// <param name="Header">The batch.</param>
/// <param name="Signature">Of the producer, on <see cref="BatchHeader.Proposal"/>.</param>
public sealed record BatchProposal(SigningContext Context, BatchHeader Header, Signature Signature) : IMessage<BatchProposal>
{
    /// <inheritdoc/>
    public static MessageKind Kind => MessageKind.BatchProposal;

    /// <inheritdoc/>
    public static int MaxLength => MessageLimits.MaxAttestationLength + BatchTerms.MaxLength;

    /// <inheritdoc/>
    public static Decoded<BatchProposal> Decode(ReadOnlySpan<byte> encoded) => FieldReader.Decode(encoded, MaxLength, Read);

    /// <inheritdoc/>
    public byte[] Encode() => MessageWriting.ToArray(Write);

    private static BatchProposal? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        BatchHeader? header = BatchHeader.Read(ref fields);
        Signature signature = fields.Signature("signature");
        header = BatchHeader.ReadTerms(header, ref fields);
        fields.End("message");
        return fields.Failed ? null : new BatchProposal(context, header!, signature);
    }

    private void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        Header.Write(writer);
        writer.Write(Signature);
        Header.Terms?.Write(writer);
        writer.EndList(message);
    }
}
