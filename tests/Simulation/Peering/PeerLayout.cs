using System.Collections.Immutable;
using Cloud.Network.Links;

namespace Cloud.Simulation.Peering;

/// <summary>Which silos form which installation, and who dials whom.</summary>
public sealed record PeerLayout
{
    /// <summary>The installation of each silo, from 0 and without gaps. Silos of one are a cluster.</summary>
    public ImmutableArray<int> Installations { get; init; } = [0, 1, 2, 3];

    /// <summary>The first so many installations share out the validator keys. The others are followers.</summary>
    public int Members { get; init; } = 4;

    /// <summary>The links between silos. Without any, each silo dials those of other installations before it.</summary>
    public ImmutableArray<(int Dialer, int Dialed)> Links { get; init; } = [];

    /// <summary>The mean time that a frame takes. Each takes from half of it to one and a half times as long.</summary>
    public TimeSpan Latency { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The probability, twice a second, that links break or stall for up to two slots.</summary>
    public double CutRate { get; init; }

    /// <summary>The probability that a frame, and those behind it, are up to a second late.</summary>
    public double DelayRate { get; init; }

    /// <summary>The limits of every silo.</summary>
    internal PeerOptions Options { get; init; } = new();

    internal IEnumerable<(int Dialer, int Dialed)> AllLinks => !Links.IsEmpty ? Links
        : from dialer in Enumerable.Range(0, Installations.Length)
          from dialed in Enumerable.Range(0, dialer)
          where Installations[dialer] != Installations[dialed]
          select (dialer, dialed);

    /// <summary>The installation that has a key, by the key's place among all.</summary>
    internal int HomeOf(int key) => key % Members;

    internal bool IsAlone(int silo) => Installations.Count(other => other == Installations[silo]) == 1;
}
