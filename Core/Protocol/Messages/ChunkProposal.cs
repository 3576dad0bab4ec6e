using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;

namespace Cloud.Protocol.Messages;

/// <summary>A chunk as its producer proposes it.</summary>
public sealed record ChunkProposal : IMessage<ChunkProposal>
{
    /// <summary>Makes a proposal.</summary>
    /// <param name="context">The rollup.</param>
    /// <param name="header">The chunk.</param>
    /// <param name="signature">The producer's signature over <see cref="ChunkHeader.Statement"/>.</param>
    /// <param name="bodies">The transactions' EIP-2718 encodings in the order of the header, or null where receivers fetch them. Not part of the identity.</param>
    public ChunkProposal(SigningContext context, ChunkHeader header, Signature signature, ImmutableArray<Bytes>? bodies = null)
    {
        ArgumentNullException.ThrowIfNull(header);
        Context = context;
        Header = header;
        Signature = signature;
        Bodies = bodies;
    }

    /// <inheritdoc/>
    public static MessageKind Kind => MessageKind.ChunkProposal;

    /// <inheritdoc/>
    public static int MaxLength => MessageLimits.MaxProposalLength;

    /// <inheritdoc/>
    public SigningContext Context { get; }

    /// <summary>The chunk.</summary>
    public ChunkHeader Header { get; }

    /// <summary>The producer's signature.</summary>
    public Signature Signature { get; }

    /// <summary>The transactions' encodings, or null where receivers fetch them.</summary>
    public ImmutableArray<Bytes>? Bodies { get; }

    /// <summary>An estimate of its memory.</summary>
    internal long HeldBytes => 2048 + ((long)Hash256.Length * Header.Transactions.Length)
        + (Bodies?.Sum(static body => 64L + body.Length) ?? 0);

    /// <inheritdoc/>
    public static Decoded<ChunkProposal> Decode(ReadOnlySpan<byte> encoded) => FieldReader.Decode(encoded, MaxLength, Read);

    /// <summary>Decodes what this program has stored. A proposal that was read back from L1 is there without its producer's signature, which blobs do not carry.</summary>
    /// <param name="encoded">What <see cref="Encode"/> gave.</param>
    /// <returns>The proposal; null where the bytes are none.</returns>
    public static ChunkProposal? DecodeStored(ReadOnlySpan<byte> encoded) =>
        FieldReader.Decode(encoded, MaxLength, static (ref FieldReader fields) => Read(ref fields, mayBeUnsigned: true)) is Decoded<ChunkProposal>.Ok ok ? ok.Value : null;

    /// <inheritdoc/>
    public byte[] Encode() => MessageWriting.ToArray(Write);

    /// <summary>The same proposal without the transactions' encodings.</summary>
    /// <returns>What pools keep.</returns>
    public ChunkProposal WithoutBodies() => Bodies is null ? this : new ChunkProposal(Context, Header, Signature);

    /// <summary>The same block with a flag. Its proposer has not signed it if that is the other one.</summary>
    internal ChunkProposal WithLast(bool isLast) =>
        Header.IsLast == isLast ? this : new ChunkProposal(Context, Header.WithLast(isLast), default, Bodies);

    /// <inheritdoc/>
    public bool Equals(ChunkProposal? other) =>
        other is not null && Context == other.Context && Header == other.Header && Signature == other.Signature
        && Bodies.HasValue == other.Bodies.HasValue && (Bodies is not { } bodies || bodies.AsSpan().SequenceEqual(other.Bodies!.Value.AsSpan()));

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Context, Header, Bodies.HasValue);

    internal static ChunkProposal? Read(ref FieldReader outer) => Read(ref outer, mayBeUnsigned: false);

    private static ChunkProposal? Read(ref FieldReader outer, bool mayBeUnsigned)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        ChunkHeader? header = ChunkHeader.Read(ref fields);
        Signature signature = fields.Signature("signature", mayBeUnsigned);
        ImmutableArray<Bytes>? bodies = fields.IsAtEnd ? null : fields.ByteStrings("bodies", MessageLimits.MaxTransactionsPerChunk);
        fields.End("message");
        return fields.Failed ? null : new ChunkProposal(context, header!, signature, bodies);
    }

    internal void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        Header.Write(writer);
        writer.Write(Signature);
        if (Bodies is { } bodies)
        {
            writer.Write(bodies.AsSpan());
        }

        writer.EndList(message);
    }
}
