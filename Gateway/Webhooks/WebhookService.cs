using System.Collections.Frozen;
using System.Collections.Immutable;
using Cloud.Duties;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Status;
using Cloud.Tenants;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Webhooks;

/// <summary>Competes for the webhook lease. Its holder queues its events and delivers for the whole cluster.</summary>
/// <remarks>Each webhook has its own pace: one that does not answer keeps no other waiting.</remarks>
internal sealed partial class WebhookService : IDutyService, IDisposable
{
    // A step is at most two writes of the queue, so this bounds the load on the store.
    private static readonly TimeSpan LeastPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LongestPause = WebhookLease.Duration / 4;

    private readonly string _gateway = Guid.NewGuid().ToString("N");
    private readonly Dictionary<string, (WebhookDelivery Delivery, WebhookProgress Stored)> _deliveries = [];
    private readonly WebhookDelivery.Context _shared;
    private readonly EventTap _tap;
    private readonly KeyCache _keys;
    private readonly ILogger _logger;
    private readonly Func<bool> _isCurrent;
    private readonly DateTimeOffset _started;
    private EventBacklog _backlog = new();
    private (AppendEvents Batch, ImmutableArray<EventBacklog.Seen> Events)? _unanswered;
    private long? _term;
    private bool _queueHasHooks = true;

    public WebhookService(
        EventLog log,
        WebhookOptions options,
        KeyCache keys,
        ITenantStore store,
        TimeProvider time,
        ILogger<WebhookDelivery> logger,
        DutyRunner runner,
        Func<bool> isCurrent)
    {
        (_tap, _keys, _logger, _isCurrent) = (new EventTap(log), keys, logger, isCurrent);
        _shared = new(store, new WebhookPoster(options, time), options, new Pulse(), time, logger, runner);
        _started = time.GetUtcNow();

        // Before the gateway runs, so that the events of its start do not depend on which service starts first.
        keys.Changed += OnHooksChanged;
        OnHooksChanged();
    }

    /// <summary>Stores the last events and positions, and hands the lease on.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        foreach ((WebhookDelivery delivery, _) in _deliveries.Values)
        {
            await delivery.DisposeAsync();
        }

        try
        {
            if (_term is not null || _queueHasHooks)
            {
                await StepAsync(isLast: true, CancellationToken.None);
            }
        }
        catch (TenantStoreException exception)
        {
            LogUnstored(_logger, exception.Message);
        }
        finally
        {
            (_term, _queueHasHooks) = (null, false);
            _deliveries.Clear();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _keys.Changed -= OnHooksChanged;
        _tap.Dispose();
        _shared.Poster.Dispose();
    }

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops()
    {
        Task moved = _shared.Moved.Next;
        return [new(new DutyKind("queue-webhooks"), TryStepAsync, PauseAsync)];

        async Task TryStepAsync(CancellationToken token)
        {
            moved = _shared.Moved.Next;
            try
            {
                await StepAsync(isLast: false, token);
            }
            catch (TenantStoreException exception)
            {
                // The events wait in the backlog. An outage that lasts raises the alarm of the keys.
                LogRetry(_logger, exception.Message);
            }
        }

        async Task PauseAsync(CancellationToken token)
        {
            await Task.Delay(LeastPause, _shared.Time, token);
            Task? ready = _tap.Ready;
            if (_term is null || _backlog.IsEmpty)
            {
                Task woken = ready is null || _term is null ? moved : Task.WhenAny(moved, ready);
                TimeSpan pause = ready is null && !_queueHasHooks ? Timeout.InfiniteTimeSpan : LongestPause;
                await Pulse.WaitAsync(woken, pause, _shared.Time, token);
            }
        }
    }

    [LoggerMessage(LogLevel.Information, "The webhook queue did not respond; retrying: {Reason}")]
    private static partial void LogRetry(ILogger logger, string reason);

    [LoggerMessage(LogLevel.Warning, "The last webhook events and positions were not stored: {Reason}")]
    private static partial void LogUnstored(ILogger logger, string reason);

    private void OnHooksChanged()
    {
        StoredWebhook[] hooks = [.. WebhookRules.AllOf(_shared.Options, _keys.Present.Config)];
        _tap.Want(EventNames.All.Where(name => hooks.Any(hook => WebhookRules.Wants(hook, name))).ToFrozenSet());
        _shared.Moved.Fire();
    }

