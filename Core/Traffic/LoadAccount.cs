using Cloud.Ethereum.Crypto;

namespace Cloud.Traffic;

/// <summary>An account that sends, one transaction after the other.</summary>
public sealed class LoadAccount
{
    private readonly byte[] _key;

    /// <summary>Makes an account.</summary>
    /// <param name="key">Its private key.</param>
    /// <exception cref="ArgumentException">The key is none.</exception>
    public LoadAccount(byte[] key)
    {
        Address = Secp256k1.TryGetAddress(key, out Address address) ? address : throw new ArgumentException("No private key.", nameof(key));
        _key = key;
    }

    /// <summary>Its address.</summary>
    public Address Address { get; }

    /// <summary>The nonce that comes next; null where the chain has to be asked.</summary>
    internal ulong? Nonce { get; set; }

    internal ReadOnlySpan<byte> Key => _key;
}
