using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Batches;

/// <summary>The secret of a <see cref="BlsKey"/>. It comes from a signature of the validator's own key that is never shown, and is the same each time (RFC 6979): there is no second key to keep.</summary>
public sealed class BlsSecret
{
    private readonly byte[] _secret = new byte[BlsSignatures.SecretKeyLength];

    /// <summary>Derives it.</summary>
    /// <param name="seed">The validator's signature on <see cref="SeedMessage"/>.</param>
    public BlsSecret(in Signature seed)
    {
        _ = BlsSignatures.DeriveSecretKey(seed.ToArray(), _secret);
        _ = BlsSignatures.GetPublicKey(_secret, out BlsPublicKey key);
        byte[] encoded = new byte[BlsPublicKey.EncodedLength];
        key.Encode(encoded);
        PublicKey = encoded;
    }

    /// <summary>48 bytes.</summary>
    public Bytes PublicKey { get; }

    /// <summary>What is signed for the seed: that the key is one of no bytes, which nobody else has a reason to ask for.</summary>
    public static TypedMessage SeedMessage(SigningContext context) => BlsKey.MessageOf(context, Bytes.Empty);

    /// <summary>Proves that the secret is known.</summary>
    public byte[] ProvePossession()
    {
        byte[] proof = new byte[BlsSignatures.SignatureLength];
        _ = BlsSignatures.ProvePossession(_secret, proof);
        return proof;
    }

    /// <summary>Signs a digest.</summary>
    public byte[] Sign(in Hash256 digest)
    {
        byte[] share = new byte[BlsSignatures.SignatureLength];
        _ = BlsSignatures.Sign(_secret, Hash256.AsSpan(in digest), share);
        return share;
    }
}
