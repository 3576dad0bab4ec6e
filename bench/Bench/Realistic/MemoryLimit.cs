using System.Globalization;

namespace Cloud.Bench.Realistic;

/// <summary>Holds a child's own memory and the cached pages of its stores below a limit, by evicting pages.</summary>
/// <remarks>
/// Unlike a control group it changes nothing outside the child. It evicts the slices of the files in turn, hot pages
/// too, so it is harder on the child than Linux would be.
/// </remarks>
/// <param name="process">The child's id.</param>
/// <param name="folder">Its data folder.</param>
/// <param name="bytes">The limit.</param>
/// <param name="isCacheOnly">Whether the child's own memory is free.</param>
internal sealed class MemoryLimit(int process, string folder, long bytes, bool isCacheOnly)
{
    private const long Slice = 4 << 20;
    private const double Aim = 0.92;

    // The share that a round leaves. It follows what the child reads and writes between two rounds.
    private double _kept = Aim;
    private int _hand;

    internal long Bytes => bytes;

    /// <summary>The child's heap, stacks and other memory without a file, where that counts.</summary>
    internal long OwnBytes => isCacheOnly ? 0 : 1024 * long.Parse(
        File.ReadLines($"/proc/{process}/status")
            .First(static line => line.StartsWith("RssAnon:", StringComparison.Ordinal))["RssAnon:".Length..^2],
        CultureInfo.InvariantCulture);

    /// <summary>Evicts what is too much.</summary>
    /// <returns>The share of the limit that was in use before.</returns>
    internal double Enforce()
    {
        (MappedStore Store, long Offset, long Length)[] slices =
        [
            .. MappedStore.Of(process, folder).OrderBy(static store => store.Path, StringComparer.Ordinal)
                .SelectMany(static store => Enumerable.Range(0, (int)((store.Length + Slice - 1) / Slice))
                    .Select(i => (store, i * Slice, Math.Min(Slice, store.Length - (i * Slice))))),
        ];
        long[] resident = [.. slices.Select(static slice => slice.Store.Resident(slice.Offset, slice.Length))];
        long found = OwnBytes + resident.Sum();
        for (long used = found, left = slices.Length; used > _kept * bytes && left > 0; left--)
        {
            _hand = (_hand + 1) % slices.Length;
            if (resident[_hand] > 0)
            {
                (MappedStore store, long offset, long length) = slices[_hand];
                store.Evict(offset, length);
                used -= resident[_hand] - store.Resident(offset, length);
            }
        }

        double share = (double)found / bytes;
        _kept = Math.Clamp(_kept + (Math.Max(Aim - share, -0.2) / 4), Aim / 2, Aim);
        return share;
    }
}
