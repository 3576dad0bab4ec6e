namespace Cloud.Consensus.Cluster;

/// <summary>When the other silos answered last, and what their silence says. Safe for several threads.</summary>
/// <param name="interval">How often they are asked.</param>
/// <param name="patience">Silence after which a silo with validators has to be replaced.</param>
/// <param name="headStartOf">How much earlier than this one a silo has started.</param>
internal sealed class PeerAnswers(TimeSpan interval, TimeSpan patience, Func<string, TimeSpan> headStartOf)
{
    // If living silos were silent for a while, the machines are busy. Silence then says less, and a silo that has to
    // start again would make them busier. So a silo may be silent twice as long as the longest recent hiccup.
    private const double HiccupFactor = 2;

    // The limit of that, and what a silo gets that has just started: 1.2 s by default.
    private const double RestlessFactor = 3;
    private static readonly TimeSpan RestlessFor = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WarmAfter = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, DateTimeOffset> _last = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DateTimeOffset> _since = new(StringComparer.Ordinal);

    // Oldest first, and each shorter than the one before.
    private readonly List<(DateTimeOffset At, TimeSpan Silence)> _hiccups = [];
    private DateTimeOffset _asked;

    /// <summary>They are asked now.</summary>
    /// <param name="peers">All that there are.</param>
    /// <param name="now">The time.</param>
    internal void Ask(IReadOnlyCollection<string> peers, DateTimeOffset now)
    {
        lock (_gate)
        {
            // Who stood still has heard nobody, which says nothing about the others.
            bool stoodStill = now - _asked > interval * 2;
            _asked = now;
            _hiccups.RemoveAll(hiccup => now - hiccup.At >= RestlessFor);
            foreach (string gone in _last.Keys.Except(peers).ToArray())
            {
                _last.Remove(gone);
                _since.Remove(gone);
            }

            foreach (string peer in peers)
            {
                if (!_since.ContainsKey(peer))
                {
                    // A silo that has just started must not take all others for new.
                    _since[peer] = headStartOf(peer) is { Ticks: > 0 } headStart ? now - headStart : now;
                }

                if (stoodStill || !_last.ContainsKey(peer))
                {
                    _last[peer] = now;
                }
            }
        }
    }

    /// <summary>One has answered.</summary>
    internal void Answer(string peer, DateTimeOffset now)
    {
        lock (_gate)
        {
            if (_last.TryGetValue(peer, out DateTimeOffset last))
            {
                _last[peer] = now;
                if (IsWarm(peer, now))
                {
                    _hiccups.RemoveAll(hiccup => hiccup.Silence <= now - last);
                    _hiccups.Add((now, now - last));
                }
            }
        }
    }

    /// <summary>Whether the silence of one is its own: another one is heard, or there is no other.</summary>
    internal bool IsItsOwn(string peer, DateTimeOffset now)
    {
        lock (_gate)
        {
            return _last.Keys.All(other => other == peer) || _last.Any(other => other.Key != peer && now - other.Value <= interval * 2);
        }
    }

    /// <summary>Whether one has been silent for too long, while all others answer at once: where more are slow, the machines are busy, and a silo that starts again would make them busier.</summary>
    internal bool IsLost(string peer, DateTimeOffset now)
    {
        lock (_gate)
        {
            TimeSpan hiccup = _hiccups.FirstOrDefault().Silence;
            double factor = IsWarm(peer, now) ? hiccup * HiccupFactor / patience : RestlessFactor;
            TimeSpan allowed = patience * Math.Clamp(factor, 1, RestlessFactor);
            return _last.TryGetValue(peer, out DateTimeOffset last) && now - last >= allowed && _last.All(other => other.Key == peer || now - other.Value <= interval * 2);
        }
    }

    private bool IsWarm(string peer, DateTimeOffset now) => _since.TryGetValue(peer, out DateTimeOffset since) && now - since >= WarmAfter;
}
