using Cloud.Replica.Turns;

namespace Cloud.Replica.Verdicts;

/// <summary>Verdicts on chunks, and who waits for them. A chunk is executed once for all who wait.</summary>
internal sealed class ChunkVerdicts(TurnQueue turns)
{
    private readonly Dictionary<Hash256, ChunkCheck> _checks = [];
    private readonly Dictionary<Hash256, List<TaskCompletionSource<ChunkCheck>>> _waiters = [];

    /// <summary>Waits for the verdict on a chunk. Safe for use by several threads.</summary>
    internal async Task<ChunkCheck> WaitAsync(Hash256 chunkHash, CancellationToken cancellationToken)
    {
        TaskCompletionSource<ChunkCheck> waiter = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenRegistration registration = cancellationToken.Register(() => waiter.TrySetCanceled(cancellationToken));
        _ = await turns.AskAsync(_ =>
        {
            if (_checks.TryGetValue(chunkHash, out ChunkCheck? check))
            {
                turns.Afterwards(() => waiter.TrySetResult(check));
            }
            else if (_waiters.TryGetValue(chunkHash, out List<TaskCompletionSource<ChunkCheck>>? waiters))
            {
                waiters.Add(waiter);
            }
            else
            {
                _waiters.Add(chunkHash, [waiter]);
            }

            return true;
        });
        try
        {
            return await waiter.Task;
        }
        catch (OperationCanceledException)
        {
            turns.Tell(_ =>
            {
                if (_waiters.TryGetValue(chunkHash, out List<TaskCompletionSource<ChunkCheck>>? waiters) && waiters.Remove(waiter) && waiters.Count == 0)
                {
                    _waiters.Remove(chunkHash);
                }
            });
            throw;
        }
    }

    /// <summary>Answers those who wait, after the turn.</summary>
    internal void Decide(Hash256 chunkHash, ChunkCheck check)
    {
        _checks[chunkHash] = check;
        if (_waiters.Remove(chunkHash, out List<TaskCompletionSource<ChunkCheck>>? waiters))
        {
            turns.Afterwards(() =>
            {
                foreach (TaskCompletionSource<ChunkCheck> waiter in waiters)
                {
                    waiter.TrySetResult(check);
                }
            });
        }
    }

    internal void Forget(in Hash256 chunkHash) => _checks.Remove(chunkHash);
}
