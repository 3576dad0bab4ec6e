using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;

namespace Cloud.Consensus.Cluster;

/// <summary>The other silos, as the grains of the running slots know them. Safe for several threads.</summary>
internal sealed class Peers(PipelineOptions options, string siloName, TimeProvider time)
{
    // Longer than the eviction of a dead silo takes. While a slot's grain is on that silo, nobody lists the others.
    private const int HeartbeatsKept = 60;

    // Several heartbeats, and longer than anybody waits for one that is silent.
    private static readonly TimeSpan HostingLasts = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, DateTimeOffset> _hosts = new(StringComparer.Ordinal);
    private readonly DepartedPeers _gone = new();

    // In an order of their own: a simulation tells them in the same order in each process.
    private ImmutableSortedDictionary<string, (IPeer Feed, DateTimeOffset SeenAt)> _peers =
        ImmutableSortedDictionary.Create<string, (IPeer, DateTimeOffset)>(StringComparer.Ordinal);

    /// <summary>Who is there.</summary>
    internal IEnumerable<(string Name, IPeer Feed)> All => _peers.Select(static peer => (peer.Key, peer.Value.Feed));

    /// <summary>Notes who takes part in a slot.</summary>
    internal void Note(ImmutableArray<(string Name, IPeer Feed)> peers)
    {
        DateTimeOffset now = time.GetUtcNow();
        DateTimeOffset oldest = now - (options.Heartbeat * HeartbeatsKept);
        ImmutableInterlocked.Update(ref _peers, known => known
            .SetItems(
                peers.Where(peer => peer.Name != siloName && !_gone.Has(peer.Name, peer.Feed, now))
                    .Select(peer => KeyValuePair.Create(peer.Name, (peer.Feed, now))))
            .RemoveRange(
                known.Where(peer => peer.Value.SeenAt < oldest && !peers.Any(its => its.Name == peer.Key))
                    .Select(peer => peer.Key)));
    }

    /// <summary>Validators are awake in a silo.</summary>
    internal void NoteHost(string name) => _hosts[name] = time.GetUtcNow();

    /// <summary>Whether a silo had validators recently, so that this slot or the next waits for it.</summary>
    internal bool IsHost(string name) =>
        _hosts.TryGetValue(name, out DateTimeOffset at) && time.GetUtcNow() - at < HostingLasts;

    /// <summary>A silo is gone.</summary>
    internal void Forget(string name)
    {
        _gone.Add(name, _peers.GetValueOrDefault(name).Feed, time.GetUtcNow());
        ImmutableInterlocked.Update(ref _peers, known => known.Remove(name));
        _hosts.TryRemove(name, out _);
    }

    /// <summary>One of them; null if it is not there.</summary>
    internal IPeer? Find(string name) => _peers.GetValueOrDefault(name).Feed;
}
