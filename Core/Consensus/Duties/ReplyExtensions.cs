namespace Cloud.Consensus.Duties;

/// <summary>Replies to calls.</summary>
internal static class ReplyExtensions
{
    /// <summary>Converts a reply on the thread that completes the call.</summary>
    /// <remarks>An await would queue a turn first, and on a busy silo a timeout could overtake the reply.</remarks>
    internal static Task<TResult> Map<T, TResult>(this Task<T> call, Func<T, TResult> convert) => call.ContinueWith(
        done => convert(done.GetAwaiter().GetResult()),
        CancellationToken.None,
        TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);
}
