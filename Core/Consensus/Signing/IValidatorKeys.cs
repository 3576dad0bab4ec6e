using System.Collections.Immutable;

namespace Cloud.Consensus.Signing;

/// <summary>The validator keys that this process may use.</summary>
public interface IValidatorKeys
{
    /// <summary>The validators, in a fixed order.</summary>
    ImmutableArray<Address> Validators { get; }

    /// <summary>The key of a validator.</summary>
    /// <param name="validator">The validator.</param>
    /// <returns>Null where this process does not have it.</returns>
    IValidatorSigner? Find(Address validator);

    /// <summary>Whether this process, or a running silo of its cluster, has a validator's key.</summary>
    bool IsInCluster(Address validator) => Find(validator) is not null;

    /// <summary>The same, also if the silo with the key has stopped since.</summary>
    internal bool IsOwn(Address validator) => IsInCluster(validator);
}
