using Cloud.Ethereum.Crypto;
using Cloud.L1.Keys;

namespace Cloud.Deployment.Provisioning;

/// <summary>Another operator's validator. It signs only what that operator has consented to.</summary>
/// <param name="address">Its key's address.</param>
/// <param name="consents">Signatures of any of the named validators.</param>
internal sealed class NamedValidator(Address address, IReadOnlyCollection<Signature> consents) : IL1Signer
{
    public Address Address => address;

    public Task<SigningOutcome> SignAsync(
        ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default) =>
        Task.FromResult<SigningOutcome>(Find(message.Span) is { } consent
            ? new SigningOutcome.Signed(consent)
            : new SigningOutcome.Failed($"No --consent is that of the validator {address}.", IsTransient: false));

    /// <summary>Its signature of a message; null for none.</summary>
    internal Signature? Find(ReadOnlySpan<byte> message)
    {
        Hash256 digest = Keccak256.Hash(message);
        foreach (Signature consent in consents)
        {
            if (Secp256k1.TryRecover(digest, consent, out Address signer) && signer == address)
            {
                return consent;
            }
        }

        return null;
    }
}
