namespace Cloud.Tenants;

/// <summary>An API key as the gateway keeps it: never the key itself.</summary>
/// <param name="Id">Its name, which logs and usage show.</param>
/// <param name="Hash">SHA-256 of the secret. That has 256 random bits, so it needs no salt and no slow hash.</param>
/// <param name="Scopes">What it allows.</param>
/// <param name="Rate">Its own rate; null for that of addresses.</param>
/// <param name="ExpiresAt">Until when it is valid; null for ever.</param>
/// <param name="Quota">What may be used up with it; null for no bound.</param>
/// <param name="MaxEther">Most that its validators may cost altogether, in ETH; see <see cref="EtherLimit"/>.</param>
/// <param name="Makers">The bounded keys above it, whose bounds hold for it too; null for none.</param>
/// <param name="MadeBy">Name of the key that created it; null where that was not recorded.</param>
[GenerateSerializer, Immutable, Alias("ApiKey")]
internal sealed record ApiKey(
    string Id, string Hash, ApiScope Scopes, RateLimit? Rate, DateTimeOffset? ExpiresAt, KeyQuota? Quota = null,
    decimal? MaxEther = null, KeyMaker[]? Makers = null, string? MadeBy = null)
{
    /// <summary>Name of the host's key. It comes from the configuration alone, and is never stored.</summary>
    public const string ConfiguredId = "configured-operator";

    /// <summary>Whether it has all of some scopes. The scope operator includes every other but host.</summary>
    public bool Allows(ApiScope scopes) =>
        (scopes & ~(Scopes.HasFlag(ApiScope.Operator) ? Scopes | ~ApiScope.Host : Scopes)) == 0;

    /// <summary>The host's ETH that it may spend: none unless it was given some, or it is the host's.</summary>
    /// <returns>Null for no bound.</returns>
    public decimal? EtherLimit() => MaxEther ?? (Allows(ApiScope.Host) ? null : 0);

    /// <summary>Name of the key that created it, as far as that is known.</summary>
    public string? Creator() => MadeBy ?? Makers?.LastOrDefault()?.Id;

    /// <summary>Whether a bounded key of a name is above it.</summary>
    public bool IsMadeBy(string id) => Makers?.Any(maker => maker.Id == id) == true;

    /// <summary>Whether what it uses counts against a limit of its own or of a key above it.</summary>
    public bool IsBounded() => this is not { Rate: null, Quota: null, MaxEther: null, Makers: null or [] };

    /// <summary>The keys above it, and then itself.</summary>
    public KeyMaker[] Line() => [.. Makers ?? [], new KeyMaker(Id, Rate, Quota, MaxEther)];

    /// <summary>Whether it counts for a key. The name alone does not tell, since a deleted key's is free.</summary>
    public bool IsBelow(ApiKey other) => Makers.AsSpan().StartsWith(other.Line());

    /// <summary>Equality, also of two copies whose arrays differ.</summary>
    public bool IsSameAs(ApiKey other) =>
        this with { Makers = null } == other with { Makers = null } && Makers.AsSpan().SequenceEqual(other.Makers);
}
