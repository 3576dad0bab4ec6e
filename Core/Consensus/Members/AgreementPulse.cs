using Cloud.Protocol.Voting;

namespace Cloud.Consensus.Members;

/// <summary>Joins the agreement's loop and the duties that wake it or read what it knows. Thread-safe.</summary>
internal sealed class AgreementPulse(TimeProvider time)
{
    private const long None = -1;

    // Only Task.WhenAny waits for it, which would continue on the thread pool, outside a simulation, if it could not
    // continue at once. The loop itself goes on in the silo's turns.
    private TaskCompletionSource _woken = new();
    private volatile Situation? _now;
    private long _built = None;
    private long _waiting = None;
    private ulong _unknownBefore;

    /// <summary>What the node knew at the loop's newest step; null before the first.</summary>
    internal Situation? Now
    {
        get => _now;
        set => _now = value;
    }

    /// <summary>The newest slot whose proposer is here and builds no more; null for none.</summary>
    internal ulong? Built => Interlocked.Read(ref _built) is not None and var slot ? (ulong)slot : null;

    /// <summary>The newest slot whose proposer is here, and has waited to build its first chunk.</summary>
    internal ulong? Waiting => Interlocked.Read(ref _waiting) is not None and var slot ? (ulong)slot : null;

    /// <summary>A key here may have signed anything in the slots before this one. Only health reads it.</summary>
    internal ulong UnknownBefore => Volatile.Read(ref _unknownBefore);

    /// <summary>Whether the node knows that a key with an empty database cannot have signed anything.</summary>
    internal bool IsChainNew() => Now is { } now && VotingRules.IsChainNew(now);

    /// <summary>A validator has decided. Each does so again and again, so a write that is overtaken returns.</summary>
    internal void OnDecided(VotingState state) =>
        Volatile.Write(ref _unknownBefore, Math.Max(UnknownBefore, state.UnknownBefore));

    /// <summary>Something has changed that the voting rules may depend on.</summary>
    internal void Wake() => Volatile.Read(ref _woken).TrySetResult();

    /// <summary>A proposer here would build, if the slots before its own were decided.</summary>
    internal void OnWaiting(ulong slot)
    {
        if (Interlocked.Exchange(ref _waiting, (long)slot) != (long)slot)
        {
            Wake();
        }
    }

    /// <summary>A proposer here adds no more chunks to its slot.</summary>
    internal void OnBuilt(ulong slot)
    {
        for (long known = None; known < (long)slot;)
        {
            long found = Interlocked.CompareExchange(ref _built, (long)slot, known);
            known = found == known ? (long)slot : found;
        }

        Wake();
    }

    /// <summary>What the next <see cref="Wake"/> completes. The loop takes it before each step.</summary>
    internal Task Next()
    {
        TaskCompletionSource next = new();
        Volatile.Write(ref _woken, next);
        return next.Task;
    }

    /// <summary>Waits until the loop is woken, but no longer than a limit.</summary>
    internal async Task WaitAsync(Task woken, TimeSpan limit, CancellationToken cancellationToken)
    {
        if (!woken.IsCompleted && limit > TimeSpan.Zero)
        {
            // Timers count whole milliseconds, and cut off the rest.
            await Task.WhenAny(woken, Task.Delay(limit + TimeSpan.FromMilliseconds(1), time, cancellationToken));
        }

        cancellationToken.ThrowIfCancellationRequested();
    }
}
