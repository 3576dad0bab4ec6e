using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Json;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.Gateway.Webhooks;
using Cloud.Tenants;
using Microsoft.AspNetCore.Http;

namespace Cloud.Gateway.Operators;

/// <summary>Web-hooks: operators manage all of them, a key with the scope webhooks those that it has made.</summary>
internal sealed partial class OperatorEndpoints
{
    private const int SecretBytes = 32;
    private const ApiScope Readers = ApiScope.OperatorRead | ApiScope.Operator;

    private static ApiKey KeyOf(HttpContext context) => context.Features.Get<ApiKey>()!;

    private static ProblemDocument NoWebhook(HttpContext context) =>
        Problems.NotFound($"There is no web-hook {context.Request.RouteValues["id"]}.");

    private static ProblemDocument TooMany(string kind, string title, int limit, string detail) =>
        new($"/problems/too-many-{kind}", title, StatusCodes.Status429TooManyRequests, detail, Limit: limit);

    /// <summary>The hooks that a request may see; another key's hook is as good as none.</summary>
    private IEnumerable<StoredWebhook> WebhooksFor(HttpContext context, ApiScope seeAll) =>
        WebhookRules.AllOf(webhookOptions, keys.Present.Config)
            .Where(hook => (KeyOf(context).Scopes & seeAll) != 0 || hook.Owner == KeyOf(context).Id)
            .Where(hook => KeyOf(context).Allows(ApiScope.Host) || !IsHosts(hook));

    /// <summary>A webhook's URL is often its secret, so customers do not see those of the host.</summary>
    private bool IsHosts(StoredWebhook hook) => hook.Owner is null or ApiKey.ConfiguredId
        || keys.Present.Config.Keys.Any(key => key.Id == hook.Owner && key.Allows(ApiScope.Host));

    private StoredWebhook? FindWebhook(HttpContext context, ApiScope seeAll) =>
        WebhooksFor(context, seeAll).FirstOrDefault(hook => hook.Id == context.Request.RouteValues["id"] as string);

    private async Task<WebhookQueue> ReadQueueAsync(HttpContext context) =>
        (await store.ReadAsync(WebhookQueue.Part, context.RequestAborted)).As<WebhookQueue>();

    private async Task<object> ListWebhooksAsync(HttpContext context)
    {
        WebhookQueue queue = await ReadQueueAsync(context);
        return WebhooksFor(context, Readers).Select(hook => WebhookState.Of(hook, queue)).ToImmutableArray();
    }

    private async Task<object> ListDeliveriesAsync(HttpContext context) => FindWebhook(context, Readers) is { } hook
        ? (await ReadQueueAsync(context)).Hooks.GetValueOrDefault(hook.Instance())?.Deliveries ?? []
        : NoWebhook(context);

    private async Task<object> CreateWebhookAsync(HttpContext context)
    {
        const string Expected = """JSON such as {"id": "ledger", "url": "https://example.org/events"}""";
        byte[]? body = await ReadAsync(context).ConfigureAwait(false);
        if (!TryParse(body, Expected, out WebhookRequest? request, out ProblemDocument? refusal))
        {
            return refusal;
        }

        // Hex digits are also Base64, as Standard Webhooks expects it after this prefix.
        string? made = request.Secret is not null ? null
            : WebhookSignature.SecretPrefix + Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(SecretBytes));
        ApiKey owner = KeyOf(context);
        ImmutableArray<string> types = [.. (request.Types ?? []).Distinct()];
        StoredWebhook hook =
            new(request.Id ?? "", request.Url ?? "", request.Secret ?? made!, types, owner.Id, time.GetUtcNow());
        if (WebhookRules.FaultsOf(hook.Id, hook.Url, hook.Secret, types, webhookOptions.AllowPrivateAddresses)
            is [var (part, rule), ..])
        {
            return Problems.Invalid(JsonNamingPolicy.CamelCase.ConvertName(part), $"{part} {rule}.");
        }

        context.Request.RouteValues["id"] = hook.Id;
        (int most, int perKey) = (WebhookRules.MaxHooks, webhookOptions.MaxHooksPerKey);
        TenantRefusal? refused = webhookOptions.Hooks.Any(configured => configured.Id == hook.Id)
            ? TenantRefusal.NameTaken
            : await ChangeConfigAsync(new AddWebhook(hook, owner, most - webhookOptions.Hooks.Count, perKey));
        return refused switch
        {
            null => new { hook.Id, hook.Url, hook.Types, hook.Owner, Secret = made },
            TenantRefusal.TooMany => Full(most, $"There are {most} web-hooks, which is the limit."),
            TenantRefusal.TooManyOfOwner =>
                Full(perKey, $"The key {owner.Id} has made {perKey} web-hooks, which is its limit."),
            TenantRefusal.Revoked => Problems.Unauthorized($"The key {owner.Id} was deleted."),
            _ => Problems.Invalid("id", $"There is a web-hook {hook.Id} already."),
        };

        static ProblemDocument Full(int limit, string detail) =>
            TooMany("webhooks", "Too many web-hooks", limit, detail);
    }

    private async Task<object> RemoveWebhookAsync(HttpContext context)
    {
        await RefreshConfigAsync(context);
        if (FindWebhook(context, ApiScope.Operator) is not { } hook)
        {
            return NoWebhook(context);
        }

        if (hook.Owner is null)
        {
            return Problems.Invalid("id", $"The web-hook {hook.Id} comes from the configuration; remove it there.");
        }

        await ChangeConfigAsync(new RemoveWebhook(hook.Instance()));
        return new { hook.Id, Removed = true };
    }

    private async Task<object> EnableWebhookAsync(HttpContext context)
    {
        if (FindWebhook(context, ApiScope.Operator) is not { } hook)
        {
            return NoWebhook(context);
        }

        TenantReply reply = await store.ExecuteAsync(new EnableWebhook(hook.Instance()), CancellationToken.None);
        return WebhookState.Of(hook, reply.Record.As<WebhookQueue>());
    }
}
