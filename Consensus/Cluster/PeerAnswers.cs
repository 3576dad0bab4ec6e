namespace Cloud.Consensus.Cluster;

/// <summary>When the other silos answered last, and what their silence says. Safe for several threads.</summary>
/// <param name="interval">How often they are asked.</param>
/// <param name="patience">Silence after which a silo with validators has to be replaced.</param>
internal sealed class PeerAnswers(TimeSpan interval, TimeSpan patience)
{
    // Where living silos are silent for a while, the machines are busy, and so is a process that has just started: then silence says less, and a silo that has to start again would make them busier.
    private const double HiccupPart = 0.7;

    // With the default patience 1.2 s, so that others have taken over within 2 s.
    private const double RestlessFactor = 3;
    private static readonly TimeSpan RestlessFor = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WarmAfter = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, DateTimeOffset> _last = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DateTimeOffset> _since = new(StringComparer.Ordinal);
    private DateTimeOffset _asked;
    private DateTimeOffset _restlessAt = DateTimeOffset.MinValue;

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
            foreach (string gone in _last.Keys.Except(peers).ToArray())
            {
                _last.Remove(gone);
                _since.Remove(gone);
            }

            foreach (string peer in peers)
            {
                _since.TryAdd(peer, now);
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
                _restlessAt = now - last > patience * HiccupPart && IsWarm(peer, now) ? now : _restlessAt;
                _last[peer] = now;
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
            bool isBusy = now - _restlessAt < RestlessFor || !IsWarm(peer, now);
            TimeSpan allowed = isBusy ? patience * RestlessFactor : patience;
            return _last.TryGetValue(peer, out DateTimeOffset last) && now - last >= allowed && _last.All(other => other.Key == peer || now - other.Value <= interval * 2);
        }
    }

    private bool IsWarm(string peer, DateTimeOffset now) => _since.TryGetValue(peer, out DateTimeOffset since) && now - since >= WarmAfter;
}
