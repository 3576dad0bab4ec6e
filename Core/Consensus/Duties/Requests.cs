using Cloud.Duties;

namespace Cloud.Consensus.Duties;

/// <summary>Calls whose caller asks again if no answer comes.</summary>
internal sealed class Requests(TimeSpan timeout, DutyFailures failures, TimeProvider time, CancellationToken stopped)
{
    /// <summary>The answer, or null if the call failed or timed out.</summary>
    internal async Task<T?> Ask<T>(Task<T> call)
        where T : class?
    {
        try
        {
            return await call.Within(timeout, time, stopped);
        }
        catch (Exception exception)
            when (exception is not OperationCanceledException || !stopped.IsCancellationRequested)
        {
            failures.Report(DutyKind.Request, null, exception);
            return null;
        }
    }
}
