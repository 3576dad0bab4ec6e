using System.Collections.Immutable;
using Cloud.Consensus.Members;
using Cloud.Consensus.Settings;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Voting;

namespace Cloud.Consensus.Voting;

/// <summary>The committees of all epochs that have an undecided or unlocked slot. Not thread-safe.</summary>
internal sealed class EpochCommittees(RollupSettings rollup, PromptCommittees committees)
{
    // Until L1 has the next committee, all epochs of an outage are unknown, and asking for one activates a grain.
    private const int MaxUnknown = 4;

    private ImmutableDictionary<ulong, Committee> _known = [];
    private ImmutableArray<EpochGap> _gaps = [];

    /// <summary>The committees by epoch, and the epochs without. Each is the same object until it changes.</summary>
    /// <param name="from">The first slot that matters.</param>
    /// <param name="through">The running slot.</param>
    /// <param name="asksForAll">Whether to ask again for old epochs that were unknown, which takes a call each.</param>
    internal async ValueTask<(ImmutableDictionary<ulong, Committee> Drawn, ImmutableArray<EpochGap> Gaps)> FindAsync(
        ulong from, ulong through, bool asksForAll)
    {
        (ulong first, ulong last) = (rollup.Committees.EpochOf(from), rollup.Committees.EpochOf(through));
        if (_known.Keys.Any(epoch => epoch < first))
        {
            _known = _known.RemoveRange(_known.Keys.Where(epoch => epoch < first));
        }

        _gaps = _gaps.RemoveAll(gap => gap.Before <= first);
        int unknown = 0;
        for (ulong epoch = asksForAll ? first : last; epoch <= last; epoch++)
        {
            ulong slot = epoch * (ulong)rollup.Committees.SlotsPerEpoch;
            if (_known.ContainsKey(epoch))
            {
                continue;
            }

            if (EpochGap.FindEnd(_gaps, epoch) is { } end)
            {
                epoch = end - 1;
            }
            else if (await committees.CountSkipped(slot) is > 0 and var skipped)
            {
                _gaps = _gaps.Add(new EpochGap(epoch, epoch + skipped));
                epoch += skipped - 1;
            }
            else if (await committees.OfSlot(slot) is { } committee)
            {
                _known = _known.Add(epoch, committee);
            }
            else if (++unknown == MaxUnknown && epoch + 1 < last)
            {
                epoch = last - 1;
            }
        }

        return (_known, _gaps);
    }
}
