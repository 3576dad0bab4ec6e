using System.Collections.Immutable;
using System.Text.Json;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Webhooks;
using Cloud.Storage;
using Cloud.Tenants;

namespace Cloud.Gateway.Operators;

/// <summary>Reads the files in which earlier releases kept keys, usage, webhooks and audit.</summary>
internal static class TenantFiles
{
    /// <summary>The commands that import what the settings name. Repeating them changes nothing.</summary>
    /// <exception cref="InvalidDataException">A file holds something else.</exception>
    /// <exception cref="StorageException">A file cannot be read.</exception>
    public static ImmutableArray<ITenantCommand> Read(KeyOptions keys, WebhookOptions webhooks)
    {
        List<ITenantCommand> commands = [];
        if (Read<KeyUsage>(keys.UsageFile, "usage of API keys") is [_, ..] usage)
        {
            commands.Add(new ImportUsage(KeyCache.HashOf(DurableFile.Read(keys.UsageFile)), usage));
        }

        if (AuditLog.ReadTail(keys.AuditFile).ToImmutableArray() is [_, ..] audit)
        {
            commands.Add(new ImportAudit(audit));
        }

        ImportConfig config = new(Read<ApiKey>(keys.File, "API keys"), Read<StoredWebhook>(webhooks.File, "web-hooks"));
        return config is { Keys: [], Hooks: [] } ? [.. commands] : [.. commands, config];
    }

    private static ImmutableArray<T> Read<T>(string file, string what)
    {
        try
        {
            return File.Exists(file)
                ? [.. (JsonSerializer.Deserialize<T[]>(DurableFile.Read(file), TenantArchive.Json) ?? []).OfType<T>()]
                : [];
        }
        catch (JsonException exception)
        {
            throw new InvalidDataException($"{file} holds no {what}: {exception.Message}", exception);
        }
    }
}
