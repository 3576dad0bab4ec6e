using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.L1.Keys;
using Cloud.Storage;
using Cloud.Tenants;

namespace Cloud.Silo.Tenants;

/// <summary>Encrypts the webhooks of a backup, as the keys beside them are. Not thread-safe.</summary>
/// <remarks>The whole webhook is sealed, because its URL is often a secret too.</remarks>
/// <param name="password">That of the keys; null or empty for none.</param>
internal sealed class WebhookSeal(string? password)
{
    private const int NonceLength = 12;
    private const int TagLength = 16;

    // The file is written every minute, and a keystore takes 128 MiB and half a second.
    private (string Keystore, byte[] Key)? _key;

    internal TenantArchive Seal(TenantArchive archive)
    {
        if (string.IsNullOrEmpty(password) || archive.Config.State.Hooks.IsEmpty)
        {
            return archive;
        }

        (string keystore, byte[] key) = _key ??= NewKey(password);
        byte[] plain = JsonSerializer.SerializeToUtf8Bytes(archive.Config.State.Hooks, TenantArchive.Json);
        SealedHooks box = new(
            keystore, RandomNumberGenerator.GetBytes(NonceLength), new byte[plain.Length], new byte[TagLength]);
        using AesGcm cipher = new(key, TagLength);
        cipher.Encrypt(box.Nonce, plain, box.Text, box.Tag);
        return With(archive, [], box);
    }

    /// <exception cref="StorageException">The password does not open them, or they are damaged.</exception>
    internal TenantArchive Open(TenantArchive archive, string file)
    {
        if (archive.SealedHooks is not { } box)
        {
            return archive;
        }

        if (KeystoreFile.Decrypt(box.Keystore, password ?? "", out byte[] key) is KeyResult.Refused refused)
        {
            throw new StorageException(
                StorageFault.AccessDenied,
                file,
                $"The webhooks cannot be decrypted: {refused.Message}.",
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
                StorageFault.CorruptFile, file, "The webhooks are damaged.", "Take the file from a backup.", damage);
        }

        _key = (box.Keystore, key);
        return With(
            archive, JsonSerializer.Deserialize<ImmutableArray<StoredWebhook>>(plain, TenantArchive.Json), null);
    }

    private static (string, byte[]) NewKey(string password)
    {
        byte[] key = RollupKeys.CreateKey();
        return (KeystoreFile.Encrypt(key, password), key);
    }

    private static TenantArchive With(TenantArchive archive, ImmutableArray<StoredWebhook> hooks, SealedHooks? box) =>
        archive with
        {
            Config = archive.Config with { State = archive.Config.State with { Hooks = hooks } },
            SealedHooks = box,
        };
}
