using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.Tenants;
using Microsoft.AspNetCore.Http;

namespace Cloud.Gateway.Operators;

/// <summary>API keys: creating, changing and deleting them.</summary>
internal sealed partial class OperatorEndpoints
{
    private RateLimit UsualRate => new(limits.AddressPerSecond, limits.AddressBurst);

    private static ProblemDocument? RefuseLimits(KeyRequest request) => request switch
    {
        { Burst: not (null or (>= LeastBurst and <= RateLimit.Most)) } =>
            Problems.Invalid("burst", $"burst is a number from {LeastBurst} to 1e12."),
        { PerSecond: not (null or 0 or (>= RateLimit.Least and <= RateLimit.Most)) } =>
            Problems.Invalid("perSecond", "perSecond is a number from 1e-6 to 1e12, or 0 for no limit."),
        { PerDay: < 1 } or { PerMonth: < 1 } => Problems.Invalid(
            request.PerDay is < 1 ? "perDay" : "perMonth", "A quota is a whole number of units from 1."),
        { MaxEther: { } ether and not 0 } when WeiOf(ether).IsZero =>
            Problems.Invalid("maxEther", "It is an amount of ETH from 0, with at most 18 decimals."),
        _ => null,
    };

    private static ProblemDocument Forbid(ApiKey key, string verb, KeyGrant.Refused refused) =>
        Problems.Forbidden($"The key {key.Id} cannot {verb} a key with {refused.Excess}.") with
        {
            Parameter = refused.Parameter,
        };

    /// <summary>A JSON merge patch (RFC 7396) of a key's limits.</summary>
    private static KeyRequest Merge(ApiKey key, JsonObject patch)
    {
        RateLimit? rate = key.Rate?.InRange();
        KeyRequest present = new(
            null, null, rate?.PerSecond, rate?.Burst, key.ExpiresAt, key.Quota?.PerDay, key.Quota?.PerMonth,
            key.MaxEther);
        JsonObject merged = JsonSerializer.SerializeToNode(present, Reading)!.AsObject();
        foreach ((string field, JsonNode? value) in patch)
        {
            merged[field] = value?.DeepClone();
        }

        return merged.Deserialize<KeyRequest>(Reading)!;
    }

    private ApiKey WithLimits(ApiKey key, KeyRequest request, ApiKey maker)
    {
        double mostBurst = KeyGrant.MostRateOf(maker, UsualRate)?.InRange().Burst ?? RateLimit.Most;
        return key with
        {
            Rate = request.PerSecond is { } perSecond
                ? new(perSecond, request.Burst ?? Math.Min(mostBurst, Math.Max(LeastBurst, perSecond * BurstSeconds)))
                : null,
            ExpiresAt = request.ExpiresAt,
            Quota = KeyQuota.Of(request.PerDay, request.PerMonth),
            MaxEther = request.MaxEther,
        };
    }

    private string[] WarningsOf(ApiKey key) =>
        key.Quota is not null && !keys.RequiresKey
        && keys.Present.Config is { KeylessQuota: null, KeylessPerAddress: null }
            ? ["Requests without a key have no quota, so a client can avoid this one by leaving its key out. "
                + "Set one with PUT quotas/keyless, or under Usage in the console."]
            : [];

    private JsonNode ChangedDocument(ApiKey key)
    {
        JsonNode document = JsonSerializer.SerializeToNode(KeyDocument(key), StatusJson.Options)!;
        document["warnings"] = JsonSerializer.SerializeToNode(WarningsOf(key));
        return document;
    }

    /// <summary>What a revocation would leave behind, or take along.</summary>
    private Task<object> ReadMadeAsync(HttpContext context) =>
        WithKeyAsync(context, key => Task.FromResult(MadeBy(key)));

    private object MadeBy(ApiKey key)
    {
        var made = keys.Present.Config.MadeBy(key);
        return new
        {
            Keys = made.Keys.Select(static one => one.Id).ToArray(),
            Webhooks = made.Hooks.Select(static one => one.Id).ToArray(),
        };
    }

