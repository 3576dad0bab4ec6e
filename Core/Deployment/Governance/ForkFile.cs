using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Cloud.Storage;

namespace Cloud.Deployment.Governance;

/// <summary>
/// A copy of L1's fork list: a line with the checksum of the rest, one with <paramref name="ReadAt"/>, and one for each
/// fork.
/// </summary>
/// <param name="ReadAt">Time of the L1 block that first showed this list, in Unix seconds.</param>
/// <param name="Forks">The list.</param>
internal sealed record ForkFile(ulong ReadAt, ImmutableArray<L2Fork> Forks)
{
    internal static ForkFile None { get; } = new(0, []);

    /// <summary>The last known <see cref="ForkSchedule.FixedUntil"/>, the word after the time; or 0.</summary>
    internal ulong FixedUntil { get; init; }

    /// <summary>False for a file of release 19255904 or before, which has no checksum.</summary>
    internal bool HasChecksum { get; init; }

    /// <summary>Reads it; <see cref="None"/> where the file is missing or damaged, since L1 is read anyway.</summary>
    internal static ForkFile Read(string file)
    {
        string text = File.Exists(file) ? DurableFile.Read(file) : "";
        string body = text[(text.IndexOf('\n', StringComparison.Ordinal) + 1)..];

        // A checksum that does not fit stays in front, where it is no time.
        bool hasChecksum = text == WithChecksum(body);
        if ((hasChecksum ? body : text).Split('\n') is not [var first, .. var lines, ""]
            || first.Split(' ', 2) is not [var start, .. var rest]
            || TimeIn(start) is not { } readAt
            || (rest is [var end] ? TimeIn(end) : 0) is not { } fixedUntil)
        {
            return None;
        }

        List<L2Fork> forks = [];
        foreach (string line in lines)
        {
            if (line.Split(' ') is not [var id, var time]
                || !Hash256.TryParse(id, null, out Hash256 name)
                || TimeIn(time) is not { } seconds)
            {
                return None;
            }

            forks.Add(new L2Fork(name, seconds));
        }

        return new ForkFile(readAt, [.. forks]) { FixedUntil = fixedUntil, HasChecksum = hasChecksum };
    }

    internal void Write(string file)
    {
        string first = FixedUntil == 0 ? $"{ReadAt}\n" : $"{ReadAt} {FixedUntil}\n";
        string body = first + string.Concat(Forks.Select(static fork => $"{fork.Id} {fork.Time}\n"));
        DurableFile.Write(file, Encoding.UTF8.GetBytes(WithChecksum(body)));
    }

    private static string WithChecksum(string body) => $"crc32c {Crc32C.Of(Encoding.UTF8.GetBytes(body)):x8}\n{body}";

    private static ulong? TimeIn(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong time) ? time : null;
}
