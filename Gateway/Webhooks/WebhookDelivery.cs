using System.Collections.Immutable;
using System.Text;
using Cloud.Duties;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.Tenants;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Webhooks;

/// <summary>Posts the queued events of one webhook in order, while this gateway holds the lease.</summary>
/// <param name="hook">The webhook.</param>
/// <param name="start">Where it stands in the queue.</param>
/// <param name="shared">What all deliveries share.</param>
internal sealed partial class WebhookDelivery(StoredWebhook hook, WebhookProgress start, WebhookDelivery.Context shared)
    : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Pulse _offered = new();
    private volatile WebhookProgress _progress = start;
    private volatile Offering? _offering;
    private Task? _running;

    /// <summary>How far it has come. The service stores it.</summary>
    public WebhookProgress Progress => _progress;

    /// <summary>Gives it the newest queue, and starts it.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="renewedAt">Timestamp from before the lease was last renewed.</param>
    public void Offer(WebhookQueue queue, long renewedAt)
    {
        _offering = new Offering(queue, renewedAt);
        _offered.Fire();
        _running ??= shared.Runner.RepeatAllAsync([Loop()], shared.Time, _stop.Token);
    }

    /// <summary>Stops it. An attempt in flight is made again by the next holder.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await (_running ?? Task.CompletedTask);
        _stop.Dispose();
    }

    [LoggerMessage(
        LogLevel.Warning,
        "The webhook {Hook} is disabled: {Reason}. POST /operator/v1/webhooks/{Hook}/enable resumes it.")]
    private static partial void LogDisabled(ILogger logger, string hook, string reason);

    [LoggerMessage(LogLevel.Warning, "The events of the webhook {Hook} could not be posted; retrying.")]
    private static partial void LogFailure(ILogger logger, string hook, Exception exception);

    private DutyLoop Loop() => new(new DutyKind("deliver-webhook"), StepAsync, static _ => Task.CompletedTask)
    {
        Subject = $"deliver-webhook {hook.Id}",
        Timeout = null,
    };

    private async Task StepAsync(CancellationToken token)
    {
        try
        {
            foreach (QueuedEvent queued in _progress.Disabled is null ? await NextAsync(token) : [])
            {
                if (queued.Number > _progress.Position && _progress.Disabled is null)
                {
                    await DeliverAsync(queued, token);
                }

                if (_progress.Streak > 0)
                {
                    break;
                }
            }
        }
        catch (TenantStoreException exception)
        {
            // An outage that lasts raises the alarm of the keys.
            LogFailure(shared.Logger, hook.Id, exception);
            await Task.Delay(WebhookLease.Duration, shared.Time, token);
        }

        await (_progress.Disabled is null ? Task.CompletedTask : DutyLoop.IdleAsync(token));
    }

    /// <summary>The events from its position on, or <c>reset</c> in the place of those gone or given up.</summary>
    private async Task<ImmutableArray<QueuedEvent>> NextAsync(CancellationToken token)
    {
        long next = _progress.Position + 1;
        WebhookQueue queue = await WaitAsync(next, token);
        PageRange? page = queue.Pages.FirstOrDefault(range => range.Last >= next);
        ImmutableArray<QueuedEvent> events = page is null
            ? queue.Open
            : (await shared.Store.ReadAsync(EventPage.PartOf(page.Index), token)).As<EventPage>().Events;
        bool isKept = events.Any(queued => queued.Number == next);
        if (isKept && _progress.Streak == 0)
        {
            return events;
        }

        long lost = isKept ? next
            : page is null ? (events is [var first, ..] ? first.Number - 1 : queue.Last)
            : page.First > next ? page.First - 1
            : page.Last;
        string id = queue.Lease.IdOf(lost);
        byte[] reset = StatusJson.Write(new ResetDocument("too-old", id, queue.Lease.IdOf(queue.Last)));
        return [new QueuedEvent(lost, $"{id}-{EventNames.Reset}", EventNames.Reset, Encoding.UTF8.GetString(reset))];
    }

    /// <summary>Waits until the queue has an event, and the lease is surely still this gateway's.</summary>
    private async Task<WebhookQueue> WaitAsync(long number, CancellationToken token)
    {
        while (true)
        {
            Task offered = _offered.Next;
            (WebhookQueue queue, long renewedAt) = _offering!;
            if (queue.Last >= number && shared.Time.GetElapsedTime(renewedAt) < WebhookLease.Duration)
            {
                return queue;
            }

            await offered.WaitAsync(token);
        }
    }

    private async Task DeliverAsync(QueuedEvent queued, CancellationToken token)
    {
        if (!WebhookRules.Wants(hook, queued.Name))
        {
            Move(_progress with { Position = queued.Number });
            return;
        }

        WebhookOptions options = shared.Options;
        long failed = _progress.Failed;
        for (int attempt = 1; _progress.Position < queued.Number && _progress.Failed == failed; attempt++)
        {
            if (attempt > 1)
            {
                // Half of it at random, so that hooks that failed together do not come back together.
                TimeSpan delay = Backoff.After(attempt - 1, options.FirstDelay, options.LongestDelay);
                await Task.Delay(delay * (0.5 + (Random.Shared.NextDouble() / 2)), shared.Time, token);
            }

            await WaitAsync(queued.Number, token);
            DeliveryRecord made = await shared.Poster.PostAsync(hook, queued, attempt, token);
            Move(_progress.After(queued.Number, made, options.MaxAttempts, options.MaxFailures));
        }

        if (_progress.Disabled is { } reason)
        {
            LogDisabled(shared.Logger, hook.Id, reason);
        }
    }

    private void Move(WebhookProgress progress)
    {
        _progress = progress;
        shared.Moved.Fire();
    }

    /// <summary>What all deliveries share. They fire <paramref name="Moved"/> when they have progress.</summary>
    internal sealed record Context(
        ITenantStore Store,
        WebhookPoster Poster,
        WebhookOptions Options,
        Pulse Moved,
        TimeProvider Time,
        ILogger Logger,
        DutyRunner Runner);

    private sealed record Offering(WebhookQueue Queue, long RenewedAt);
}
