using Cloud.Duties;

namespace Cloud.Consensus.Duties;

/// <summary>Calls whose caller asks again if no answer comes.</summary>
internal sealed class Requests(TimeSpan timeout, DutyScope scope)
{
    /// <summary>The answer, or null if the call failed or timed out.</summary>
    internal async Task<T?> Ask<T>(Task<T> call)
        where T : class?
    {
        try
        {
            return await call.Within(timeout, scope);
        }
        catch (Exception exception)
            when (exception is not OperationCanceledException || !scope.Stopped.IsCancellationRequested)
        {
            scope.Runner.Failures.Report(DutyKind.Request, null, exception);
            return null;
        }
    }
}
