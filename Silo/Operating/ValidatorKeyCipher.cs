using System.Security.Cryptography;
using System.Text;
using Cloud.L1.Keys;

namespace Cloud.Silo.Operating;

/// <summary>Encrypts validators' keys for the shared storage, which gateways can read too: AES-256-GCM.</summary>
/// <remarks>Its key is derived from a deterministic signature of a key that all silos have, and no gateway.</remarks>
/// <param name="keeper">The keeper's key from the data folder.</param>
/// <param name="isOfDeployment">Whether its key file is known to be the one that the rollup was deployed with.</param>
internal sealed class ValidatorKeyCipher(IL1Signer keeper, bool isOfDeployment)
{
    private const int NonceLength = 12;
    private const int TagLength = 16;

    /// <summary>Names the cluster's keeper. The deployment's replaces another that has encrypted nothing.</summary>
    internal void Claim(SharedValidatorState state)
    {
        if (state.Keeper is null || (isOfDeployment && state.Keys.Count == 0))
        {
            state.Keeper = keeper.Address.ToString();
        }
    }

    /// <summary>Why the other silos could not decrypt this one's keys, and what to do; null if they can.</summary>
    internal string? FindFault(SharedValidatorState state) => state.Keeper == keeper.Address.ToString()
        ? null
        : $"A silo has the keeper {keeper.Address}, but the keeper {state.Keeper} encrypts the cluster's hosted "
            + "validators. Copy keys.json of the deployment into that silo's data folder, and restart the silo.";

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
