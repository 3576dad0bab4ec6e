using System.Security.Cryptography;
using System.Text;
using Cloud.Settlement.Keys;

namespace Cloud.Silo.Operating;

/// <summary>Encrypts validators' keys for the shared storage, which gateways can read too: AES-256-GCM.</summary>
/// <remarks>Its key is derived from a deterministic signature of a key that all silos have, and no gateway.</remarks>
/// <param name="keeper">The keeper's key from the data folder.</param>
internal sealed class ValidatorKeyCipher(IL1Signer keeper)
{
    private const int NonceLength = 12;
    private const int TagLength = 16;

    internal async Task<byte[]> EncryptAsync(byte[] secret)
    {
        using AesGcm cipher = await OpenAsync().ConfigureAwait(false);
        byte[] nonce = RandomNumberGenerator.GetBytes(NonceLength);
        byte[] text = new byte[secret.Length];
        byte[] tag = new byte[TagLength];
        cipher.Encrypt(nonce, secret, text, tag);
        return [.. nonce, .. text, .. tag];
    }

    /// <exception cref="CryptographicException">It is damaged, or of another keeper.</exception>
    internal async Task<byte[]> DecryptAsync(byte[] box)
    {
        using AesGcm cipher = await OpenAsync().ConfigureAwait(false);
        byte[] secret = new byte[box.Length - NonceLength - TagLength];
        cipher.Decrypt(box[..NonceLength], box[NonceLength..^TagLength], box[^TagLength..], secret);
        return secret;
    }

    private async Task<AesGcm> OpenAsync()
    {
        // No transaction and no typed message begins like this, so the keeper signs it for nobody else.
        byte[] purpose = Encoding.ASCII.GetBytes("Preconf Cloud: the key that encrypts hosted validators' keys");
        SigningOutcome outcome = await keeper.SignAsync(purpose).ConfigureAwait(false);
        return outcome is SigningOutcome.Signed signed
            ? new AesGcm(SHA256.HashData(signed.Signature.ToArray()), TagLength)
            : throw new IOException(((SigningOutcome.Failed)outcome).Message);
    }
}
