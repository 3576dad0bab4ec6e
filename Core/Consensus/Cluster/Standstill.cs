namespace Cloud.Consensus.Cluster;

/// <summary>Whether this process may still act for its validators. One that stood still, with its machine or alone, may have been declared dead, and others take over its work: it asks before it signs anything. Safe for several threads.</summary>
/// <param name="patience">Silence after which others may have taken over; above zero.</param>
/// <param name="time">The clock, which goes on while the process does not.</param>
/// <param name="isMember">Asks the cluster whether this silo still counts.</param>
internal sealed class Standstill(TimeSpan patience, TimeProvider time, Func<Task<bool>> isMember)
{
    private static readonly Task<bool> Allowed = Task.FromResult(true);
    private readonly Lock _gate = new();

    // The thread pool, or in a simulation the silo's turns. No grain's: it would end with the grain, and all wait.
    private readonly TaskScheduler _scheduler = TaskScheduler.Current;
    private DateTimeOffset _last = time.GetUtcNow();
    private Task<bool>? _question;

    /// <summary>Notes that the process runs; to be called more often than the others are patient.</summary>
    /// <returns>Whether it may act: at once where it has not stood still, else when the cluster has answered.</returns>
    internal Task<bool> MayActAsync()
    {
        lock (_gate)
        {
            DateTimeOffset now = time.GetUtcNow();
            if (_question is null && (now - _last).Duration() < patience)
            {
                _last = now;
                return Allowed;
            }

            return _question ??= StartAsking();
        }
    }

    private Task<bool> StartAsking()
    {
        // Task.Unwrap may go through the thread pool, which would leave a simulation.
        TaskCompletionSource<bool> answer = new();
        _ = Task.Factory.StartNew(AnswerAsync, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _scheduler);
        return answer.Task;

        async Task AnswerAsync()
        {
            Task<bool> asking = AskAsync();
            await ((Task)asking).ConfigureAwait(
                ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            answer.SetFromTask(asking);
        }
    }

    private async Task<bool> AskAsync()
    {
        bool? isStill = null;
        try
        {
            return (isStill = await isMember()).Value;
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            // Nobody could tell: the next one who wants to act asks again.
            return false;
        }
        finally
        {
            lock (_gate)
            {
                // Who is dead for the others stays so, and has to start again.
                if (isStill != false)
                {
                    _last = isStill == true ? time.GetUtcNow() : DateTimeOffset.MinValue;
                    _question = null;
                }
            }
        }
    }
}
