using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>The numbered events that some webhook has yet to get, and each webhook's position among them.</summary>
/// <param name="Lease">Who feeds and delivers.</param>
/// <param name="Through">
/// All events that a holder saw before this time are in the queue; null before the first, and after one has resigned.
/// </param>
/// <param name="Recent">Identities of the newest events, oldest first. A new holder finds its place by them.</param>
/// <param name="Last">Number of the newest event.</param>
/// <param name="Open">The newest undelivered events.</param>
/// <param name="Pages">Where the older ones are.</param>
/// <param name="NextPage">Index of the next page.</param>
/// <param name="Hooks">By <see cref="StoredWebhook.Instance"/>.</param>
/// <param name="ConfigVersion">Version of the <see cref="TenantConfig"/> that the webhooks are from.</param>
[GenerateSerializer, Immutable, Alias("WebhookQueue")]
internal sealed record WebhookQueue(
    WebhookLease Lease,
    DateTimeOffset? Through,
    ImmutableArray<long> Recent,
    long Last,
    ImmutableArray<QueuedEvent> Open,
    ImmutableArray<PageRange> Pages,
    long NextPage,
    ImmutableDictionary<string, WebhookProgress> Hooks,
    long ConfigVersion) : ITenantState<WebhookQueue>
{
    /// <summary>Most identities in <see cref="Recent"/>.</summary>
    public const int MaxRecent = 2048;

    /// <inheritdoc/>
    public static string Part => "webhooks";

    /// <inheritdoc/>
    public static WebhookQueue Empty { get; } = new(new("", 0, 0, default, 0), null, [], 0, [], [], 0, [], 0);

    /// <summary>Without the events that every webhook has passed.</summary>
    public WebhookQueue Trimmed()
    {
        long passed = Hooks.IsEmpty ? Last : Hooks.Values.Min(static hook => hook.Position);
        return this with
        {
            Open = Open.RemoveAll(queued => queued.Number <= passed),
            Pages = Pages.RemoveAll(page => page.Last <= passed),
        };
    }

    /// <summary>The full pages at the start of <see cref="Open"/>.</summary>
    public IEnumerable<EventPage> FullPages()
    {
        (long index, int start, int size) = (NextPage, 0, 0);
        for (int i = 0; i < Open.Length; i++)
        {
            size += Open[i].Data.Length;
            if (size >= EventPage.FullSize)
            {
                yield return new EventPage(Lease.Term, index++, Open[start..(i + 1)]);
                (start, size) = (i + 1, 0);
            }
        }
    }
}

/// <summary>Takes or renews the lease if it can be had, and records the holder's progress.</summary>
/// <param name="Gateway">The gateway process that asks.</param>
/// <param name="Hooks">The webhooks that it knows.</param>
/// <param name="ConfigVersion">The version that it knows them from.</param>
/// <param name="Progress">How far it has delivered, for the webhooks that have moved.</param>
/// <param name="Through">It has sent all events that it saw before this time; null where it cannot say.</param>
/// <param name="Resigns">Whether the lease ends now.</param>
/// <param name="IsBehind">Whether it lags behind the chain. It then leads only if no other gateway does.</param>
[GenerateSerializer, Immutable, Alias("LeadWebhooks")]
internal sealed record LeadWebhooks(
    string Gateway,
    ImmutableArray<string> Hooks,
    long ConfigVersion,
    ImmutableDictionary<string, WebhookProgress> Progress,
    DateTimeOffset? Through,
    bool Resigns,
    bool IsBehind = false) : ITenantCommand<WebhookQueue>
{
    /// <inheritdoc/>
    public TenantChange<WebhookQueue> Apply(WebhookQueue state, DateTimeOffset now)
    {
        WebhookLease lease = state.Lease;
        bool isHolder = lease.Holder == Gateway;

        // A lease that ends too far ahead comes from another clock.
        bool isFree = lease.Until > now + (2 * WebhookLease.Duration)
            || (IsBehind ? lease.Until <= now - WebhookLease.Duration : lease.Until <= now || lease.IsBehind);
        if (!isHolder && (Resigns || !isFree))
        {
            return new(state);
        }

        ImmutableDictionary<string, WebhookProgress> hooks = ConfigVersion < state.ConfigVersion ? state.Hooks
            : state.Hooks.RemoveRange(state.Hooks.Keys.Except(Hooks)).AddRange(Hooks.Except(state.Hooks.Keys)
                .Select(hook => KeyValuePair.Create(hook, WebhookProgress.From(state.Last))));
        foreach ((string hook, WebhookProgress reported) in Progress)
        {
            if (isHolder && hooks.GetValueOrDefault(hook) is { } stored
                && stored.Generation == reported.Generation && stored.Position <= reported.Position)
            {
                hooks = hooks.SetItem(hook, reported);
            }
        }

        lease = isHolder ? lease : new(Gateway, lease.Term + 1, now.ToUnixTimeMilliseconds(), now, 0);
        WebhookQueue next = state with
        {
            Lease = lease with { Until = Resigns ? now : now + WebhookLease.Duration, IsBehind = IsBehind },
            Through = hooks.IsEmpty || Resigns ? null : isHolder ? Through ?? state.Through : state.Through,
            Hooks = hooks,
            ConfigVersion = Math.Max(ConfigVersion, state.ConfigVersion),
        };

        // A renewal that is lost only lets another gateway take over early. The first Through shows a later crash.
        bool isRenewal = isHolder && !Resigns && ReferenceEquals(hooks, state.Hooks);
        return new(next.Trimmed(), IsVolatile: isRenewal && next.Through.HasValue == state.Through.HasValue);
    }
}

