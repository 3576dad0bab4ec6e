namespace Cloud.Settlement.Deployment;

/// <summary>Lets the senders of one key send one at a time, so that no two of them pick the same nonce.</summary>
public sealed class SendTurn
{
    private Task _last = Task.CompletedTask;

    /// <summary>Runs after all that were begun before it.</summary>
    internal async Task<T> RunAsync<T>(Func<Task<T>> work)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await Interlocked.Exchange(ref _last, done.Task).ConfigureAwait(false);
            return await work().ConfigureAwait(false);
        }
        finally
        {
            done.SetResult();
        }
    }
}
