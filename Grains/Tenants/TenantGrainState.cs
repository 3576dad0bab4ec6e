namespace Cloud.Grains.Tenants;

/// <summary>A part of the tenants' state as it is stored.</summary>
[GenerateSerializer]
[Alias("TenantGrainState")]
internal sealed class TenantGrainState
{
    /// <summary>Its record by Orleans' serializer, which Azure's JSON cannot replace; null before a change.</summary>
    [Id(0)]
    public byte[]? Record { get; set; }
}
