using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>The API keys and webhooks of a rollup. Every gateway holds a copy.</summary>
/// <param name="Keys">The keys, without the configured one.</param>
/// <param name="Hooks">The webhooks that requests have created.</param>
/// <param name="Imported">Marks of the keys and webhooks that came from files, deleted ones included.</param>
/// <param name="BuilderMode">The external builder's mode as an operator has set it; null if none has.</param>
/// <param name="RollupQuota">For all JSON-RPC requests together; null for none.</param>
/// <param name="KeylessQuota">For all JSON-RPC requests without a key together; null for none.</param>
/// <param name="KeylessPerAddress">Most units a day for each IP address without a key; null for no such limit.</param>
[GenerateSerializer, Immutable, Alias("TenantConfig")]
internal sealed record TenantConfig(
    ImmutableArray<ApiKey> Keys,
    ImmutableArray<StoredWebhook> Hooks,
    ImmutableArray<string> Imported,
    string? BuilderMode = null,
    KeyQuota? RollupQuota = null,
    KeyQuota? KeylessQuota = null,
    long? KeylessPerAddress = null)
    : ITenantState<TenantConfig>
{
    /// <summary>Most API keys. A key takes about 150 bytes here, and 130 in the usage.</summary>
    public const int MaxKeys = 2000;

    /// <summary>Has the usage that counts against <see cref="RollupQuota"/>. No key can have this name.</summary>
    public const string RollupAccount = "(rollup)";

    /// <summary>The same for <see cref="KeylessQuota"/>.</summary>
    public const string KeylessAccount = "(keyless)";

    /// <inheritdoc/>
    public static string Part => "config";

    /// <inheritdoc/>
    public static TenantConfig Empty { get; } = new([], [], []);

    /// <summary>Whether a key has a name.</summary>
    public bool HasKey(string id) => id == ApiKey.ConfiguredId || Keys.Any(key => key.Id == id);

    /// <summary>Whether a key that a gateway's copy still had is deleted.</summary>
    public bool IsRevoked(ApiKey key) => key.Id != ApiKey.ConfiguredId && !Keys.Any(known => known.Hash == key.Hash);

    /// <summary>The keys that a key has made, those that they have made, and the webhooks of them all.</summary>
    public (ImmutableArray<ApiKey> Keys, ImmutableArray<StoredWebhook> Hooks) MadeBy(ApiKey maker)
    {
        // A deleted key's name is free, so its new holder must not reach keys with more rights than its own.
        ILookup<string?, ApiKey> byCreator = Keys.Where(key => maker.Allows(key.Scopes)).ToLookup(key => key.Creator());
        HashSet<string> names = [maker.Id];
        List<ApiKey> made = [maker];
        for (int next = 0; next < made.Count; next++)
        {
            made.AddRange(byCreator[made[next].Id].Where(key => names.Add(key.Id)));
        }

        return ([.. made.Skip(1)], Hooks.RemoveAll(hook => hook.Owner is null || !names.Contains(hook.Owner)));
    }

    /// <summary>The names that have usage. That of a deleted key stays as long as another key counts for it.</summary>
    public ImmutableHashSet<string> Accounts() =>
    [
        ApiKey.ConfiguredId,
        RollupAccount,
        KeylessAccount,
        .. Keys.Select(static key => key.Id),
        .. Keys.SelectMany(static key => key.Makers ?? []).Select(static maker => maker.Id),
    ];
}

/// <summary>Adds a key that <see cref="KeyGrant"/> has granted to its maker.</summary>
[GenerateSerializer, Immutable, Alias("AddKey")]
internal sealed record AddKey(ApiKey Key, ApiKey Maker) : ITenantCommand<TenantConfig>
{
    /// <inheritdoc/>
    public TenantChange<TenantConfig> Apply(TenantConfig state, DateTimeOffset now) =>
        state.IsRevoked(Maker) ? new(state, TenantRefusal.Revoked)
        : state.HasKey(Key.Id) ? new(state, TenantRefusal.NameTaken)
        : state.Keys.Length >= TenantConfig.MaxKeys ? new(state, TenantRefusal.TooMany)
        : new(state with { Keys = state.Keys.Add(Key) }, IsDated: true);
}

/// <summary>Changes a key's limits or secret. The keys that count for it get its new limits.</summary>
[GenerateSerializer, Immutable, Alias("ReplaceKey")]
internal sealed record ReplaceKey(ApiKey Before, ApiKey After, ApiKey Changer) : ITenantCommand<TenantConfig>
{
    /// <inheritdoc/>
    public TenantChange<TenantConfig> Apply(TenantConfig state, DateTimeOffset now) =>
        state.IsRevoked(Changer) ? new(state, TenantRefusal.Revoked)
        : !state.Keys.Any(Before.IsSameAs) ? new(state, TenantRefusal.Outdated)
        : new(state with { Keys = [.. state.Keys.Select(Update)] }, IsDated: true);

    private ApiKey Update(ApiKey key) => key.Hash == Before.Hash ? After
        : key.IsBelow(Before) ? key with { Makers = [.. After.Line(), .. key.Makers!.Skip(After.Line().Length)] }
        : key;
}

/// <summary>Sets the quota of the whole rollup, or of its requests without a key.</summary>
[GenerateSerializer, Immutable, Alias("SetQuota")]
internal sealed record SetQuota(bool IsKeyless, KeyQuota? Quota, long? PerAddress) : ITenantCommand<TenantConfig>
{
    /// <inheritdoc/>
    public TenantChange<TenantConfig> Apply(TenantConfig state, DateTimeOffset now) => new(
        IsKeyless
            ? state with { KeylessQuota = Quota, KeylessPerAddress = PerAddress }
            : state with { RollupQuota = Quota },
        IsDated: true);
}

