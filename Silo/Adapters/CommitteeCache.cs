using System.Collections.Concurrent;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Grains.Interfaces.Committees;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Validation;

namespace Cloud.Silo.Adapters;

/// <summary>The committees that a process has asked for. Another draw of one restarts the node.</summary>
/// <param name="grains">Where committees are.</param>
/// <param name="rollup">The rollup.</param>
/// <param name="source">Where this process sees committees; null where it sees none by itself.</param>
public sealed class CommitteeCache(IGrainFactory grains, RollupSettings rollup, ICommitteeSource? source = null)
    : ICommittees
{
    private const int MaxEpochs = 64;
    private readonly ConcurrentDictionary<ulong, Committee> _committees = new();

    /// <summary>The committee of a slot.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>Null where it is not known yet.</returns>
    public ValueTask<Committee?> OfSlot(ulong slot)
    {
        ulong epoch = rollup.Committees.EpochOf(slot);
        return _committees.TryGetValue(epoch, out Committee? known) ? new ValueTask<Committee?>(known) : Ask(epoch);
    }

    /// <summary>Whether a slot's epoch went by without a committee: nothing can be signed in it.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>False where that is not known.</returns>
    public ValueTask<ulong> CountSkipped(ulong slot) =>
        source?.CountSkippedAsync(rollup.Committees.EpochOf(slot)) ?? new ValueTask<ulong>(0UL);

    /// <summary>The committee of a slot if this process has asked for it before.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>For validation.</returns>
    public SlotCommittee Known(ulong slot) =>
        _committees.TryGetValue(rollup.Committees.EpochOf(slot), out Committee? known) ? new SlotCommittee.Known(known) : new SlotCommittee.Unknown();

    private async ValueTask<Committee?> Ask(ulong epoch)
    {
        if (epoch > long.MaxValue || await rollup.GrainsOf(grains).Committee(epoch).Get() is not CommitteeView view
            || (source is not null && await source.CountSkippedAsync(epoch) > 0))
        {
            return null;
        }

        if (_committees.Count >= MaxEpochs)
        {
            _committees.TryRemove(_committees.Keys.Min(), out _);
        }

        // The grain's silo may still follow a fork that this one has left. Its answer would cause repair after repair.
        Committee? own = source is null ? null : await source.GetAsync(epoch);
        return _committees.GetOrAdd(epoch, own ?? view.ToCommittee());
    }
}
