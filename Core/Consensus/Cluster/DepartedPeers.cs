using System.Collections.Immutable;

namespace Cloud.Consensus.Cluster;

/// <summary>Silos that are dead, whatever the grains of slots say: each message to one costs the runtime several attempts, and while one is asked in vain no other counts as lost. Safe for several threads.</summary>
internal sealed class DepartedPeers
{
    private const int MaxKept = 256;

    // Longer than the grains of the running slots go on naming one that is gone. After it a new process may have the name.
    private static readonly TimeSpan Mourning = TimeSpan.FromSeconds(3);

    private ImmutableList<(string Name, object? Feed, DateTimeOffset At)> _gone = [];

    /// <summary>Notes a death.</summary>
    /// <param name="name">The silo.</param>
    /// <param name="feed">What its process was called by, where that is known.</param>
    /// <param name="now">The time.</param>
    internal void Add(string name, object? feed, DateTimeOffset now) => ImmutableInterlocked.Update(ref _gone, gone => (gone.Count < MaxKept ? gone : gone.RemoveAt(0)).Add((name, feed, now)));

    /// <summary>The same process stays dead: one that stood still enters its slots once more before it hears of that.</summary>
    internal bool Has(string name, object feed, DateTimeOffset now) => _gone.Exists(gone => gone.Name == name && (now - gone.At < Mourning || feed.Equals(gone.Feed)));
}
