using System.Globalization;

namespace Cloud.Load;

/// <summary>Linux's two counts of written bytes. Each can be too high, for another reason.</summary>
/// <param name="Process">
/// What this process has changed in the page cache; 0 if unknown. The kernel keeps neighbouring pages in one piece, and
/// counts all of them when one changes, also where the file system then writes only that one.
/// </param>
/// <param name="Device">What a folder's device has received, from all processes; null if it has no device.</param>
internal readonly record struct DiskCounters(long Process, long? Device)
{
    private const int SectorLength = 512;

    internal static DiskCounters Read(string folder)
    {
        string[]? mount = Rows("/proc/self/mountinfo")
            .Where(row => folder.StartsWith(row[4].TrimEnd('/') + '/', StringComparison.Ordinal))
            .OrderBy(static row => row[4].Length).LastOrDefault();
        string[]? device = Rows("/proc/diskstats").FirstOrDefault(row => $"{row[0]}:{row[1]}" == mount?[2]);
        string[]? process = Rows("/proc/self/io").FirstOrDefault(static row => row[0] == "write_bytes:");
        return new(Number(process?[1]) ?? 0, Number(device?[9]) * SectorLength);
    }

    private static IEnumerable<string[]> Rows(string file) => (File.Exists(file) ? File.ReadLines(file) : [])
        .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    private static long? Number(string? text) => text is null ? null : long.Parse(text, CultureInfo.InvariantCulture);
}
