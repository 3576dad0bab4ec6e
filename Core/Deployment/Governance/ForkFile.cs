using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Cloud.Protocol.Primitives;
using Cloud.Storage;

namespace Cloud.Settlement.Governance;

/// <summary>A copy of L1's fork list: a line with <paramref name="ReadAt"/>, then one for each fork.</summary>
/// <param name="ReadAt">Time of the L1 block that first showed this list, in Unix seconds.</param>
/// <param name="Forks">The list.</param>
internal sealed record ForkFile(ulong ReadAt, ImmutableArray<L2Fork> Forks)
{
    internal static ForkFile None { get; } = new(0, []);

    /// <summary>The last known <see cref="ForkSchedule.FixedUntil"/>, the first line's second word; or 0.</summary>
    internal ulong FixedUntil { get; init; }

    /// <summary>Reads it; <see cref="None"/> where the file is missing or damaged, since L1 is read anyway.</summary>
    internal static ForkFile Read(string file)
    {
        string text = File.Exists(file) ? DurableFile.Read(file) : "";
        if (text.Split('\n', StringSplitOptions.RemoveEmptyEntries) is not [var first, .. var lines]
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

        return new ForkFile(readAt, [.. forks]) { FixedUntil = fixedUntil };
    }

    internal void Write(string file)
    {
        string first = FixedUntil == 0 ? $"{ReadAt}\n" : $"{ReadAt} {FixedUntil}\n";
        DurableFile.Write(
            file, Encoding.ASCII.GetBytes(first + string.Concat(Forks.Select(fork => $"{fork.Id} {fork.Time}\n"))));
    }

    private static ulong? TimeIn(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong time) ? time : null;
}
