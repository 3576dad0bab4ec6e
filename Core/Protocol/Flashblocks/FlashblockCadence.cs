namespace Cloud.Protocol.Flashblocks;

/// <summary>Which flashblocks end a frame, so that frames come at a steady interval however many flashblocks there are: the first of a chunk, the last, and the first after each multiple of the interval.</summary>
/// <remarks>It follows from the flashblocks alone: whoever has all of a chunk comes to the same frames. Not safe for several threads.</remarks>
/// <param name="interval">Time between frames; zero where each flashblock is one.</param>
public sealed class FlashblockCadence(TimeSpan interval)
{
    private readonly ulong _interval = (ulong)Math.Max(0, interval.TotalMilliseconds);
    private ulong _through;

    /// <summary>Takes the next flashblock.</summary>
    /// <param name="payload">The flashblock.</param>
    /// <returns>Whether a frame ends with it.</returns>
    public bool EndsFrame(FlashblockPayload payload)
    {
        ArgumentNullException.ThrowIfNull(payload);
        if (_interval == 0)
        {
            return true;
        }

        // Those that close at their time do so a little before or after it.
        ulong through = (Math.Min(payload.EmittedAt, long.MaxValue) + (_interval / 8)) / _interval;
        if (payload.Index > 0 && !payload.IsLast && through <= _through)
        {
            return false;
        }

        _through = through;
        return true;
    }
}
