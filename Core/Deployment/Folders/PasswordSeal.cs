using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Cloud.Deployment.Plans;
using Cloud.L1.Keys;
using Cloud.Storage;

namespace Cloud.Deployment.Folders;

/// <summary>Encrypts data with the password of a rollup's keys. Not thread-safe.</summary>
internal sealed class PasswordSeal(string password)
{
    private const int NonceLength = 12;
    private const int TagLength = 16;

    // Data is sealed every minute, and a keystore takes 128 MiB and half a second.
    private (string Keystore, byte[] Key)? _key;

    internal static bool IsLong([NotNullWhen(true)] string? password) =>
        password?.Length >= PublicGate.LeastPasswordLength;

    internal Box Seal(byte[] plain)
    {
        (string keystore, byte[] key) = _key ??= NewKey();
        byte[] nonce = RandomNumberGenerator.GetBytes(NonceLength);
        Box box = new(keystore, nonce, new byte[plain.Length], new byte[TagLength]);
        using AesGcm cipher = new(key, TagLength);
        cipher.Encrypt(box.Nonce, plain, box.Text, box.Tag);
        return box;
    }

    /// <param name="box">What <see cref="Seal"/> has made.</param>
    /// <param name="file">Where it is from.</param>
    /// <param name="what">Its content in a message, such as <c>The backup</c>.</param>
    /// <exception cref="StorageException">The password does not open it, or it is damaged.</exception>
    internal byte[] Open(Box box, string file, string what)
    {
        byte[]? key = _key?.Keystore == box.Keystore ? _key?.Key : null;
        if (key is null && KeystoreFile.Decrypt(box.Keystore, password, out key) is KeyResult.Refused refused)
        {
            throw new StorageException(
                StorageFault.AccessDenied,
                file,
                $"{what} cannot be decrypted: {refused.Message}.",
                $"Give the password of the keys in {KeystoreFile.PasswordVariable}, or with --password-file.");
        }

        byte[] plain = new byte[box.Text.Length];
        try
        {
            using AesGcm cipher = new(key, TagLength);
            cipher.Decrypt(box.Nonce, box.Text, box.Tag, plain);
        }
        catch (Exception damage) when (damage is CryptographicException or ArgumentException)
        {
            throw new StorageException(
                StorageFault.CorruptFile,
                file,
                $"{what} cannot be decrypted, because the file is damaged.",
                "Take it from another backup.",
                damage);
        }

        _key = (box.Keystore, key);
        return plain;
    }

    private (string, byte[]) NewKey()
    {
        byte[] key = RollupKeys.CreateKey();
        return (KeystoreFile.Encrypt(key, password), key);
    }

    /// <summary>Data in AES-256-GCM, under the key of a keystore of version 3.</summary>
    internal sealed record Box(string Keystore, byte[] Nonce, byte[] Text, byte[] Tag);
}
