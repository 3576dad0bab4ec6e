using System.Collections.Immutable;
using Cloud.Duties.Memory;
using Cloud.Execution.State;
using Cloud.Replica.Blocks;

namespace Cloud.Gateway.Eth;

/// <summary>What the first transactions of the block that was traced last have changed. Thread-safe.</summary>
/// <remarks>
/// Indexers trace a block's transactions one by one. If each trace began at the block's start, their time would grow
/// with the square of its length.
/// </remarks>
/// <param name="memory">Parts that do not fit are not kept.</param>
internal sealed class ReplayedParts(MemoryShare memory)
{
    private const int Shortest = 8;

    // A read passes every part.
    private const int MostParts = 128;

    private readonly Lock _gate = new();
    private (Hash256 Block, ImmutableArray<StateChanges> Parts) _kept = (default, []);

    /// <summary>The transactions in each part of a block that has so many.</summary>
    public static int LengthIn(int transactions) => Math.Max(Shortest, transactions / MostParts);

    /// <summary>A block's first parts, in their order. Nobody may write to them.</summary>
    public ImmutableArray<StateChanges> Of(in Hash256 block)
    {
        lock (_gate)
        {
            return _kept.Block == block ? _kept.Parts : [];
        }
    }

    public void Keep(in Hash256 block, ImmutableArray<StateChanges> parts)
    {
        long bytes = HeldBytes.Of([], [], parts.AsSpan()).Kept;
        lock (_gate)
        {
            if ((_kept.Block != block || _kept.Parts.Length < parts.Length) && memory.TryResize(bytes))
            {
                _kept = (block, parts);
            }
        }
    }
}
