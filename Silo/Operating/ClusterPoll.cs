using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Operating;

/// <summary>Copies something that the processes of a cluster share into this one, again and again.</summary>
/// <param name="name">What is read, for the log.</param>
/// <param name="read">Reads it once.</param>
/// <param name="interval">Time between two readings.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class ClusterPoll(
    string name, Func<CancellationToken, Task> read, TimeSpan interval, TimeProvider time, ILogger<ClusterPoll> logger)
    : BackgroundService
{
    /// <summary>A failover fails a reading or two. More in a row are logged, once.</summary>
    private const int ToleratedFailures = 5;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        long failures = 0;
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await read(stoppingToken).WaitAsync(stoppingToken).ConfigureAwait(false);
                failures = 0;
            }
            catch (Exception) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception exception)
            {
                if (++failures == ToleratedFailures + 1)
                {
                    LogFailed(name, exception.Message);
                }
            }

            await Task.Delay(interval, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Reading the cluster's {Name} failed; retrying: {Reason}")]
    private partial void LogFailed(string name, string reason);
}
