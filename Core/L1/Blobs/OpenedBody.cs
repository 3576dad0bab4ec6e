using System.Collections.Immutable;
using System.IO.Compression;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;

namespace Cloud.L1.Blobs;

/// <summary>A decompressed body, of which only the checkpoints' headers are decoded. Thread-safe once open.</summary>
/// <remarks>One blob can hold millions of transactions (docs/internals/derivation.md, Bounded reading).</remarks>
internal sealed class OpenedBody
{
    private readonly List<(CheckpointHeader Header, ReadOnlyMemory<byte> Encoded)> _items = [];
    private readonly bool _isStream;
    private readonly Lazy<BlobRefusal?> _batchFault;

    private OpenedBody(bool isStream)
    {
        _isStream = isStream;
        _batchFault = new(() => _items.Select((_, i) => OutlineAt(i).Check()).FirstOrDefault(one => one is not null));
    }

    /// <summary>How many checkpoints it has, at least one.</summary>
    internal int Count => _items.Count;

    /// <summary>Total: any blobs give a body or a refusal.</summary>
    internal static BlobResult<OpenedBody> Open(ImmutableArray<Bytes> blobs) =>
        BlobFrame.Decode(blobs).TryGet(out BlobFrame? frame, out BlobRefusal? reason) ? Open(frame) : Refuse(reason);

    /// <summary>Total: any frame gives a body or a refusal.</summary>
    internal static BlobResult<OpenedBody> Open(BlobFrame frame)
    {
        if (frame.BodyLength > BlobFrame.MaxBodyLength)
        {
            return Refuse(new BlobRefusal.TooLarge(frame.BodyLength, BlobFrame.MaxBodyLength));
        }

        if (!TryDecompress(frame, out ReadOnlyMemory<byte> bytes))
        {
            return Refuse(new BlobRefusal.BadCompression(frame.BodyLength));
        }

        OpenedBody body = new(frame.Compression == BodyCompression.BrotliByChunk);
        BlobRefusal? reason = frame.Compression == BodyCompression.BrotliBatch ? body.AddBatch(bytes) : body.Add(bytes);
        return reason is null ? new BlobResult<OpenedBody>.Ok(body) : Refuse(reason);
    }

    /// <summary>Decodes the checkpoint that L1 or a quorum vouches for, and no more than its header allows.</summary>
    /// <param name="payloadHash">The hash of its header.</param>
    /// <param name="slot">Its slot.</param>
    /// <param name="isLast">Whether it must be the body's last.</param>
    internal BlobResult<CheckpointData> Find(Hash256 payloadHash, ulong slot, bool isLast = false)
    {
        int index = _items.FindIndex(
            isLast ? Count - 1 : 0, one => one.Header.Hash == payloadHash && one.Header.Slot == slot);
        if (index < 0)
        {
            return new BlobResult<CheckpointData>.Refused(
                new BlobRefusal.Inconsistent("the header in the blobs is the one that was posted"));
        }

        // A whole batch must be consistent. The others' gas does not count: a right checkpoint can have a wrong child.
        BlobResult<CheckpointData> found = OutlineAt(index).Unpack(boundsByGas: true);
        return found is BlobResult<CheckpointData>.Ok && Count > 1 && _batchFault.Value is { } fault
            ? new BlobResult<CheckpointData>.Refused(fault)
            : found;
    }

    /// <summary>Decodes a checkpoint of any size. For blobs that anybody can choose use <see cref="Find"/>.</summary>
    internal BlobResult<CheckpointData> UnpackAt(int index) => OutlineAt(index).Unpack(boundsByGas: false);

    private static BlobResult<OpenedBody>.Refused Refuse(BlobRefusal reason) => new(reason);

    private static bool TryDecompress(BlobFrame frame, out ReadOnlyMemory<byte> body)
    {
        if (frame.Compression == BodyCompression.None)
        {
            body = frame.Body.Memory;
            return body.Length == frame.BodyLength;
        }

        byte[] buffer = new byte[frame.BodyLength];
        body = buffer;
        return BrotliDecoder.TryDecompress(frame.Body.Span, buffer, out int length) && length == buffer.Length;
    }

    private BlobRefusal? AddBatch(ReadOnlyMemory<byte> body)
    {
        RlpReader items = new(body.Span);
        BlobRefusal? refusal = items.TryCountItems(out int count) && count is >= 1 and <= LockedBatch.MaxCheckpoints
            ? null
            : new BlobRefusal.BadBody("checkpoints", $"a batch has 1 to {LockedBatch.MaxCheckpoints}");
        for (int start = 0; refusal is null && items.TryReadItem(out _); start = items.Position)
        {
            refusal = Add(body[start..items.Position]);
        }

        return refusal;
    }

    private BlobRefusal? Add(ReadOnlyMemory<byte> encoded)
    {
        if (Read(encoded.Span, out CheckpointOutline outline) is { } refusal)
        {
            return refusal;
        }

        if (Count > 0 && outline.Header.Parent != _items[^1].Header.Hash)
        {
            return new BlobRefusal.Inconsistent("each checkpoint of a batch names the one before it");
        }

        _items.Add((outline.Header, encoded));
        return null;
    }

    private CheckpointOutline OutlineAt(int index) =>
        Read(_items[index].Encoded.Span, out CheckpointOutline outline) is { } refusal
            ? throw new InvalidOperationException($"The body has changed since it was opened: {refusal.Message}.")
            : outline;

    private BlobRefusal? Read(ReadOnlySpan<byte> encoded, out CheckpointOutline outline) =>
        _isStream ? CheckpointOutline.ReadStream(encoded, out outline) : CheckpointOutline.Read(encoded, out outline);
}
