using System.Collections.Immutable;
using Cloud.Silo.Archiving;
using Cloud.Storage;

namespace Cloud.Silo.Clustering;

/// <summary>What the store says of its cluster as a whole. Every process writes it on a condition.</summary>
/// <remarks>Stored as JSON, which every release must be able to read far enough to refuse it.</remarks>
internal sealed record ClusterRecord
{
    /// <summary>How long a process that has announced itself may take to become a member.</summary>
    internal static readonly TimeSpan JoinTime = TimeSpan.FromMinutes(1);

    /// <summary>A process that runs writes every 2 s, and a write may need a few attempts.</summary>
    internal static readonly TimeSpan Presence = TimeSpan.FromSeconds(10);

    /// <summary>The format of what the processes store and send each other; 0 in a store without a record.</summary>
    public int Format { get; init; }

    /// <summary>Whether the steps that lead to <see cref="Format"/> may be unfinished.</summary>
    public bool IsMigrating { get; init; }

    /// <summary>How often it was written. A process that has seen more knows that the store went back.</summary>
    public ulong Writes { get; init; }

    /// <summary>The first slot that no key can have signed when writes were last found lost; 0 for never.</summary>
    public ulong SignFrom { get; init; }

    /// <summary>The cluster's term in its archive.</summary>
    public LeaseMark Lease { get; init; } = new();

    /// <summary>The processes, by name.</summary>
    public ImmutableDictionary<string, Process> Processes { get; init; } = ImmutableDictionary<string, Process>.Empty;

    /// <summary>Why a process cannot work in this cluster, and what to do; null if it can.</summary>
    internal (string What, string Remedy)? Refuse() => Format > StoredFormat.Number
        ? ($"The cluster uses format {Format}, and this release knows formats up to {StoredFormat.Number}.",
            "Start the release that the other processes run.")
        : null;

    /// <summary>The same with a process of this release.</summary>
    internal ClusterRecord With(string name, DateTimeOffset now) =>
        this with { Processes = Processes.SetItem(name, new Process(StoredFormat.Number, now)) };

    /// <summary>The name of a process of an earlier format that may still run; null for none.</summary>
    internal string? FindEarlier(DateTimeOffset now) => Processes
        .Where(one => one.Value.Newest < StoredFormat.Number && now - one.Value.At < Presence)
        .Select(static one => one.Key).Min(StringComparer.Ordinal);

    /// <summary>The same in this release's format, which keeps all earlier releases out.</summary>
    /// <exception cref="ClusterFormatException">One of them still runs.</exception>
    internal ClusterRecord Upgrade(DateTimeOffset now) => FindEarlier(now) is { } name
        ? throw new ClusterFormatException(
            $"The process {name} runs with format {Processes[name].Newest}, "
            + $"and this release needs format {StoredFormat.Number}.",
            "Stop all processes of the earlier release first: the two cannot run together.")
        : this with { Format = StoredFormat.Number, IsMigrating = IsMigrating || Format < StoredFormat.Number };

    /// <summary>The same without the processes that are gone.</summary>
    /// <param name="members">The names of the cluster's members.</param>
    /// <param name="dead">The names of those that have left it.</param>
    /// <param name="now">The present.</param>
    internal ClusterRecord Sweep(IReadOnlySet<string> members, IReadOnlySet<string> dead, DateTimeOffset now)
    {
        IEnumerable<string> gone = Processes
            .Where(one => dead.Contains(one.Key) || (!members.Contains(one.Key) && now - one.Value.At > JoinTime))
            .Select(static one => one.Key);
        return this with { Processes = Processes.RemoveRange(gone) };
    }

    /// <summary>The same with everything that only rises, from another state of the record.</summary>
    internal ClusterRecord AtLeast(ClusterRecord other) => this with
    {
        Format = Math.Max(Format, other.Format),
        IsMigrating = IsMigrating || Format < other.Format,
        Writes = Math.Max(Writes, other.Writes),
        SignFrom = Math.Max(SignFrom, other.SignFrom),
        Lease = other.Writes > Writes && other.Lease.Term is not "" ? other.Lease : Lease,
    };

    /// <param name="Newest">The newest format that it may use.</param>
    /// <param name="At">When it wrote last.</param>
    internal sealed record Process(int Newest, DateTimeOffset At);
}
