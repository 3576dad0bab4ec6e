using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Orleans.Runtime.MembershipService.SiloMetadata;

namespace Cloud.Grains.Validators;

/// <summary>Which silos of a cluster have which validators' keys, from the silos' metadata. Thread-safe.</summary>
/// <remarks>A silo lists the keys that it starts with. Those of hosted validators come later, and to all.</remarks>
internal sealed class KeyHolders(IClusterMembershipService membership, ISiloMetadataCache metadata)
{
    private const string Entry = "validators";

    private readonly ConditionalWeakTable<string, FrozenSet<Address>> _lists = [];
    private ImmutableHashSet<Address> _known = [];

    /// <summary>The validators that an active silo has now, or had at an earlier call.</summary>
    public ImmutableHashSet<Address> Known
    {
        get
        {
            ImmutableInterlocked.Update(ref _known, known => known.Union(Lists.SelectMany(static keys => keys)));
            return _known;
        }
    }

    private IEnumerable<FrozenSet<Address>> Lists => membership.CurrentSnapshot.Members.Values
        .Where(static member => member.Status == SiloStatus.Active)
        .Select(member => KeysOf(member.SiloAddress))
        .OfType<FrozenSet<Address>>();

    /// <summary>The metadata of a silo.</summary>
    /// <param name="validators">Its keys; null for a gateway.</param>
    public static Dictionary<string, string> MetadataOf(IEnumerable<Address>? validators) =>
        validators is null ? [] : new() { [Entry] = string.Join(',', validators) };

    public bool Has(SiloAddress silo, Address validator) => KeysOf(silo)?.Contains(validator) == true;

    /// <summary>Whether an active silo lists the key.</summary>
    public bool IsHeld(Address validator) => Lists.Any(keys => keys.Contains(validator));

    /// <summary>Whether some active silos list the key, and others do not.</summary>
    public bool IsHeldBySome(Address validator) => IsHeld(validator) && !Lists.All(keys => keys.Contains(validator));

    private FrozenSet<Address>? KeysOf(SiloAddress silo) =>
        metadata.GetSiloMetadata(silo).Metadata.TryGetValue(Entry, out string? list)
            ? _lists.GetValue(list, static list =>
                list.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(key => Address.Parse(key)).ToFrozenSet())
            : null;
}
