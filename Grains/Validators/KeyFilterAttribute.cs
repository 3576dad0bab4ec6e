using Orleans.Placement;

namespace Cloud.Grains.Validators;

/// <summary>Places a validator's grain on a silo that has its key.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class KeyFilterAttribute() : PlacementFilterAttribute(new KeyFilter());