/// <summary>Deletes the key with a hash, and if wanted all that it has made up to that moment.</summary>
[GenerateSerializer, Immutable, Alias("RemoveKey")]
internal sealed record RemoveKey(string Hash, bool Cascades = false) : ITenantCommand<TenantConfig>
{
    /// <inheritdoc/>
    public TenantChange<TenantConfig> Apply(TenantConfig state, DateTimeOffset now)
    {
        if (state.Keys.FirstOrDefault(key => key.Hash == Hash) is not { } gone)
        {
            return new(state, IsDated: true);
        }

        if (Cascades)
        {
            (ImmutableArray<ApiKey> keys, ImmutableArray<StoredWebhook> hooks) = state.MadeBy(gone);
            state = state with { Keys = state.Keys.RemoveRange(keys), Hooks = state.Hooks.RemoveRange(hooks) };
        }
        else if (state.Keys.FirstOrDefault(key => key.Id == gone.Creator()) is { Id: var heir })
        {
            // Otherwise a leaked key could hide what it has made behind a key that it deletes.
            state = state with
            {
                Keys = [.. state.Keys.Select(key => key.Creator() == gone.Id ? key with { MadeBy = heir } : key)],
                Hooks = [.. state.Hooks.Select(hook => hook.Owner == gone.Id ? hook with { Owner = heir } : hook)],
            };
        }

        return new(state with { Keys = state.Keys.RemoveAll(key => key.Hash == Hash) }, IsDated: true);
    }
}

/// <summary>Adds a webhook, if the rollup and the owner have fewer than they may have.</summary>
[GenerateSerializer, Immutable, Alias("AddWebhook")]
internal sealed record AddWebhook(StoredWebhook Hook, ApiKey Owner, int Most, int MostOfOwner)
    : ITenantCommand<TenantConfig>
{
    /// <inheritdoc/>
    public TenantChange<TenantConfig> Apply(TenantConfig state, DateTimeOffset now) =>
        state.IsRevoked(Owner) ? new(state, TenantRefusal.Revoked)
        : state.Hooks.Any(hook => hook.Id == Hook.Id) ? new(state, TenantRefusal.NameTaken)
        : state.Hooks.Length >= Most ? new(state, TenantRefusal.TooMany)
        : state.Hooks.Count(hook => hook.Owner == Owner.Id) >= MostOfOwner ? new(state, TenantRefusal.TooManyOfOwner)
        : new(state with { Hooks = state.Hooks.Add(Hook) }, IsDated: true);
}

/// <summary>Deletes the webhook with a <see cref="StoredWebhook.Instance"/>.</summary>
[GenerateSerializer, Immutable, Alias("RemoveWebhook")]
internal sealed record RemoveWebhook(string Instance) : ITenantCommand<TenantConfig>
{
    /// <inheritdoc/>
    public TenantChange<TenantConfig> Apply(TenantConfig state, DateTimeOffset now) =>
        new(state with { Hooks = state.Hooks.RemoveAll(hook => hook.Instance() == Instance) }, IsDated: true);
}

/// <summary>Sets how the proposers use their external builder.</summary>
[GenerateSerializer, Immutable, Alias("SetBuilderMode")]
internal sealed record SetBuilderMode(string Mode) : ITenantCommand<TenantConfig>
{
    /// <inheritdoc/>
    public TenantChange<TenantConfig> Apply(TenantConfig state, DateTimeOffset now) =>
        new(state with { BuilderMode = Mode }, IsDated: true);
}

/// <summary>Adds what the files of an earlier release hold. Each entry is added once: a deleted one stays so.</summary>
[GenerateSerializer, Immutable, Alias("ImportConfig")]
internal sealed record ImportConfig(ImmutableArray<ApiKey> Keys, ImmutableArray<StoredWebhook> Hooks)
    : ITenantCommand<TenantConfig>
{
    // With a suffix a name still has at most 64 characters.
    private const int MaxStem = 58;

    /// <inheritdoc/>
    public TenantChange<TenantConfig> Apply(TenantConfig state, DateTimeOffset now)
    {
        HashSet<string> seen = [.. state.Imported];

        // Earlier releases saved the configured key, which then outlived its replacement.
        foreach (ApiKey key in Keys.Where(key => key.Id != ApiKey.ConfiguredId && seen.Add(key.Hash)))
        {
            ApiKey named = key with { Id = FreeName(key.Id, state.HasKey) };
            state = state with { Keys = state.Keys.Add(named), Imported = state.Imported.Add(key.Hash) };
        }

        foreach (StoredWebhook hook in Hooks.Where(hook => seen.Add(hook.Instance())))
        {
            StoredWebhook named = hook with { Id = FreeName(hook.Id, id => state.Hooks.Any(known => known.Id == id)) };
            state = state with { Hooks = state.Hooks.Add(named), Imported = state.Imported.Add(hook.Instance()) };
        }

        return new(state);
    }

    /// <summary>Each gateway of a cluster had its own files, so two different entries can have one name.</summary>
    private static string FreeName(string name, Func<string, bool> isTaken) => !isTaken(name) ? name
        : Enumerable.Range(2, short.MaxValue)
            .Select(number => FormattableString.Invariant($"{name[..Math.Min(name.Length, MaxStem)]}-{number}"))
            .First(other => !isTaken(other));
}
