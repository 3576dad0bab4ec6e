using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cloud.Ethereum.Inputs;
using Cloud.Gateway.Http;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.Gateway.Webhooks;
using Cloud.Settlement.LatePublishing;
using Cloud.Storage;
using Cloud.Tenants;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cloud.Gateway.Operators;

/// <summary>What operators do: keys, drain and safe shutdown, validators and their signing ledgers, audit. Nothing of it answers without a key that allows it, and every change is noted.</summary>
internal sealed partial class OperatorEndpoints(
    ITenantStore store,
    KeyCache keys,
    UsageBook usage,
    ConnectionLimiter connections,
    ClientResolver clients,
    AuditLog audit,
    DrainState drain,
    StatusBook book,
    SettlementBook settlement,
    WebhookOptions webhookOptions,
    LimitOptions limits,
    TimeProvider time,
    IServiceProvider services)
{
    private const string Root = "/operator/v1";
    private const int MaxBody = IdempotentRequests.UsualBody;
    private const int MaxAudit = 200;
    private const double LeastBurst = 100;
    private const int BurstSeconds = 10;

    private static readonly JsonSerializerOptions Reading = new(JsonSerializerDefaults.Web)
    {
        MaxDepth = 8,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
    };

    private static readonly Dictionary<string, ApiScope> Scopes = new(StringComparer.Ordinal)
    {
        ["rpc"] = ApiScope.Rpc,
        ["debug"] = ApiScope.Debug,
        ["webhooks"] = ApiScope.Webhooks,
        ["validators"] = ApiScope.Validators,
        ["operator-read"] = ApiScope.OperatorRead,
        ["operator"] = ApiScope.Operator,
        ["host"] = ApiScope.Host,
    };

    private readonly IValidatorControl? _validators = services.GetService<IValidatorControl>();

    private readonly IdempotentRequests _requests = new(
        command => store.ExecuteAsync(command, CancellationToken.None),
        time,
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);

    /// <summary>Maps the endpoints.</summary>
    /// <param name="application">The host.</param>
    public void Map(IEndpointRouteBuilder application)
    {
        application.MapGet($"{Root}/state", Guarded(ApiScope.OperatorRead, null, StateAsync));
        application.MapGet($"{Root}/keys", Guarded(ApiScope.OperatorRead, null, _ => Task.FromResult<object>(keys.All.Select(KeyDocument).ToImmutableArray())));
        application.MapPost($"{Root}/keys", Guarded(ApiScope.Operator, "create-key", CreateKeyAsync));
        application.MapDelete($"{Root}/keys/{{id}}", Guarded(ApiScope.Operator, "remove-key", RemoveKeyAsync));
        application.MapPatch($"{Root}/keys/{{id}}", Guarded(ApiScope.Operator, "change-key", ChangeKeyAsync));
        application.MapGet($"{Root}/keys/{{id}}/made", Guarded(ApiScope.Operator, null, ReadMadeAsync));
        application.MapPost($"{Root}/keys/{{id}}/rotate", Guarded(ApiScope.Operator, "rotate-key", RotateKeyAsync));
        MapQuotas(application);
        MapValidators(application);
        application.MapGet($"{Root}/openapi.json", static () => Results.Stream(
            typeof(OperatorEndpoints).Assembly.GetManifestResourceStream("operator.openapi.json")!,
            "application/json"));
        application.MapGet($"{Root}/me", Guarded(ApiScope.None, null, MeAsync));
        application.MapGet($"{Root}/requests/{{id}}", Guarded(ApiScope.None, null, context => _requests.FindAsync(
            ClientResolver.SecretOf(context, KeyOf(context)), context.Request.RouteValues["id"] as string ?? "")));
        application.MapGet($"{Root}/usage", Guarded(ApiScope.OperatorRead, null, UsageAsync));
        application.MapGet($"{Root}/usage/months", Guarded(ApiScope.OperatorRead, null, MonthsAsync));
        application.MapGet(
            $"{Root}/webhooks/{{id}}/deliveries",
            Guarded(ApiScope.OperatorRead | ApiScope.Webhooks, null, ListDeliveriesAsync));
        application.MapGet($"{Root}/webhooks", Guarded(ApiScope.OperatorRead | ApiScope.Webhooks, null, ListWebhooksAsync));
        application.MapPost($"{Root}/webhooks", Guarded(ApiScope.Operator | ApiScope.Webhooks, "create-webhook", CreateWebhookAsync));
        application.MapDelete($"{Root}/webhooks/{{id}}", Guarded(ApiScope.Operator | ApiScope.Webhooks, "remove-webhook", RemoveWebhookAsync));
        application.MapPost($"{Root}/webhooks/{{id}}/enable", Guarded(ApiScope.Operator | ApiScope.Webhooks, "enable-webhook", EnableWebhookAsync));
        application.MapGet($"{Root}/builder", Guarded(ApiScope.OperatorRead, null, ReadBuilderAsync));
        application.MapPost($"{Root}/builder", Guarded(ApiScope.Operator, "set-builder-mode", ChangeBuilderAsync));
        application.MapPost($"{Root}/drain", Guarded(ApiScope.Host, "drain", DrainAsync));
        application.MapGet($"{Root}/audit", Guarded(ApiScope.OperatorRead, null, AuditAsync));
    }

    /// <summary>A route that needs one of some scopes. One that changes something names an action.</summary>
    internal RequestDelegate Guarded(
        ApiScope scope, string? action, Func<HttpContext, Task<object>> answer, bool pays = false,
        int maxBody = MaxBody) => context => GuardAsync(context, scope, action, answer, pays, maxBody);

    private async Task GuardAsync(
        HttpContext context, ApiScope scope, string? action, Func<HttpContext, Task<object>> answer, bool pays,
        int maxBody)
    {
        if (!clients.TryResolve(context, out ApiKey? key, out ClientId client) || key is null)
        {
            context.Response.Headers.WWWAuthenticate = "Bearer";
            await Problems.WriteAsync(context, keys.IsLoaded
                ? Problems.Unauthorized("Send an operator's key: Authorization: Bearer KEY.")
                : Problems.NotReady("The API keys are not loaded yet.")).ConfigureAwait(false);
            return;
        }

        // Any of the scopes will do, and who may change things may look at them.
        bool isAllowed = scope == ApiScope.None || (key.Scopes & scope) != 0
            || (scope.HasFlag(ApiScope.OperatorRead) && key.Scopes.HasFlag(ApiScope.Operator));
        context.Features.Set(key);
        if (!isAllowed)
        {
            object forbidden = Problems.Forbidden($"The key {key.Id} does not have the scope {NameOf(scope)}.");
            await (await ExecuteAsync(context, client, action, _ => Task.FromResult(forbidden)))(context);
            return;
        }

        IdempotentRequests.Terms terms =
            new(key.Id, ClientResolver.SecretOf(context, key)) { Pays = pays, MaxBody = maxBody };
        await _requests.AnswerAsync(context, terms, () => ExecuteAsync(context, client, action, answer));
    }

    /// <summary>Runs a route and notes its action. The result writes the answer.</summary>
    private async Task<RequestDelegate> ExecuteAsync(
        HttpContext context, ClientId client, string? action, Func<HttpContext, Task<object>> answer)
    {
        ApiKey key = KeyOf(context);
        object document;
        try
        {
            document = await answer(context).ConfigureAwait(false);
        }
        catch (StorageException exception)
        {
            document = Problems.NotReady($"It could not be stored, and nothing was changed: {exception.Message}");
        }
        catch (TenantStoreException exception)
        {
            document = Problems.NotReady($"{exception.Message} A change may have been made: check, then repeat it.");
        }

        int status = document is ProblemDocument problem ? problem.Status : StatusCodes.Status200OK;
        if (action is not null)
        {
            RouteValueDictionary route = context.Request.RouteValues;
            string named = route["id"] as string ?? route["address"] as string ?? "";
            string subject = named[..Math.Min(named.Length, ResourceName.MaxLength)];
            await audit.AddAsync(new(time.GetUtcNow(), key.Id, client.Address.ToString(), action, subject, status));
        }

        return answered => WriteAsync(answered, document);
    }

    /// <summary>Writes a document, or a problem.</summary>
    internal static async Task WriteAsync(HttpContext context, object document)
    {
        if (document is ProblemDocument refusal)
        {
            await Problems.WriteAsync(context, refusal).ConfigureAwait(false);
            return;
        }

        byte[] body = document as byte[] ?? StatusJson.Write(document);
        context.Response.ContentType ??= "application/json";
        context.Response.ContentLength = body.Length;
        context.Response.Headers.CacheControl = "no-store";
        await context.Response.Body.WriteAsync(body, context.RequestAborted).ConfigureAwait(false);
    }

    private static string NameOf(ApiScope scope) => string.Join(" or ", Scopes.Where(pair => scope.HasFlag(pair.Value)).Select(pair => pair.Key));

    private static object KeyDocument(ApiKey key) => new
    {
        key.Id,
        Role = KeyRole.Of(key),
        Scopes = Scopes.Where(pair => key.Scopes.HasFlag(pair.Value)).Select(pair => pair.Key).ToImmutableArray(),
        key.Rate?.InRange().PerSecond,
        key.Rate?.InRange().Burst,
        key.ExpiresAt,
        key.Quota?.PerDay,
        key.Quota?.PerMonth,
        MaxEther = key.EtherLimit(),
        MadeBy = key.Creator(),
        CountsFor = (key.Makers ?? []).Select(maker => maker.Id).ToImmutableArray(),
    };

    private async Task<object> AuditAsync(HttpContext context) =>
        await audit.ReadAsync(MaxAudit, context.RequestAborted);

    /// <summary>Changes keys or web-hooks. This gateway has the result before it answers.</summary>
    private async Task<TenantRefusal?> ChangeConfigAsync(ITenantCommand<TenantConfig> command)
    {
        TenantReply reply = await store.ExecuteAsync(command, CancellationToken.None);
        keys.Update(reply.Record);
        return reply.Refusal;
    }

    /// <summary>What another gateway has made a moment ago can be deleted here.</summary>
    private async Task RefreshConfigAsync(HttpContext context) =>
        keys.Update(await store.ReadAsync(TenantConfig.Part, context.RequestAborted));

    /// <summary>What is wrong with a request's body. A misspelled field would otherwise be a key without its quota.</summary>
    private static string FaultOf<TRequest>(JsonException exception)
    {
        // The serializer names the field in quotes, and nowhere else.
        string[] parts = exception.Message.Split('\'');
        if (!exception.Message.StartsWith("The JSON property", StringComparison.Ordinal) || parts.Length < 2)
        {
            string? name = exception.Path?[1..].TrimStart('.');
            Type? type = typeof(TRequest).GetProperties()
                .FirstOrDefault(one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase))?.PropertyType;
            string? form = type == typeof(long?) ? "a whole number such as 1000"
                : type == typeof(double?) || type == typeof(decimal?) ? "a number such as 7.5"
                : type == typeof(DateTimeOffset?) ? "a time such as 2027-01-31T00:00:00Z"
                : null;
            return form is null
                ? $"the JSON is broken at {exception.Path ?? "$"}, or that field is repeated or of another type."
                : $"{name} takes one value, {form}.";
        }

        string[] fields = [.. typeof(TRequest).GetProperties().Select(property => JsonNamingPolicy.CamelCase.ConvertName(property.Name))];
        return $"there is no field {parts[1]}; {(Spelling.Nearest(parts[1], fields) is { } nearest ? $"{nearest} is one" : $"the fields are {string.Join(", ", fields)}")}.";
    }

    internal static async Task<byte[]?> ReadAsync(HttpContext context, int most = MaxBody)
    {
        using MemoryStream body = new();
        byte[] buffer = new byte[1 << 16];
        int read;
        while ((read = await context.Request.Body.ReadAsync(buffer, context.RequestAborted).ConfigureAwait(false)) > 0)
        {
            if (body.Length + read > most)
            {
                return null;
            }

            body.Write(buffer, 0, read);
        }

        return body.ToArray();
    }

    /// <summary>Whether the process can be ended without a checkpoint being late.</summary>
    private Task<object> StateAsync(HttpContext context)
    {
        int inFlight = settlement.Present.Ledger.CountUnmined();
        List<string> reasons = [];
        if (!drain.IsDraining)
        {
            reasons.Add("The gateway still accepts connections: POST /operator/v1/drain first.");
        }

        if (inFlight > 0)
        {
            reasons.Add($"{inFlight} checkpoints are on their way to L1.");
        }

        if (services.GetService<BacklogPoster>()?.Unflushed is > 0 and var locked)
        {
            reasons.Add($"{locked} locked checkpoints are not on L1 yet.");
        }

        int streams = book.Log.Streams;
        if (streams > 0)
        {
            reasons.Add($"{streams} event streams are open.");
        }

        return Task.FromResult<object>(new { drain.IsDraining, CanShutdown = reasons.Count == 0, Reasons = reasons, Publishers = book.Publishers(settlement.Alarms) });
    }

    private Task<object> DrainAsync(HttpContext context)
    {
        services.GetService<BacklogPoster>()?.Flush();
        drain.Begin();
        return Task.FromResult<object>(new { drain.IsDraining });
    }
}