/// <summary>Numbers a batch of events. It counts once, only from the holder, and only after the one before.</summary>
[GenerateSerializer, Immutable, Alias("AppendEvents")]
internal sealed record AppendEvents(long Term, long Batch, ImmutableArray<SourceEvent> Events, DateTimeOffset? Through)
    : ITenantCommand<WebhookQueue>
{
    /// <summary>Whether a queue has it, or can never take it.</summary>
    public bool IsSettledIn(WebhookQueue queue) => queue.Lease.Term != Term || queue.Lease.Batch >= Batch;

    /// <inheritdoc/>
    public TenantChange<WebhookQueue> Apply(WebhookQueue state, DateTimeOffset now)
    {
        if (state.Lease.Term != Term || state.Lease.Batch + 1 != Batch)
        {
            return new(state);
        }

        IEnumerable<long> identities = Events.Select(static one => one.Identity).Where(static hash => hash != 0);
        return new(state with
        {
            Lease = state.Lease with { Batch = Batch },
            Through = Through ?? state.Through,
            Recent = [.. state.Recent.Concat(identities).TakeLast(WebhookQueue.MaxRecent)],
            Last = state.Last + Events.Length,
            Open = state.Open.AddRange(Events.Select((one, i) =>
                new QueuedEvent(state.Last + 1 + i, state.Lease.IdOf(state.Last + 1 + i), one.Name, one.Data))),
        });
    }
}

/// <summary>Drops events from the queue's own state once their pages are stored.</summary>
[GenerateSerializer, Immutable, Alias("SealPages")]
internal sealed record SealPages(long Term, ImmutableArray<PageRange> Pages) : ITenantCommand<WebhookQueue>
{
    /// <inheritdoc/>
    public TenantChange<WebhookQueue> Apply(WebhookQueue state, DateTimeOffset now) =>
        new(state.Lease.Term != Term || state.NextPage != Pages[0].Index ? state : state with
        {
            Open = state.Open.RemoveAll(queued => queued.Number <= Pages[^1].Last),
            Pages = [.. state.Pages.Concat(Pages).TakeLast(EventPage.MaxPages)],
            NextPage = Pages[^1].Index + 1,
        });
}

/// <summary>Lets a disabled webhook resume at its position.</summary>
[GenerateSerializer, Immutable, Alias("EnableWebhook")]
internal sealed record EnableWebhook(string Instance) : ITenantCommand<WebhookQueue>
{
    /// <inheritdoc/>
    public TenantChange<WebhookQueue> Apply(WebhookQueue state, DateTimeOffset now)
    {
        if (state.Hooks.GetValueOrDefault(Instance) is not { Disabled: not null } hook)
        {
            return new(state);
        }

        WebhookProgress enabled = hook with { Generation = hook.Generation + 1, Streak = 0, Disabled = null };
        return new(state with { Hooks = state.Hooks.SetItem(Instance, enabled) });
    }
}
