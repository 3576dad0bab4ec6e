using System.Collections.Immutable;
using System.Text;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.Tenants;

namespace Cloud.Gateway.Webhooks;

/// <summary>The events that this gateway has seen, and that may not be in the webhook queue yet.</summary>
/// <remarks>The lease's holder sends them. The others keep the last ones, for the gap when they take over.</remarks>
internal sealed class EventBacklog
{
    /// <summary>Most events. When more wait, the oldest are lost, and webhooks get <c>reset</c>.</summary>
    public const int MaxEvents = 65_536;

    // A new holder finds an unanswered batch again only if all of it is among the queue's recent identities.
    private const int MaxBatch = WebhookQueue.MaxRecent / 2;

    /// <summary>How far two gateways may be apart, by their clocks and by their replicas.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromSeconds(30);

    private readonly HashSet<string> _caughtUp = [];
    private Queue<Seen> _events = [];
    private Dictionary<long, int> _queued = [];
    private DateTimeOffset _catchesUpUntil;
    private DateTimeOffset? _lostThrough;

    /// <summary>Whether nothing waits.</summary>
    public bool IsEmpty => _events.Count == 0 && _lostThrough is null;

    /// <summary>Adds an event, unless this gateway lags and the last holder has queued it.</summary>
    public void Add(LoggedEvent logged, DateTimeOffset now)
    {
        if (now < _catchesUpUntil && IsQueued(EventIdentity.Of(logged)))
        {
            return;
        }

        _lostThrough = _events.Count == MaxEvents ? _events.Dequeue().At : _lostThrough;
        _events.Enqueue(new Seen(logged, now));
    }

    /// <summary>Forgets what another holder has surely queued.</summary>
    public void Follow(WebhookQueue queue)
    {
        _catchesUpUntil = default;
        _lostThrough = _lostThrough < queue.Through ? null : _lostThrough;
        while (_events.TryPeek(out Seen oldest) && oldest.At < queue.Through - Skew)
        {
            _events.Dequeue();
        }
    }

    /// <summary>Keeps only the events that the earlier holders have not queued.</summary>
    /// <param name="queue">The queue as the last holder has left it.</param>
    /// <param name="now">The present.</param>
    /// <param name="since">When this gateway began to see events. A holder that died earlier has lost some.</param>
    public void TakeOver(WebhookQueue queue, DateTimeOffset now, DateTimeOffset since)
    {
        Follow(queue);
        _lostThrough ??= queue.Through < since ? since : null;
        (_queued, _catchesUpUntil) = (queue.Recent.CountBy(hash => hash).ToDictionary(), now + Skew);
        _caughtUp.Clear();
        Seen[] events = [.. _events];
        EventIdentity[] identities = [.. events.Select(seen => EventIdentity.Of(seen.Event))];
        bool[] isQueued = [.. identities.Select(identity => TryMatch(identity.Hash))];

        // Where the recent identities begin within these events, the events before them were queued too.
        int first = Array.IndexOf(isQueued, true);
        bool reachesBack = first > 0 && queue.Recent.Length == WebhookQueue.MaxRecent
            && queue.Recent.IndexOf(identities[first].Hash) < MaxBatch;
        HashSet<string> superseded = [];
        Stack<Seen> missing = [];
        for (int i = events.Length - 1; i >= (reachesBack ? first : 0); i--)
        {
            (string subject, long hash, bool supersedes) = identities[i];
            if (isQueued[i] && supersedes)
            {
                superseded.Add(subject);
            }
            else if (!isQueued[i] && !superseded.Contains(subject) && (hash != 0 || !(events[i].At < queue.Through)))
            {
                missing.Push(events[i]);
            }
        }

        _events = new Queue<Seen>(missing);
    }

    /// <summary>Takes the oldest events. <see cref="Return"/> puts them back if the queue did not get them.</summary>
    public ImmutableArray<Seen> Take()
    {
        List<Seen> taken = [];
        if (_lostThrough is { } lost)
        {
            taken.Add(new Seen(new LoggedEvent(null, EventNames.Reset, new ResetDocument("too-old", null, "")), lost));
            _lostThrough = null;
        }

        while (taken.Count < MaxBatch && _events.TryDequeue(out Seen seen))
        {
            taken.Add(seen);
        }

        return [.. taken];
    }

    /// <summary>Puts events back in front.</summary>
    public void Return(ImmutableArray<Seen> taken) =>
        _events = new Queue<Seen>(taken.Concat(_events).TakeLast(MaxEvents));

    /// <summary>The time before which no event waits.</summary>
    public DateTimeOffset Through(DateTimeOffset now) => _events.TryPeek(out Seen oldest) ? oldest.At : now;

    private bool TryMatch(long hash) => _queued.GetValueOrDefault(hash) > 0 && _queued[hash]-- > 0;

    /// <summary>After a subject's first new event, one that looks like an old one has happened again.</summary>
    private bool IsQueued(EventIdentity identity)
    {
        bool isQueued = !_caughtUp.Contains(identity.Subject) && TryMatch(identity.Hash);
        if (!isQueued)
        {
            _caughtUp.Add(identity.Subject);
        }

        return isQueued;
    }

    /// <summary>An event, and when this gateway saw it.</summary>
    internal readonly record struct Seen(LoggedEvent Event, DateTimeOffset At)
    {
        /// <summary>As the queue takes it.</summary>
        public SourceEvent ToSource() =>
            new(Event.Name, Encoding.UTF8.GetString(Event.Data), EventIdentity.Of(Event).Hash);
    }
}
