using Cloud.Replica.Node;

namespace Cloud.Gateway.Status;

/// <summary>
/// Lets a request wait until the status book has the events behind what the node shows. A transaction's status comes
/// from the node and its proof from the book, so a client could otherwise be shown a status that has no proof yet.
/// </summary>
internal sealed class IndexGate(ReplicaNode node, TimeProvider time)
{
    /// <summary>As long as JSON-RPC waits for a seal.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    private readonly Lock _gate = new();
    private long _indexed;
    private TaskCompletionSource? _moved;

    /// <summary>The book has all events up to a sequence number.</summary>
    public void Reach(long sequence)
    {
        lock (_gate)
        {
            _indexed = sequence;
            _moved?.SetResult();
            _moved = null;
        }
    }

    /// <returns>False if the book is still behind, so that what it lacks may exist.</returns>
    public async ValueTask<bool> CatchUpAsync(CancellationToken cancellationToken)
    {
        long wanted = node.Events.Announced, begin = time.GetTimestamp();
        while (NextMoveBelow(wanted) is { } moved && !cancellationToken.IsCancellationRequested
            && Patience - time.GetElapsedTime(begin) is { Ticks: > 0 } left)
        {
            await moved.WaitAsync(left, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return NextMoveBelow(wanted) is null;
    }

    private Task? NextMoveBelow(long wanted)
    {
        lock (_gate)
        {
            return _indexed >= wanted
                ? null
                : (_moved ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }
}
