using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Views;

/// <summary>The steps of a transaction; by default none. Immutable.</summary>
/// <remarks>
/// From the lock on all transactions of a slot take each step at once, tens of thousands of them. Those of a chunk share these steps, which so take no memory;
/// those that came in one turn share the steps before as well.
/// </remarks>
public readonly record struct StatusHistory
{
    /// <summary>Of a transaction that goes back and forth with every reorganisation the first step is kept, and the newest ones up to so many.</summary>
    public const int MaxSteps = 64;

    private readonly Step? _own;
    private readonly Step? _shared;

    private StatusHistory(Step? own, Step? shared) => (_own, _shared) = (own, shared);

    /// <summary>The oldest step.</summary>
    public StatusEntry? First => (_own ?? _shared)?.First.Entry;

    /// <summary>The step before the newest.</summary>
    public StatusEntry? Previous => (_shared is null ? _own?.Before : _shared.Before ?? _own)?.Entry;

    /// <summary>The newest step.</summary>
    public StatusEntry? Last => (_shared ?? _own)?.Entry;

    private int Count => (_own?.Count ?? 0) + (_shared?.Count ?? 0);

    /// <summary>This history with one more step.</summary>
    /// <param name="entry">The step.</param>
    /// <param name="neighbour">The history that was made last, of any transaction: what is the same in both is kept once.</param>
    /// <returns>The history.</returns>
    public StatusHistory Append(in StatusEntry entry, in StatusHistory neighbour)
    {
        if (Count == MaxSteps)
        {
            return new(new Step(ToSteps().RemoveAt(1).Aggregate((Step?)null, static (before, kept) => new Step(before, kept)), entry), null);
        }

        return _shared is null && entry.Status is not (TransactionStatus.Locked or TransactionStatus.Checkpointed)
            ? new(After(_own, entry, neighbour._own), null)
            : new(_own, After(_shared, entry, neighbour._shared));
    }

    /// <summary>The steps, oldest first.</summary>
    public ImmutableArray<StatusEntry> ToSteps()
    {
        StatusEntry[] steps = new StatusEntry[Count];
        _own?.CopyTo(steps);
        _shared?.CopyTo(steps.AsSpan(_own?.Count ?? 0));
        return ImmutableCollectionsMarshal.AsImmutableArray(steps);
    }

    private static Step After(Step? before, in StatusEntry entry, Step? neighbour) =>
        neighbour is not null && neighbour.Before == before && neighbour.Entry == entry ? neighbour : new Step(before, entry);

    private sealed class Step(Step? before, StatusEntry entry)
    {
        internal Step? Before { get; } = before;

        internal StatusEntry Entry => entry;

        internal int Count { get; } = (before?.Count ?? 0) + 1;

        internal Step First => Before?.First ?? this;

        internal void CopyTo(Span<StatusEntry> steps)
        {
            steps[Count - 1] = entry;
            Before?.CopyTo(steps);
        }
    }
}
