using Cloud.Ethereum.Primitives;

namespace Cloud.Protocol.Batches;

/// <summary>How the signatures of several members on one digest become those of a certificate: a <see cref="BatchScheme"/>.</summary>
public interface IAggregation
{
    /// <summary>Puts signatures together.</summary>
    /// <param name="shares">One of each signer, one after the other.</param>
    /// <returns>Empty where one of them is none.</returns>
    Bytes Combine(ReadOnlySpan<byte> shares);

    /// <summary>Whether exactly these members signed a digest.</summary>
    bool Verify(in Hash256 digest, ReadOnlySpan<Address> signers, ReadOnlySpan<byte> combined);
}
