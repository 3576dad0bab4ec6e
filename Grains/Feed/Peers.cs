using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces.Feed;

namespace Cloud.Grains.Feed;

/// <summary>The other silos, as the grains of the running slots know them. Safe for several threads.</summary>
internal sealed class Peers(SiloContext silo)
{
    // Longer than it takes until a dead silo is known as such: as long as a slot's grain is on one, nobody else tells who is there.
    private const int HeartbeatsKept = 60;

    // Several heartbeats, and longer than anybody waits for one that is silent.
    private static readonly TimeSpan HostingLasts = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, DateTimeOffset> _hosts = new(StringComparer.Ordinal);
    private readonly DepartedPeers _gone = new();

    // In an order of their own: a simulation tells them in the same order in each process.
    private ImmutableSortedDictionary<string, (ISiloFeed Feed, DateTimeOffset SeenAt)> _peers = ImmutableSortedDictionary.Create<string, (ISiloFeed, DateTimeOffset)>(StringComparer.Ordinal);

    private long _roundTripTicks;

    /// <summary>How long they take to answer an empty question, over about the last eight answers.</summary>
    internal TimeSpan RoundTrip => TimeSpan.FromTicks(Volatile.Read(ref _roundTripTicks));

    /// <summary>Who is there.</summary>
    internal IEnumerable<(string Name, ISiloFeed Feed)> All => _peers.Select(static peer => (peer.Key, peer.Value.Feed));

    /// <summary>Notes who takes part in a slot.</summary>
    internal void Note(ImmutableArray<SiloPeer> peers)
    {
        DateTimeOffset now = silo.Now;
        DateTimeOffset oldest = now - (silo.Options.Heartbeat * HeartbeatsKept);
        ImmutableInterlocked.Update(ref _peers, known => known
            .SetItems(peers.Where(peer => peer.Name != silo.Name && !_gone.Has(peer.Name, peer.Feed, now)).Select(peer => KeyValuePair.Create(peer.Name, (peer.Feed, now))))
            .RemoveRange(known.Where(peer => peer.Value.SeenAt < oldest && !peers.Any(its => its.Name == peer.Key)).Select(peer => peer.Key)));
    }

    /// <summary>One of them has answered. Of two at once one may not count.</summary>
    internal void NoteRoundTrip(TimeSpan took) => Volatile.Write(ref _roundTripTicks, ((7 * RoundTrip.Ticks) + took.Ticks) / 8);

    /// <summary>Validators are awake in a silo.</summary>
    internal void NoteHost(string name) => _hosts[name] = silo.Now;

    /// <summary>Whether validators were awake in a silo when it was heard last: the slot waits for it, or the next one will.</summary>
    internal bool IsHost(string name) => _hosts.TryGetValue(name, out DateTimeOffset at) && silo.Now - at < HostingLasts;

    /// <summary>A silo is gone.</summary>
    internal void Forget(string name)
    {
        _gone.Add(name, _peers.GetValueOrDefault(name).Feed, silo.Now);
        ImmutableInterlocked.Update(ref _peers, known => known.Remove(name));
        _hosts.TryRemove(name, out _);
    }

    /// <summary>Sends each of them an item without waiting for an answer.</summary>
    internal void Send(string feed, FeedItem item)
    {
        foreach ((ISiloFeed peer, _) in _peers.Values)
        {
            peer.Take(feed, item).Forget(silo.Logger);
        }
    }
}
