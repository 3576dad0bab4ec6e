using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Batches;

/// <summary>The signatures of the validators' own keys, one after the other.</summary>
internal sealed class EcdsaAggregation(SigningDomains domains) : IAggregation
{
    public Bytes Combine(ReadOnlySpan<byte> shares) => Bytes.CopyOf(shares);

    public bool Verify(in Hash256 digest, ReadOnlySpan<Address> signers, ReadOnlySpan<byte> combined)
    {
        bool isValid = combined.Length == signers.Length * Signature.EncodedLength;
        for (int i = 0; isValid && i < signers.Length; i++)
        {
            isValid = Signature.DecodeStrict(combined.Slice(i * Signature.EncodedLength, Signature.EncodedLength), out Signature signature) == SignatureFault.None
                && domains.TryRecover(in digest, in signature, out Address signer) && signer == signers[i];
        }

        return isValid;
    }
}
