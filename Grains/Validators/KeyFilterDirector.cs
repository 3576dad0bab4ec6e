using Cloud.Grains.Interfaces;
using Orleans.Placement;
using Orleans.Runtime.Placement;

namespace Cloud.Grains.Validators;

/// <summary>Keeps the silos that list a validator's key. If none does, any may host its grain.</summary>
/// <param name="holders">Null outside a cluster.</param>
internal sealed class KeyFilterDirector(KeyHolders? holders = null) : IPlacementFilterDirector
{
    public IEnumerable<SiloAddress> Filter(
        PlacementFilterStrategy filterStrategy, PlacementTarget target, IEnumerable<SiloAddress> silos)
    {
        if (holders is null
            || !GrainKeys.TryReadValidator(target.GrainIdentity.Key.ToString(), out _, out Address validator))
        {
            return silos;
        }

        SiloAddress[] all = [.. silos];
        return Array.FindAll(all, silo => holders.Has(silo, validator)) is { Length: > 0 } some ? some : all;
    }
}
