namespace Cloud.Network.Gossiping;

/// <summary>Wakes whoever waits for a change. Thread-safe.</summary>
/// <remarks>It never uses the thread pool, which would leave a simulation.</remarks>
internal sealed class Signal(TimeProvider time)
{
    private TaskCompletionSource _next = new();

    internal void Pulse() => Interlocked.Exchange(ref _next, new TaskCompletionSource()).SetResult();

    /// <summary>Waits until a condition holds, or a time is over.</summary>
    internal async Task WaitAsync(Func<bool> condition, TimeSpan limit, CancellationToken cancellationToken)
    {
        long start = time.GetTimestamp();
        while (true)
        {
            Task changed = Volatile.Read(ref _next).Task;
            TimeSpan left = limit - time.GetElapsedTime(start);
            if (condition() || left <= TimeSpan.Zero)
            {
                return;
            }

            // Timers count whole milliseconds, and cut off the rest.
            await changed.WaitAsync(left + TimeSpan.FromMilliseconds(1), time, cancellationToken).ConfigureAwait(
                ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }
}
