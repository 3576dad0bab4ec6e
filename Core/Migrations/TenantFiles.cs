using System.Collections.Immutable;
using System.Text.Json;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Operators;
using Cloud.Gateway.Webhooks;
using Cloud.Storage;
using Cloud.Tenants;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Migrations;

/// <summary>Imports the files in which formats 1 to 3 keep keys, usage and webhooks.</summary>
/// <remarks>
/// It is no step of a folder: settings name the files, and their target is the tenants' store, which opens with the
/// silo. The store ignores what it has imported before, so each start repeats the import.
/// </remarks>
internal static class TenantFiles
{
    /// <summary>Has a gateway or a relay import them before it serves a key.</summary>
    public static IServiceCollection AddTenantFiles(this IServiceCollection services) => services.AddSingleton(
        static all => new TenantImports(
            Read(all.GetRequiredService<KeyOptions>(), all.GetRequiredService<WebhookOptions>())));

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
