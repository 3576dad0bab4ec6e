namespace Cloud.L1.Sending;

/// <summary>Lets the senders of one key send one at a time, so that no two of them pick the same nonce.</summary>
public sealed class SendTurn
{
    private Task _last = Task.CompletedTask;

    /// <summary>The last sender that left a request pending which nobody repeats. Used during a turn only.</summary>
    internal L1Sender? TimedOut { get; set; }

    /// <summary>Runs after all that were begun before it.</summary>
    /// <param name="work">What to run.</param>
    /// <param name="cancellationToken">Ends the wait for the turn.</param>
    internal async Task<T> RunAsync<T>(Func<Task<T>> work, CancellationToken cancellationToken)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task before = Interlocked.Exchange(ref _last, done.Task);
        try
        {
            await before.WaitAsync(cancellationToken).ConfigureAwait(false);
            return await work().ConfigureAwait(false);
        }
        finally
        {
            // One that gives up must not let the next one pass those before it.
            _ = before.ContinueWith(
                _ => done.SetResult(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
        }
    }
}
