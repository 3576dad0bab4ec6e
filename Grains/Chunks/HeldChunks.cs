using Cloud.Duties.Memory;

namespace Cloud.Grains.Chunks;

/// <summary>Keeps the activations of chunks in one silo within a share of the memory budget. Thread-safe.</summary>
/// <remarks>The oldest are deactivated. They only answer pulls, for which they read their state again.</remarks>
internal sealed class HeldChunks(MemoryShare memory)
{
    /// <summary>So many of the newest stay, because they may still be collecting attestations.</summary>
    public const int Kept = 8;

    private readonly SortedList<(ulong Slot, uint Index), (long Bytes, Action Evict)> _held = [];
    private long _bytes;

    /// <summary>Sets what an activation holds; 0 when it ends.</summary>
    public void Resize((ulong Slot, uint Index) position, long bytes, Action evict)
    {
        List<Action> evictions = [];
        lock (_held)
        {
            _bytes += bytes - _held.GetValueOrDefault(position).Bytes;
            _held.Remove(position);
            if (bytes > 0)
            {
                _held.Add(position, (bytes, evict));
            }

            for (long limit = memory.Limit; _bytes > limit && _held.Count > Kept; _held.RemoveAt(0))
            {
                _bytes -= _held.GetValueAtIndex(0).Bytes;
                evictions.Add(_held.GetValueAtIndex(0).Evict);
            }

            memory.Resize(_bytes);
        }

        evictions.ForEach(static action => action());
    }
}
