using System.Security.Cryptography;
using System.Text;

namespace Cloud.Gateway.Operators;

/// <summary>
/// What follows from an API key's secret and an idempotency key. The store has neither, so it cannot read an answer,
/// and another API key cannot find one.
/// </summary>
internal sealed class RequestSecrets(string apiSecret, string idempotencyKey)
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    /// <summary>The name under which the request is stored.</summary>
    public string Id => Convert.ToHexStringLower(Derive("id", []));

    /// <summary>Tells one request from another. It is keyed, because a body can hold a password.</summary>
    public string FingerprintOf(string line, ReadOnlySpan<byte> body)
    {
        using IncrementalHash hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, Derive("fingerprint", []));
        hash.AppendData(Encoding.UTF8.GetBytes($"{line}\n"));
        hash.AppendData(body);
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>32 secret bytes that are the same for each attempt, as long as the store has the salt.</summary>
    public byte[] SeedOf(byte[] salt) => Derive("seed", salt);

    /// <summary>Gives nonce, tag and ciphertext.</summary>
    public byte[] Encrypt(ReadOnlySpan<byte> answer)
    {
        byte[] box = new byte[NonceBytes + TagBytes + answer.Length];
        RandomNumberGenerator.Fill(box.AsSpan(0, NonceBytes));
        using AesGcm cipher = new(Derive("answer", []), TagBytes);
        cipher.Encrypt(
            box.AsSpan(0, NonceBytes), answer, box.AsSpan(NonceBytes + TagBytes), box.AsSpan(NonceBytes, TagBytes));
        return box;
    }

    public byte[] Decrypt(ReadOnlySpan<byte> box)
    {
        byte[] answer = new byte[box.Length - NonceBytes - TagBytes];
        using AesGcm cipher = new(Derive("answer", []), TagBytes);
        cipher.Decrypt(box[..NonceBytes], box[(NonceBytes + TagBytes)..], box.Slice(NonceBytes, TagBytes), answer);
        return answer;
    }

    private byte[] Derive(string purpose, byte[] salt) => HKDF.DeriveKey(
        HashAlgorithmName.SHA256,
        Encoding.UTF8.GetBytes(apiSecret),
        KeyBytes,
        salt,
        Encoding.UTF8.GetBytes($"preconf-request/{purpose}/{idempotencyKey}"));
}