    private async Task<object> CreateKeyAsync(HttpContext context)
    {
        const string Expected = """JSON such as {"id": "wallet", "scopes": ["rpc"]}""";
        byte[]? body = await ReadAsync(context).ConfigureAwait(false);
        if (!TryParse(body, Expected, out KeyRequest? request, out ProblemDocument? refusal))
        {
            return refusal;
        }

        if (request.Id is not { } id || !ResourceName.IsValid(id))
        {
            return Problems.Invalid("id", $"An id has {ResourceName.Rule}.") with { Limit = ResourceName.MaxLength };
        }

        context.Request.RouteValues["id"] = id;
        if (request.Role is not null && (request.Scopes is not null || KeyRole.ScopesOf(request.Role) is null))
        {
            return Problems.Invalid("role", $"Roles are {KeyRole.Names}. A key has a role or scopes, not both.");
        }

        ApiScope scopes = KeyRole.ScopesOf(request.Role ?? "") ?? ApiScope.None;
        foreach (string name in request.Scopes ?? [])
        {
            if (name is null || !Scopes.TryGetValue(name, out ApiScope scope))
            {
                return Problems.Invalid("scopes", $"Scopes are {string.Join(", ", Scopes.Keys)}.");
            }

            scopes |= scope;
        }

        if (RefuseLimits(request) is { } wrong)
        {
            return wrong;
        }

        ApiKey maker = KeyOf(context);
        string secret = KeyCache.NewSecret();
        ApiKey wanted = WithLimits(
            new(id, KeyCache.HashOf(secret), scopes, null, null, MadeBy: maker.Id), request, maker);
        KeyGrant grant = KeyGrant.Of(maker, wanted, UsualRate);
        if (grant is KeyGrant.Refused refused)
        {
            return Forbid(maker, "make", refused);
        }

        const int Most = TenantConfig.MaxKeys;
        return await ChangeConfigAsync(new AddKey(((KeyGrant.Granted)grant).Key, maker)) switch
        {
            null => new { Id = id, Secret = secret, Warnings = WarningsOf(wanted) },
            TenantRefusal.TooMany =>
                TooMany("keys", "Too many keys", Most, $"There are {Most} keys, which is the limit."),
            TenantRefusal.Revoked => Problems.Unauthorized($"The key {maker.Id} was deleted."),
            _ => Problems.Invalid("id", $"There is a key {id} already."),
        };
    }

    private Task<object> ChangeKeyAsync(HttpContext context) => WithKeyAsync(context, async key =>
    {
        const string Expected = """JSON such as {"perDay": 1000, "expiresAt": null}""";
        byte[]? body = await ReadAsync(context).ConfigureAwait(false);
        if (!TryParse(body, Expected, out KeyRequest? patch, out ProblemDocument? refusal))
        {
            return refusal;
        }

        if (patch is not { Id: null, Scopes: null, Role: null })
        {
            return Problems.Invalid("body", "A key keeps its name and its scopes. Create another one.");
        }

        KeyRequest request = Merge(key, JsonNode.Parse(body)!.AsObject());
        ApiKey changer = KeyOf(context);
        return RefuseLimits(request) ?? await ReplaceAsync(
            key, changer, KeyGrant.OfChange(changer, WithLimits(key, request, changer), UsualRate), ChangedDocument);
    });

    private Task<object> RotateKeyAsync(HttpContext context) => WithKeyAsync(context, async key =>
    {
        string secret = KeyCache.NewSecret();
        ApiKey changer = KeyOf(context);
        ApiKey wanted = key with { Hash = KeyCache.HashOf(secret) };
        KeyGrant grant = changer.Hash == key.Hash ? new KeyGrant.Granted(wanted)
            : changer.ExpiresAt is not null && key.ExpiresAt is null
                ? new KeyGrant.Refused("expiresAt", "a later expiry than its own")
            : KeyGrant.OfChange(changer, wanted, UsualRate);
        return await RefuseBodyAsync(context)
            ?? await ReplaceAsync(key, changer, grant, _ => new { key.Id, Secret = secret });
    });

    private async Task<object> ReplaceAsync(ApiKey key, ApiKey changer, KeyGrant grant, Func<ApiKey, object> answer) =>
        grant is not KeyGrant.Granted { Key: var changed }
            ? Forbid(changer, "change", (KeyGrant.Refused)grant)
            : await ChangeConfigAsync(new ReplaceKey(key, changed, changer)) switch
            {
                null => answer(changed),
                TenantRefusal.Revoked => Problems.Unauthorized($"The key {changer.Id} was deleted."),
                _ => Problems.NotReady($"Another request has changed the key {key.Id}. Read it, and try again."),
            };

    private Task<object> RemoveKeyAsync(HttpContext context) => WithKeyAsync(context, async key =>
    {
        string? cascade = context.Request.Query["cascade"];
        if (cascade is not (null or "true" or "false"))
        {
            return Problems.Invalid("cascade", "cascade is true or false.");
        }

        object made = MadeBy(key);
        await ChangeConfigAsync(new RemoveKey(key.Hash, Cascades: cascade == "true"));
        await store.ExecuteAsync(new RetainUsage([.. keys.Present.Accounts]), CancellationToken.None);
        await usage.SyncAsync(CancellationToken.None);
        return new { key.Id, Removed = true, Made = made };
    });

    private async Task<object> WithKeyAsync(HttpContext context, Func<ApiKey, Task<object>> change)
    {
        string id = context.Request.RouteValues["id"] as string ?? "";
        await RefreshConfigAsync(context);
        if (keys.All.FirstOrDefault(known => known.Id == id) is not { } key)
        {
            return Problems.NotFound($"There is no key {id}.");
        }

        if (id == ApiKey.ConfiguredId)
        {
            return Problems.Forbidden($"The key {id} is the host's. It changes with Gateway:Keys:OperatorKey alone.");
        }

        if (!KeyOf(context).Allows(key.Scopes))
        {
            return Problems.Forbidden($"The key {id} has the scope host; only such a key can delete or change it.");
        }

        return await change(key);
    }
}
