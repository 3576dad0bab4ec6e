using System.Collections.Immutable;
using System.Globalization;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Flashblocks;

namespace Cloud.Gateway.Flashblocks;

/// <summary>A frame of the stream. Each form and the hash are made once, when a reader first needs them.</summary>
internal sealed class StreamedFlashblock
{
    // About the bytes of JSON for a frame without transactions, and for one entry of its metadata.
    private const int FrameLength = 1_800;
    private const int EntryLength = 140;

    private readonly Lock _gate = new();
    private readonly byte[]?[] _forms = new byte[]?[2 * (int)FrameForm.Compressed];
    private readonly FlashblockMetadata? _details;

    // Null in a relay, which keeps only the JSON.
    private FlashblockFrame? _frame;

    // Kept until the frame has its link. A chunk has at most 1,024 frames, which bounds the recursion.
    private StreamedFlashblock? _parent;

    /// <summary>Takes a frame of this gateway's node.</summary>
    /// <param name="frame">The frame.</param>
    /// <param name="hashes">The flashblocks in it.</param>
    /// <param name="details">All metadata of the specification; null if nobody wanted it.</param>
    /// <param name="previous">The frame before it in its stream; null if none is known.</param>
    public StreamedFlashblock(
        FlashblockFrame frame,
        ImmutableArray<Hash256> hashes,
        FlashblockMetadata? details,
        StreamedFlashblock? previous)
    {
        BlockNumber = frame.Extension!.BlockNumber;
        Index = frame.Index;
        PayloadId = frame.PayloadId;
        Hashes = hashes;
        IsLast = frame.Extension.IsLast;
        (_frame, _details) = (frame, details);
        _parent = previous?.PayloadId == PayloadId && previous.Index + 1 == Index ? previous : null;
        Length = LengthOf(frame.Diff, frame.Metadata) + (details is null ? 0 : LengthOf(frame.Diff, details));
    }

    /// <summary>Takes a frame as another gateway sent it.</summary>
    /// <param name="frame">What it says.</param>
    /// <param name="text">Its JSON.</param>
    public StreamedFlashblock(FlashblockFrame frame, byte[] text)
    {
        BlockNumber = frame.Extension?.BlockNumber ?? frame.Metadata.BlockNumber ?? frame.Base?.BlockNumber ?? 0;
        Index = frame.Index;
        PayloadId = frame.PayloadId;
        Hashes = [frame.ToFlashblock()?.Payload.Hash ?? Keccak256.Hash(text)];
        IsLast = frame.Extension?.IsLast ?? false;
        _forms[(int)FrameForm.None] = text;
        Length = text.Length;
    }

    public ulong BlockNumber { get; }

    public ulong Index { get; }

    public ulong PayloadId { get; }

    public ImmutableArray<Hash256> Hashes { get; }

    public bool IsLast { get; }

    /// <summary>Its place: number of the block and index in it.</summary>
    public string Name => string.Create(CultureInfo.InvariantCulture, $"{BlockNumber}-{Index}");

    /// <summary>About how many bytes its JSON has.</summary>
    public long Length { get; }

    /// <summary>The frame's bytes. A frame that has no details comes without them.</summary>
    public byte[] Read(FrameForm form)
    {
        form = _details is null ? form & ~FrameForm.Detailed : form;
        if (Volatile.Read(ref _forms[(int)form]) is { } known)
        {
            return known;
        }

        lock (_gate)
        {
            byte[] made = _forms[(int)form] ?? Write(form);
            Volatile.Write(ref _forms[(int)form], made);
            return made;
        }
    }

    /// <summary>Whether this one comes after a place in the chain.</summary>
    public bool IsAfter(ulong blockNumber, ulong index) => (BlockNumber, Index).CompareTo((blockNumber, index)) > 0;

    private static long LengthOf(FlashblockDiff diff, FlashblockMetadata metadata) =>
        FrameLength
        + diff.Transactions.Sum(static raw => 2L * raw.Length)
        + (EntryLength * (metadata.NewAccountBalances.Length + metadata.Receipts.Length + metadata.Transactions.Length))
        + metadata.Receipts.Sum(static one => one.Value.Logs.Sum(static log =>
            EntryLength + (2L * (log.Data.Length + (Hash256.Length * log.Topics.Length)))))
        + metadata.Accounts.Sum(static one =>
            (EntryLength * (1L + one.StorageSlots.Length)) + (2L * (one.Code?.Length ?? 0)));

    private byte[] Write(FrameForm form)
    {
        if (form.HasFlag(FrameForm.Compressed))
        {
            return FlashblockFraming.Compress(Read(form & ~FrameForm.Compressed));
        }

        FlashblockFrame frame = form.HasFlag(FrameForm.Detailed) ? Linked() with { Metadata = _details! } : Linked();
        return form.HasFlag(FrameForm.Ssz) ? FlashblockSsz.Write(frame) : FlashblockJson.Write(frame);
    }

    private FlashblockFrame Linked()
    {
        lock (_gate)
        {
            if (_parent is { } parent)
            {
                (_frame, _parent) = (_frame! with { ParentFlashHash = FlashblockSsz.Hash(parent.Linked()) }, null);
            }

            return _frame ?? ((FrameReading.Flashblock)FlashblockJson.Read(Read(FrameForm.None))).Frame;
        }
    }
}
