namespace Cloud.Ethereum.Crypto;

/// <summary>ECDSA over secp256k1, with low s.</summary>
/// <remarks>A signature of a member is looked at by its ledger, by a tally and in a certificate, within milliseconds: the newest signers are kept, so that a process recovers each once.</remarks>
public sealed class Secp256k1Scheme : ISignatureScheme
{
    // Two seconds of a committee of 48. Whoever makes signatures collide costs a recovery, as without it.
    private readonly Recovered?[] _recent = new Recovered?[1024];

    /// <summary>The scheme.</summary>
    public static Secp256k1Scheme Instance { get; } = new();

    private Secp256k1Scheme()
    {
    }

    /// <inheritdoc/>
    public bool TryRecover(in Hash256 digest, in Signature signature, out Address signer)
    {
        ref Recovered? place = ref PlaceOf(in signature);
        if (Volatile.Read(ref place) is { } known && known.Digest == digest && known.Signature == signature)
        {
            signer = known.Signer;
            return true;
        }

        if (!Secp256k1.TryRecover(digest, signature, out signer))
        {
            return false;
        }

        Volatile.Write(ref place, new Recovered(digest, signature, signer));
        return true;
    }

    /// <summary>Spares this process the recovery of a signature that it has just made.</summary>
    internal void Remember(in Hash256 digest, in Signature signature, in Address signer) =>
        Volatile.Write(ref PlaceOf(in signature), new Recovered(digest, signature, signer));

    private ref Recovered? PlaceOf(in Signature signature) =>
        ref _recent[(uint)signature.R.GetHashCode() % _recent.Length];

    private sealed record Recovered(Hash256 Digest, Signature Signature, Address Signer);
}