    private async Task StepAsync(bool isLast, CancellationToken token)
    {
        // The events come before the webhooks: one that is newer than an event then has its position before it.
        DateTimeOffset now = _shared.Time.GetUtcNow();
        _tap.Take().ForEach(logged => _backlog.Add(logged, now));
        KeyCache.Copy known = _keys.Present;
        if (!_keys.IsLoaded)
        {
            return;
        }

        Dictionary<string, StoredWebhook> hooks =
            WebhookRules.AllOf(_shared.Options, known.Config).ToDictionary(hook => hook.Instance());
        if (hooks.Count == 0 && !await ForgetAllAsync(token))
        {
            return;
        }

        long renewedAt = _shared.Time.GetTimestamp();

        // A gateway that lags cannot say that the queue is complete: the others keep their events for it.
        bool isBehind = _shared.Store.IsShared && !_isCurrent();
        DateTimeOffset? through = isBehind || _term is null || _unanswered is not null ? null : _backlog.Through(now);
        LeadWebhooks lead = new(_gateway, [.. hooks.Keys], known.Version, [], through, Resigns: false, isBehind);
        TenantRecord record = await LeadAsync(lead, token);
        WebhookQueue queue = record.As<WebhookQueue>();
        _queueHasHooks = !queue.Hooks.IsEmpty;
        await ChangeTermAsync(queue, now, isLast);
        if (_term is null)
        {
            _backlog.Follow(queue);
            return;
        }

        do
        {
            record = await PublishAsync(record, isBehind ? null : now, token);
        }
        while (isLast && !_backlog.IsEmpty && record.As<WebhookQueue>().Lease.Term == _term);

        if (isLast || hooks.Count == 0)
        {
            await LeadAsync(lead with { Through = null, Resigns = true }, token);
        }

        if (!isLast)
        {
            await DeliverAsync(hooks, record.As<WebhookQueue>(), renewedAt);
        }
    }

    /// <summary>Without webhooks nothing is written, unless the queue has the positions of deleted ones.</summary>
    private async Task<bool> ForgetAllAsync(CancellationToken token)
    {
        (_backlog, _unanswered) = (new EventBacklog(), null);
        _queueHasHooks = _queueHasHooks
            && !(await _shared.Store.ReadAsync(WebhookQueue.Part, token)).As<WebhookQueue>().Hooks.IsEmpty;
        return _queueHasHooks;
    }

    private async Task<TenantRecord> LeadAsync(LeadWebhooks lead, CancellationToken token)
    {
        ImmutableDictionary<string, WebhookProgress> moved = _deliveries
            .Where(one => !ReferenceEquals(one.Value.Delivery.Progress, one.Value.Stored))
            .ToImmutableDictionary(one => one.Key, one => one.Value.Delivery.Progress);
        TenantReply reply = await _shared.Store.ExecuteAsync(lead with { Progress = moved }, token);
        foreach ((string hook, WebhookProgress progress) in moved)
        {
            _deliveries[hook] = (_deliveries[hook].Delivery, progress);
        }

        return reply.Record;
    }

    private async Task ChangeTermAsync(WebhookQueue queue, DateTimeOffset now, bool areStopped)
    {
        long? term = queue.Lease.Holder == _gateway ? queue.Lease.Term : null;
        if (term == _term)
        {
            return;
        }

        foreach ((WebhookDelivery delivery, _) in _deliveries.Values.Where(_ => !areStopped))
        {
            await delivery.DisposeAsync();
        }

        _deliveries.Clear();
        _backlog.Return(_unanswered?.Events ?? []);
        (_term, _unanswered) = (term, null);
        if (term is not null)
        {
            _backlog.TakeOver(queue, now, _started);
        }
    }

    /// <summary>Queues the next batch, and moves a backlog of undelivered events into pages.</summary>
    private async Task<TenantRecord> PublishAsync(TenantRecord record, DateTimeOffset? now, CancellationToken token)
    {
        ITenantStore store = _shared.Store;
        WebhookQueue queue = record.As<WebhookQueue>();
        if (_unanswered is null && _backlog.Take() is [_, ..] taken)
        {
            ImmutableArray<SourceEvent> events = [.. taken.Select(seen => seen.ToSource())];
            DateTimeOffset? through = now is { } at ? _backlog.Through(at) : null;
            _unanswered = (new AppendEvents(queue.Lease.Term, queue.Lease.Batch + 1, events, through), taken);
        }

        if (_unanswered is var (batch, _))
        {
            record = await store.PublishAsync(batch, record.Version, token);
            queue = record.As<WebhookQueue>();
            if (queue.Lease.Term != batch.Term)
            {
                return record;
            }

            _unanswered = null;
        }

        List<PageRange> stored = [];
        foreach (EventPage page in queue.FullPages())
        {
            await store.ExecuteAsync(new PutPage(page), token);
            stored.Add(new PageRange(page.Index, page.Events[0].Number, page.Events[^1].Number));
        }

        return stored.Count == 0
            ? record
            : (await store.ExecuteAsync(new SealPages(queue.Lease.Term, [.. stored]), token)).Record;
    }

    /// <summary>Runs one delivery for each webhook, anew where an operator has enabled it again.</summary>
    private async Task DeliverAsync(Dictionary<string, StoredWebhook> hooks, WebhookQueue queue, long renewedAt)
    {
        foreach ((string hook, (WebhookDelivery delivery, _)) in _deliveries.ToArray())
        {
            if (!hooks.ContainsKey(hook)
                || queue.Hooks.GetValueOrDefault(hook)?.Generation != delivery.Progress.Generation)
            {
                _deliveries.Remove(hook);
                await delivery.DisposeAsync();
            }
        }

        foreach ((string hook, WebhookProgress stored) in queue.Hooks.Where(one => hooks.ContainsKey(one.Key)))
        {
            if (!_deliveries.TryGetValue(hook, out (WebhookDelivery Delivery, WebhookProgress Stored) running))
            {
                _deliveries[hook] = running = (new WebhookDelivery(hooks[hook], stored, _shared), stored);
            }

            if (queue.Lease.Term == _term)
            {
                running.Delivery.Offer(queue, renewedAt);
            }
        }
    }
}
