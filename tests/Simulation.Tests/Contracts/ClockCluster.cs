using Microsoft.Extensions.Time.Testing;

namespace Cloud.Simulation.Tests.Contracts;

/// <summary>One silo of Orleans in which grains and their timers live on a clock that the test moves, and everything else on the real one.</summary>
public sealed class ClockCluster : OrleansCluster
{
    internal override FakeTimeProvider Time { get; } = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
}
