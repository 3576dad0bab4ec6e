using System.Diagnostics.Metrics;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.L1.JsonRpc;
using Cloud.Tenants;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Books;

/// <summary>Stores what this process sends to L1, and reads the books. The publisher's process also books.</summary>
internal sealed partial class Bookkeeper(
    SentTransactions sent,
    BookingRounds rounds,
    Func<bool> isPublisher,
    TimeSpan poll,
    ITenantStore store,
    AlarmRegistry alarms,
    IMeterFactory meters,
    ILogger<Bookkeeper> logger) : IDutyService
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(3);

    // L1 and the store have alarms of their own, which come sooner.
    private static readonly TimeSpan AlarmDelay = TimeSpan.FromMinutes(15);

    private static readonly AlarmKind Behind = new(
        "books-behind", AlarmSeverity.Degraded, "Check L1's endpoint and the database. The books catch up afterwards.");

    private volatile TenantRecord? _record;

    private static TimeProvider Time => TimeProvider.System;

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        using CancellationTokenSource limit = new(StopTimeout, Time);
        try
        {
            await sent.StoreAsync(store, limit.Token);
        }
        catch (Exception exception) when (exception is TenantStoreException or OperationCanceledException)
        {
            LogUnstored(exception.Message);
        }
    }

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops()
    {
        BooksMetrics.AddTo(meters.Create("PreconfCloud.Node"), () => _record?.As<RollupBooks>());
        long workedAt = Time.GetTimestamp();
        Task added = sent.Added;
        return [new(new DutyKind("keep-books"), StepAsync, token => Pulse.WaitAsync(added, poll, Time, token))];

        async Task StepAsync(CancellationToken token)
        {
            added = sent.Added;
            string? failure = await TryStepAsync(token);
            workedAt = failure is null ? Time.GetTimestamp() : workedAt;
            bool isLate = Time.GetElapsedTime(workedAt) >= AlarmDelay;
            alarms.Update(Behind, isLate ? $"The books are not updated: {failure}" : null);
        }
    }

    /// <returns>Why the step failed; null if it did not.</returns>
    private async Task<string?> TryStepAsync(CancellationToken token)
    {
        try
        {
            await sent.StoreAsync(store, token);
            TenantRecord? newer = await store.WatchAsync(RollupBooks.Part, _record?.Version ?? -1, default, token);
            _record = newer ?? _record;
            if (isPublisher())
            {
                await rounds.RunAsync(_record!.As<RollupBooks>(), token);
            }

            return null;
        }
        catch (L1Exception exception)
        {
            return exception.Message;
        }
        catch (IOException exception)
        {
            return $"{PublicCause.Of(exception)}.";
        }
    }

    [LoggerMessage(LogLevel.Warning, "The fees of the last L1 transactions will be missing from the books: {Reason}")]
    private partial void LogUnstored(string reason);
}
