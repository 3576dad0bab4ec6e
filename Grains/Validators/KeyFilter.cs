using Orleans.Placement;

namespace Cloud.Grains.Validators;

/// <summary>The placement filter that <see cref="KeyFilterDirector"/> applies.</summary>
internal sealed class KeyFilter() : PlacementFilterStrategy(order: 0);
