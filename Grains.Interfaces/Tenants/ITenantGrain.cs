using Cloud.Tenants;
using Orleans.Concurrency;

namespace Cloud.Grains.Interfaces.Tenants;

/// <summary>One part of a rollup's tenants' state. Its key is the rollup's contract, a slash and the part.</summary>
[Alias("ITenantGrain")]
internal interface ITenantGrain : IGrainWithStringKey
{
    /// <summary>The streams on which gateways send webhook events. A stream has the key of its grain.</summary>
    const string EventStream = "webhook-events";

    /// <summary>Applies a command, and completes when the result is durable.</summary>
    [Alias("Execute")]
    Task<TenantReply> Execute(ITenantCommand command);

    /// <summary>Gives the part as soon as its version is not the known one; null if it stays so for a time.</summary>
    [Alias("Watch"), AlwaysInterleave]
    Task<TenantRecord?> Watch(long known, TimeSpan timeout);
}
