using Cloud.Ethereum.Crypto;

namespace Cloud.Protocol.Messages;

/// <summary>What a key signs by EIP-712: a struct in a domain. A signer elsewhere wants both, since it hashes by itself.</summary>
/// <param name="Domain">The domain separator.</param>
/// <param name="Struct">The hash of the struct.</param>
/// <param name="Digest">keccak256(0x1901 || domain separator || struct hash), which is signed.</param>
public readonly record struct TypedMessage(Hash256 Domain, Hash256 Struct, Hash256 Digest)
{
    /// <summary>Length of the envelope in bytes.</summary>
    public const int EnvelopeLength = 2 + (2 * Hash256.Length);

    /// <summary>Reads an envelope.</summary>
    /// <param name="envelope">0x1901 || domain separator || struct hash.</param>
    /// <returns>The message.</returns>
    /// <exception cref="ArgumentException">The bytes are no such envelope.</exception>
    public static TypedMessage Of(ReadOnlySpan<byte> envelope) =>
        envelope.Length == EnvelopeLength && envelope[0] == 0x19 && envelope[1] == 0x01
            ? new TypedMessage(new Hash256(envelope.Slice(2, Hash256.Length)), new Hash256(envelope[(2 + Hash256.Length)..]), Keccak256.Hash(envelope))
            : throw new ArgumentException("An envelope of EIP-712 is 0x1901 and two hashes.", nameof(envelope));

    /// <summary>The envelope, whose Keccak-256 is the digest.</summary>
    /// <returns>0x1901 || domain separator || struct hash.</returns>
    public byte[] ToEnvelope() => [0x19, 0x01, .. Domain.ToArray(), .. Struct.ToArray()];
}
