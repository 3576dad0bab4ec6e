using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.Protocol.Flashblocks;

/// <summary>Puts signed flashblocks together to frames that come at a steady interval, however many there are. Whoever has all flashblocks of a chunk gets the same frames. Not safe for several threads.</summary>
/// <param name="interval">Time between frames; zero for a frame for each flashblock.</param>
public sealed class FlashblockMerger(TimeSpan interval)
{
    private readonly List<Flashblock> _parts = [];
    private readonly FlashblockCadence _cadence = new(interval);
    private ulong _payloadId;
    private ulong _index;

    /// <summary>Adds the next flashblock of a chunk.</summary>
    /// <param name="flashblock">The flashblock; one with index 0 begins anew.</param>
    /// <returns>The frame that ends with it, without metadata; null where others follow in it.</returns>
    public FlashblockFrame? Add(Flashblock flashblock)
    {
        ArgumentNullException.ThrowIfNull(flashblock);
        FlashblockPayload payload = flashblock.Payload;
        if (payload.Index == 0 || payload.PayloadId != _payloadId)
        {
            _parts.Clear();
            (_payloadId, _index) = (payload.PayloadId, payload.Index);
        }

        _parts.Add(flashblock);
        if (!_cadence.EndsFrame(payload))
        {
            return null;
        }

        FlashblockFrame frame = Merge(_index++);
        _parts.Clear();
        return frame;
    }

    private FlashblockFrame Merge(ulong index)
    {
        Flashblock last = _parts[^1];
        FlashblockFrame frame = FlashblockFrame.Of(last);
        if (_parts.Count == 1 && last.Payload.Index == index)
        {
            return frame;
        }

        ImmutableArray<Bytes> transactions = [.. _parts.SelectMany(part => part.Payload.Diff.Transactions)];
        return frame with
        {
            Index = index,
            Base = _parts[0].Payload.Base,
            Diff = last.Payload.Diff with { Transactions = transactions },
            Extension = frame.Extension! with { Index = last.Payload.Index, Transactions = last.Payload.Diff.Transactions.Length },
        };
    }
}
