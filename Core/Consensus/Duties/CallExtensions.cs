using System.Runtime.CompilerServices;
using Cloud.Duties;

namespace Cloud.Consensus.Duties;

/// <summary>Gossip: messages that may be lost. All other background work goes through the duty runner.</summary>
internal static class CallExtensions
{
    /// <summary>Sends gossip without waiting for it; a failure is logged.</summary>
    internal static void Forget(
        this Task call, DutyRunner duties, [CallerArgumentExpression(nameof(call))] string name = "")
    {
        if (!call.IsCompletedSuccessfully)
        {
            _ = Observe(call, duties.Failures, name);
        }
    }

    private static async Task Observe(Task call, DutyFailures failures, string name)
    {
        try
        {
            await call;
        }
        catch (Exception exception)
        {
            failures.ReportLost(name, exception);
        }
    }
}
