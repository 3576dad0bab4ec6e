using Cloud.Tenants;

namespace Cloud.Grains.Tenants;

/// <summary>A part of the tenants' state as it is stored.</summary>
[GenerateSerializer]
[Alias("TenantGrainState")]
internal sealed class TenantGrainState
{
    /// <summary>Null before the first change.</summary>
    [Id(0)]
    public TenantRecord? Record { get; set; }
}
