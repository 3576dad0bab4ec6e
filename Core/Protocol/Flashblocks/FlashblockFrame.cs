using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Flashblocks;

/// <summary>A flashblock as it travels to clients: the form that all OP Stack clients read, and under keys of its own what makes it a signed message here.</summary>
/// <param name="PayloadId">The number that the flashblocks of a block share.</param>
/// <param name="Index">Index in the block.</param>
/// <param name="Base">The fields that stay the same; null after index 0.</param>
/// <param name="Diff">What is new.</param>
/// <param name="Metadata">Results.</param>
/// <param name="Extension">What this product adds; null in the streams of others.</param>
public sealed record FlashblockFrame(
    ulong PayloadId, ulong Index, FlashblockBase? Base, FlashblockDiff Diff, FlashblockMetadata Metadata, FlashblockFrame.SignedPart? Extension)
{
    /// <summary>The <see cref="FlashblockSsz.Hash"/> of the stream's frame before it; null at index 0.</summary>
    public Hash256? ParentFlashHash { get; init; }

    /// <summary>The frame of a signed flashblock.</summary>
    /// <param name="flashblock">The flashblock.</param>
    /// <param name="metadata">Results to add; null for those that follow from the flashblock.</param>
    /// <returns>The frame.</returns>
    public static FlashblockFrame Of(Flashblock flashblock, FlashblockMetadata? metadata = null)
    {
        ArgumentNullException.ThrowIfNull(flashblock);
        FlashblockPayload payload = flashblock.Payload;
        metadata ??= new FlashblockMetadata
        {
            BlockNumber = payload.BlockNumber,
            PreviousFlashblockId = payload.Index == 0 ? "0-0" : string.Create(null, $"{payload.BlockNumber}-{payload.Index - 1}"),
        };
        SignedPart extension = new(
            flashblock.Context,
            payload.Slot,
            payload.Producer,
            payload.Chunk,
            payload.BlockNumber,
            payload.Previous,
            payload.IsLast,
            payload.EmittedAt,
            flashblock.Signature);
        return new FlashblockFrame(payload.PayloadId, payload.Index, payload.Base, payload.Diff, metadata, extension);
    }

    /// <summary>The signed flashblock in the frame.</summary>
    /// <returns>The message, not validated; null where the frame has no <see cref="Extension"/> or its index is above 2^32 - 1.</returns>
    public Flashblock? ToFlashblock()
    {
        if (Extension is not { } part || Index > uint.MaxValue)
        {
            return null;
        }

        // Of several flashblocks in one frame the last one can be had back whole.
        uint index = part.Index ?? (uint)Index;
        FlashblockDiff diff = part.Transactions is { } count && count <= Diff.Transactions.Length ? Diff with { Transactions = Diff.Transactions[^count..] } : Diff;
        FlashblockPayload payload = new(
            part.Slot, part.Producer, part.Chunk, index, PayloadId, part.BlockNumber, part.Previous, part.IsLast, part.EmittedAt, index == 0 || part.Index is null ? Base : null, diff);
        return new Flashblock(part.Context, payload, part.Signature);
    }

    /// <summary>The keys that this product adds.</summary>
    /// <param name="Context">The rollup: <c>chain_id</c> and <c>rollup</c>.</param>
    /// <param name="Slot"><c>slot</c>.</param>
    /// <param name="Producer"><c>producer</c>.</param>
    /// <param name="Chunk"><c>chunk</c>, index in the slot.</param>
    /// <param name="BlockNumber"><c>block_number</c>.</param>
    /// <param name="Previous"><c>previous</c>, hash of the previous flashblock's payload.</param>
    /// <param name="IsLast"><c>is_last</c>: no flashblock of this block follows.</param>
    /// <param name="EmittedAt"><c>timestamp_ms</c>, Unix milliseconds.</param>
    /// <param name="Signature"><c>signature</c>, r || s || v.</param>
    public sealed record SignedPart(
        SigningContext Context,
        ulong Slot,
        Address Producer,
        uint Chunk,
        ulong BlockNumber,
        Hash256 Previous,
        bool IsLast,
        ulong EmittedAt,
        Signature Signature)
    {
        /// <summary><c>signed_index</c>: index of the flashblock that was signed, where the frame holds several or they are counted otherwise; null else.</summary>
        public uint? Index { get; init; }

        /// <summary><c>signed_transactions</c>: how many of the frame's transactions, its last ones, that flashblock has; null where all.</summary>
        public int? Transactions { get; init; }
    }
}
