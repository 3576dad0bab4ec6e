using System.Collections.Immutable;
using Cloud.Consensus.Signing;
using Cloud.Grains.Validators;
using Cloud.L1.Keys;
using Cloud.Protocol.Batches;

namespace Cloud.Silo.Keys;

/// <summary>The validators' keys of a process. One that is added signs from the next slot on. Safe for several threads.</summary>
/// <param name="signers">The keys at the start.</param>
/// <param name="local">A key that is in this process's memory; null where it has none.</param>
/// <param name="blsKeys">The BLS keys of the genesis file.</param>
internal sealed class SiloValidatorKeys(
    IEnumerable<IL1Signer> signers, IL1Signer? local, ImmutableArray<BlsKey> blsKeys) : IValidatorKeys
{
    private ImmutableList<ValidatorKey> _keys =
        [.. signers.Select(key => new ValidatorKey(key, local ?? key, blsKeys))];

    /// <summary>What a process without keys counts as its installation's validators; null for its own keys.</summary>
    public ImmutableArray<Address>? Assumed { get; init; }

    /// <summary>The validators whose keys this process, or its cluster, holds.</summary>
    public ImmutableArray<Address> Known => [.. (Assumed ?? Validators).Union(Cluster?.Known ?? [])];

    /// <inheritdoc/>
    public ImmutableArray<Address> Validators => [.. _keys.Select(static key => key.Address)];

    /// <summary>The keys themselves, for messages to L1 that no ledger guards.</summary>
    public IReadOnlyList<IL1Signer> Signers => [.. _keys.Select(static key => key.Signer)];

    /// <inheritdoc/>
    public IValidatorSigner? Find(Address validator) => _keys.Find(key => key.Address == validator);

    /// <summary>The other silos' keys; null outside a cluster, and until the silo starts.</summary>
    public KeyHolders? Cluster { get; set; }

    /// <inheritdoc/>
    public bool IsInCluster(Address validator) => Find(validator) is not null || Cluster?.IsHeld(validator) == true;

    bool IValidatorKeys.IsOwn(Address validator) =>
        Find(validator) is not null || Cluster?.Known.Contains(validator) == true;

    /// <summary>Adds a key; nothing where it is there already.</summary>
    /// <param name="key">The key.</param>
    public void Add(IL1Signer key) => ImmutableInterlocked.Update(
        ref _keys,
        static (present, added) => present.Exists(known => known.Address == added.Address) ? present : present.Add(added),
        new ValidatorKey(key, local ?? key, blsKeys));
}
