namespace Cloud.Silo.States;

/// <summary>Makes one request of the conditional writes that arrive while another is in flight. Thread-safe.</summary>
/// <typeparam name="T">A write.</typeparam>
/// <param name="writeAll">Gives each write's new version, or null if its condition did not hold.</param>
internal sealed class GroupWrites<T>(Func<T[], Task<string?[]>> writeAll)
{
    private readonly Lock _gate = new();
    private List<(T Write, TaskCompletionSource<string?> Done)> _waiting = [];
    private bool _isWriting;

    /// <returns>The new version; null if the condition did not hold. After an exception nobody knows.</returns>
    internal Task<string?> WriteAsync(T write)
    {
        TaskCompletionSource<string?> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _waiting.Add((write, done));
            if (!_isWriting)
            {
                // Behind the turns that are queued, in which the other validators decide.
                _isWriting = true;
                ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.RunAsync(), this, preferLocal: false);
            }
        }

        return done.Task;
    }

    private async Task RunAsync()
    {
        while (Take() is { Count: > 0 } group)
        {
            try
            {
                string?[] versions = await writeAll([.. group.Select(static one => one.Write)]).ConfigureAwait(false);
                for (int i = 0; i < group.Count; i++)
                {
                    group[i].Done.SetResult(versions[i]);
                }
            }
            catch (Exception exception)
            {
                group.ForEach(one => one.Done.SetException(exception));
            }
        }
    }

    private List<(T Write, TaskCompletionSource<string?> Done)> Take()
    {
        lock (_gate)
        {
            (List<(T, TaskCompletionSource<string?>)> group, _waiting) = (_waiting, []);
            _isWriting = group.Count > 0;
            return group;
        }
    }
}
