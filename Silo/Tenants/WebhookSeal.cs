using System.Collections.Immutable;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Storage;
using Cloud.Tenants;

namespace Cloud.Silo.Tenants;

/// <summary>Encrypts the webhooks of a backup, as the keys beside them are. Not thread-safe.</summary>
/// <remarks>The whole webhook is sealed, because its URL is often a secret too.</remarks>
/// <param name="password">That of the keys; null or empty for none.</param>
internal sealed class WebhookSeal(string? password)
{
    private readonly PasswordSeal _seal = new(password ?? "");

    internal TenantArchive Seal(TenantArchive archive)
    {
        if (string.IsNullOrEmpty(password) || archive.Config.State.Hooks.IsEmpty)
        {
            return archive;
        }

        PasswordSeal.Box box =
            _seal.Seal(JsonSerializer.SerializeToUtf8Bytes(archive.Config.State.Hooks, TenantArchive.Json));
        return With(archive, [], new(box.Keystore, box.Nonce, box.Text, box.Tag));
    }

    /// <exception cref="StorageException">The password does not open them, or they are damaged.</exception>
    internal TenantArchive Open(TenantArchive archive, string file)
    {
        if (archive.SealedHooks is not { } box)
        {
            return archive;
        }

        byte[] plain = _seal.Open(new(box.Keystore, box.Nonce, box.Text, box.Tag), file, "The webhooks");
        return With(
            archive, JsonSerializer.Deserialize<ImmutableArray<StoredWebhook>>(plain, TenantArchive.Json), null);
    }

    private static TenantArchive With(TenantArchive archive, ImmutableArray<StoredWebhook> hooks, SealedHooks? box) =>
        archive with
        {
            Config = archive.Config with { State = archive.Config.State with { Hooks = hooks } },
            SealedHooks = box,
        };
}
