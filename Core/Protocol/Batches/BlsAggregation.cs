using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Batches;

/// <summary>One BLS signature for all signers. Safe for several threads.</summary>
public sealed class BlsAggregation : IAggregation
{
    private readonly Dictionary<Address, BlsPublicKey> _keys = [];

    /// <summary>Takes those keys whose possession is proven, and which their validators have signed: two milliseconds for each.</summary>
    public BlsAggregation(SigningDomains domains, IEnumerable<BlsKey> keys)
    {
        foreach (BlsKey key in keys)
        {
            if (key.TryVerify(domains, out BlsPublicKey verified))
            {
                _keys[key.Validator] = verified;
            }
        }
    }

    /// <summary>Whether a validator has a key.</summary>
    public bool Has(in Address validator) => _keys.ContainsKey(validator);

    /// <inheritdoc/>
    public Bytes Combine(ReadOnlySpan<byte> shares)
    {
        byte[] aggregate = new byte[BlsSignatures.SignatureLength];
        return BlsSignatures.Aggregate(shares, aggregate) == BlsFault.None ? aggregate : Bytes.Empty;
    }

    /// <inheritdoc/>
    public bool Verify(in Hash256 digest, ReadOnlySpan<Address> signers, ReadOnlySpan<byte> combined)
    {
        BlsPublicKey[] keys = new BlsPublicKey[signers.Length];
        for (int i = 0; i < keys.Length; i++)
        {
            if (!_keys.TryGetValue(signers[i], out keys[i]))
            {
                return false;
            }
        }

        return BlsSignatures.FastAggregateVerify(keys, Hash256.AsSpan(in digest), combined) == BlsFault.None;
    }
}
