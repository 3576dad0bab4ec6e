namespace Cloud.L1.JsonRpc;

/// <summary>Awaits a request that the caller can do without. Only an <see cref="L1Exception"/> is caught.</summary>
public static class BestEffort
{
    /// <summary>The answer; the type's default if L1 fails.</summary>
    public static async Task<T?> OrDefaultAsync<T>(this Task<T> request) =>
        await request.FailureAsync().ConfigureAwait(false) is null ? await request.ConfigureAwait(false) : default;

    /// <summary>The answer; null if L1 fails.</summary>
    public static async Task<T?> OrNullAsync<T>(this Task<T> request)
        where T : struct =>
        await request.FailureAsync().ConfigureAwait(false) is null ? await request.ConfigureAwait(false) : null;

    /// <summary>Why L1 has failed; null if it has not.</summary>
    public static async Task<L1Failure?> FailureAsync(this Task request)
    {
        ArgumentNullException.ThrowIfNull(request);
        try
        {
            await request.ConfigureAwait(false);
            return null;
        }
        catch (L1Exception exception)
        {
            return exception.Failure;
        }
    }
}
