using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Hosting;

/// <summary>Gossip: messages that may be lost. All other background work goes through the duty runner.</summary>
internal static partial class CallExtensions
{
    /// <summary>Sends gossip without waiting for it; a failure is logged.</summary>
    internal static void Forget(
        this Task call, ILogger logger, [CallerArgumentExpression(nameof(call))] string name = "")
    {
        if (!call.IsCompletedSuccessfully)
        {
            _ = Observe(call, logger, name);
        }
    }

    private static async Task Observe(Task call, ILogger logger, string name)
    {
        try
        {
            await call;
        }
        catch (Exception exception)
        {
            LogLevel level = IsRoutine(exception) ? LogLevel.Debug : LogLevel.Error;
            LogFailed(logger, level, name, exception);
        }
    }

    /// <summary>What a call meets when a silo stops or cannot be reached. Its caller repeats it.</summary>
    internal static bool IsRoutine(Exception exception) =>
        exception is OperationCanceledException or ObjectDisposedException or TimeoutException or OrleansException;

    [LoggerMessage(EventId = 90, Message = "The background call {Call} failed")]
    private static partial void LogFailed(ILogger logger, LogLevel level, string call, Exception exception);
}
