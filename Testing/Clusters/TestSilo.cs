using System.Collections.Immutable;
using Cloud.Silo.Hosting;
using Cloud.Silo.Pipeline;

namespace Cloud.Testing.Clusters;

/// <summary>A silo of a <see cref="SiloCluster"/>. It keeps its number and its data folder over restarts.</summary>
public sealed class TestSilo
{
    internal TestSilo(int number) => Number = number;

    /// <summary>Its place in <see cref="SiloCluster.Silos"/>, from 0.</summary>
    public int Number { get; }

    /// <summary>False once it was stopped, killed or evicted.</summary>
    public bool IsRunning => Handle?.IsActive == true;

    /// <summary>What runs it now: its replica, its alarms, and the address of its health and metrics.</summary>
    /// <exception cref="InvalidOperationException">It does not run.</exception>
    public RollupHost Host => Handle is { IsActive: true } handle
        ? handle.Host
        : throw new InvalidOperationException(FormattableString.Invariant($"Silo {Number} does not run."));

    /// <summary>The validators that sign in it now.</summary>
    public ImmutableArray<Address> Validators => IsRunning ? [.. Node!.Validators] : [];

    internal RollupSiloHandle? Handle { get; set; }

    internal SiloNode? Node { get; set; }
}
