using Cloud.Gateway.Eth;
using Cloud.Grains.Interfaces;
using Cloud.Silo.Operating;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cloud.Fleet;

/// <summary>How a rollup of a fleet does.</summary>
internal abstract record HostedState
{
    private HostedState()
    {
    }

    /// <summary>It is being started.</summary>
    internal sealed record Starting : HostedState;

    /// <summary>It runs.</summary>
    /// <param name="Address">Its own gateway, on loopback.</param>
    /// <param name="Rollup">Its contract.</param>
    /// <param name="ChainId">Chain id of the L2.</param>
    /// <param name="Admission">Its gateway's gate for transactions; null in a process that is only a silo.</param>
    /// <param name="Health">Its health checks. It may run and do nothing.</param>
    /// <param name="Grains">Its grains, in this process or another one.</param>
    /// <param name="HoldSlots">Stops its building.</param>
    internal sealed record Running(
        Uri Address,
        Address Rollup,
        ulong ChainId,
        AdmissionGate? Admission,
        HealthCheckService Health,
        RollupGrains Grains,
        Func<SlotHold> HoldSlots) : HostedState;

    /// <summary>The host's operator has stopped it, and only a request starts it.</summary>
    /// <param name="Record">When, and what that means.</param>
    internal sealed record Stopped(StopRecord Record) : HostedState;

    /// <summary>It could not start or go on, and will be tried again.</summary>
    /// <param name="Reason">Why, with the remedy where one is known.</param>
    internal sealed record Failed(string Reason) : HostedState;
}
