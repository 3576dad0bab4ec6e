using Cloud.Settlement.Alarms;
using Cloud.Silo.Health;

namespace Cloud.Silo.Rollups;

/// <summary>Repeats a duty on L1 until the host stops. An exception raises an alarm, and the duty goes on.</summary>
/// <param name="duty">The duty's name, as the start of a sentence.</param>
/// <param name="subject">Tells its alarm from those of the other duties.</param>
/// <param name="alarms">The rollup's alarms.</param>
internal sealed class L1DutyLoop(string duty, string subject, AlarmRegistry alarms)
{
    internal async Task RunAsync(
        Func<CancellationToken, Task> step, Func<CancellationToken, Task> pause, CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await step(stoppingToken).ConfigureAwait(false);
                alarms.Clear(NodeAlarms.L1DutiesFailed, subject);
            }
            catch (Exception exception) when (exception is not OperationCanceledException)
            {
                string cause = $"{duty} failed with {exception.GetType().Name}.";
                alarms.Raise(NodeAlarms.L1DutiesFailed, cause, subject, exception: exception);
            }

            await pause(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
