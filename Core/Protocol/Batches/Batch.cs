using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Batches;

/// <summary>Transactions that one producer has bundled in one round. Its header is computed from them, never taken from a sender.</summary>
public sealed class Batch : IMessage<Batch>
{
    /// <summary>Most transactions.</summary>
    public const int MaxTransactions = 4096;

    /// <summary>Most bytes of transactions that any rollup allows.</summary>
    public const int MaxBytes = 2 << 20;

    /// <summary>A batch without terms, as earlier releases made it. It can be stored, and not listed.</summary>
    public Batch(SigningContext context, BatchRound round, Address producer, ulong expiry, ImmutableArray<Bytes> transactions, ImmutableArray<Hash256> anchors)
        : this(context, round, producer, expiry, transactions, anchors, terms: null)
    {
    }

    /// <summary>Bundles transactions whose gas limits add up to <paramref name="gas"/>.</summary>
    public Batch(
        SigningContext context, BatchRound round, Address producer, ulong expiry, ImmutableArray<Bytes> transactions,
        ImmutableArray<Hash256> anchors, ulong gas)
        : this(
            context, round, producer, expiry, transactions, anchors,
            new BatchTerms.Load(FlashblockPrefix.HashOf(anchors.AsSpan()), gas, (uint)transactions.Length))
    {
    }

    internal Batch(
        SigningContext context, BatchRound round, Address producer, ulong expiry, ImmutableArray<Bytes> transactions,
        ImmutableArray<Hash256> anchors, BatchTerms? terms)
    {
        Hash256[] hashes = new Hash256[transactions.Length];
        uint length = 0;
        for (int i = 0; i < hashes.Length; i++)
        {
            hashes[i] = Keccak256.Hash(transactions[i].Span);
            length += (uint)transactions[i].Length;
        }

        (Context, Transactions, Anchors, Hashes) = (context, transactions, anchors, ImmutableCollectionsMarshal.AsImmutableArray(hashes));
        Hash256 termsHash = terms?.ComputeHash() ?? FlashblockPrefix.HashOf(anchors.AsSpan());
        Header = new BatchHeader(round, producer, expiry, length, FlashblockPrefix.HashOf(hashes), termsHash)
        {
            Terms = terms,
        };
    }

    /// <inheritdoc/>
    public static MessageKind Kind => MessageKind.Batch;

    /// <inheritdoc/>
    public static int MaxLength => MaxBytes + (MaxTransactions * 40) + BatchTerms.MaxLength;

    /// <inheritdoc/>
    public SigningContext Context { get; }

    /// <summary>What is signed of it.</summary>
    public BatchHeader Header { get; }

    /// <summary>EIP-2718 encodings, each sender's in the order of their nonces. For a list, see <see cref="BatchList"/>.</summary>
    public ImmutableArray<Bytes> Transactions { get; }

    /// <summary>Their hashes.</summary>
    public ImmutableArray<Hash256> Hashes { get; }

    /// <summary>For each transaction the block or state on which it holds only, zero for any; empty where none has one.</summary>
    public ImmutableArray<Hash256> Anchors { get; }

    /// <inheritdoc/>
    public static Decoded<Batch> Decode(ReadOnlySpan<byte> encoded) => FieldReader.Decode(encoded, MaxLength, Read);

    /// <inheritdoc/>
    public byte[] Encode() => MessageWriting.ToArray(Write);

    /// <summary>The anchor of the transaction at a place; null for none.</summary>
    public Hash256? AnchorAt(int place) => place < Anchors.Length && !Anchors[place].IsZero ? Anchors[place] : null;

    private static Batch? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        BatchRound round = new(fields.UInt64("slot"), fields.UInt32("round"));
        Address producer = fields.Address("producer");
        ulong expiry = fields.UInt64("expiry");
        ImmutableArray<Bytes> transactions = fields.ByteStrings("transactions", MaxTransactions);
        ImmutableArray<Hash256> anchors = fields.Hashes("anchors", transactions.Length);
        BatchTerms? terms = BatchTerms.Read(ref fields);
        fields.End("message");
        bool isBound = fields.Failed || terms is null
            || (terms is BatchTerms.Load load
                ? load.AnchorsHash == FlashblockPrefix.HashOf(anchors.AsSpan())
                : anchors.IsEmpty);
        if (!isBound)
        {
            fields.Refuse(new DecodeRefusal.Inconsistent("the terms have the hash of the anchors"));
        }

        return fields.Failed ? null : new Batch(context, round, producer, expiry, transactions, anchors, terms);
    }

    private void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        writer.Write(Header.Round.Slot);
        writer.Write((ulong)Header.Round.Index);
        writer.Write(Header.Producer);
        writer.Write(Header.Expiry);
        writer.Write(Transactions.AsSpan());
        writer.Write(Anchors.AsSpan());
        Header.Terms?.Write(writer);
        writer.EndList(message);
    }
}
