using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>The account that pays users' gas, and what each API key may spend of it.</summary>
/// <remarks>
/// A transaction is claimed here, at the most that it can cost, before it leaves the gateway. Of all transactions
/// with one nonce the chain takes at most one, so a key is charged only the dearest of its claims on a nonce.
/// </remarks>
/// <param name="Account">Its address; null before the first budget is set.</param>
/// <param name="Secret">Its keystore, or its private key in hex where the rollup's keys have no password.</param>
/// <param name="Keys">The API keys that have a budget.</param>
/// <param name="Claims">The transactions whose nonce no locked block has used yet.</param>
[GenerateSerializer, Immutable, Alias("SponsorBook")]
internal sealed record SponsorBook(
    string? Account, string? Secret, ImmutableArray<Sponsorship> Keys, ImmutableArray<SponsorClaim> Claims)
    : ITenantState<SponsorBook>
{
    /// <summary>Each change writes all claims, at about 200 bytes each.</summary>
    public const int MaxClaims = 2000;

    /// <summary>Leaves the secret out.</summary>
    public override string ToString() => $"The sponsor {Account}";

    /// <inheritdoc/>
    public static string Part => "sponsor";

    /// <inheritdoc/>
    public static SponsorBook Empty { get; } = new(null, null, [], []);

    public Sponsorship? Find(string? key) => Keys.FirstOrDefault(one => one.Key == key);

    /// <summary>The most that some claims can cost a key, in wei.</summary>
    public static decimal MostOf(IEnumerable<SponsorClaim> claims, string key) => claims
        .Where(claim => claim.Key == key).GroupBy(static claim => claim.Nonce)
        .Sum(static rivals => rivals.Max(static claim => claim.MostWei));
}

/// <summary>What the API key of a name pays for. It has spent <c>SpentWei</c> in locked blocks.</summary>
[GenerateSerializer, Immutable, Alias("Sponsorship")]
internal sealed record Sponsorship(string Key, decimal BudgetWei, ImmutableArray<string> Contracts, decimal SpentWei);

/// <summary>A signed transaction of the sponsor's account, with the hash of the user operation in it.</summary>
[GenerateSerializer, Immutable, Alias("SponsorClaim")]
internal sealed record SponsorClaim(
    string Key, ulong Nonce, string Transaction, string Operation, decimal MostWei, DateTimeOffset At = default);

/// <summary>Sets a key's budget and contracts. The account counts only if the book has none.</summary>
[GenerateSerializer, Immutable, Alias("SetSponsorship")]
internal sealed record SetSponsorship(Sponsorship Wanted, string Account, string Secret) : ITenantCommand<SponsorBook>
{
    /// <summary>Leaves the secret out.</summary>
    public override string ToString() => $"Set {Wanted}";

    /// <inheritdoc/>
    public TenantChange<SponsorBook> Apply(SponsorBook state, DateTimeOffset now)
    {
        Sponsorship? before = state.Find(Wanted.Key);
        ImmutableArray<Sponsorship> keys = before is null
            ? state.Keys.Add(Wanted)
            : state.Keys.Replace(before, Wanted with { SpentWei = before.SpentWei });
        return keys.Length > TenantConfig.MaxKeys
            ? new(state, TenantRefusal.TooMany)
            : new(new(state.Account ?? Account, state.Secret ?? Secret, keys, state.Claims), IsDated: true);
    }
}

/// <summary>Adds a claim, if the key's budget covers it and no other gateway is using its nonce.</summary>
/// <param name="Claim">The claim.</param>
/// <param name="Earlier">How many claims of the same operation the gateway has found to be dead.</param>
[GenerateSerializer, Immutable, Alias("AddSponsorClaim")]
internal sealed record AddSponsorClaim(SponsorClaim Claim, int Earlier) : ITenantCommand<SponsorBook>
{
    /// <summary>A transaction reaches the other gateways' mempools sooner, unless its gateway has died.</summary>
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(3);

    /// <inheritdoc/>
    public TenantChange<SponsorBook> Apply(SponsorBook state, DateTimeOffset now)
    {
        ImmutableArray<SponsorClaim> claims = state.Claims.Add(Claim with { At = now });
        if (state.Claims.Count(other => other.Operation == Claim.Operation) != Earlier
            || state.Claims.Any(other => other.Nonce == Claim.Nonce && (now - other.At).Duration() < Lease))
        {
            return new(state, TenantRefusal.Outdated);
        }

        if (state.Find(Claim.Key) is not { } key || key.SpentWei + SponsorBook.MostOf(claims, key.Key) > key.BudgetWei)
        {
            return new(state, TenantRefusal.OverBudget);
        }

        return claims.Length > SponsorBook.MaxClaims
            ? new(state, TenantRefusal.TooMany)
            : new(state with { Claims = claims });
    }
}

/// <summary>Takes back the claim of a transaction that the mempool has refused, and nobody else has.</summary>
[GenerateSerializer, Immutable, Alias("DropSponsorClaim")]
internal sealed record DropSponsorClaim(SponsorClaim Claim) : ITenantCommand<SponsorBook>
{
    /// <inheritdoc/>
    public TenantChange<SponsorBook> Apply(SponsorBook state, DateTimeOffset now) =>
        new(state with { Claims = state.Claims.Remove(Claim) });
}

/// <summary>Turns the claims below a nonce into spending.</summary>
/// <param name="Below">The account's nonce in the newest locked block.</param>
/// <param name="Paid">What each mined transaction has cost. A nonce without one costs its dearest claim.</param>
[GenerateSerializer, Immutable, Alias("SettleSponsorClaims")]
internal sealed record SettleSponsorClaims(ulong Below, ImmutableDictionary<string, decimal> Paid)
    : ITenantCommand<SponsorBook>
{
    /// <inheritdoc/>
    public TenantChange<SponsorBook> Apply(SponsorBook state, DateTimeOffset now)
    {
        // The most that a mined transaction can cost is what it has paid.
        SponsorClaim[] due =
        [
            .. state.Claims.Where(claim => claim.Nonce < Below).GroupBy(static claim => claim.Nonce)
                .SelectMany(rivals => rivals.FirstOrDefault(claim => Paid.ContainsKey(claim.Transaction)) is { } mined
                    ? [mined with { MostWei = Paid[mined.Transaction] }]
                    : rivals.AsEnumerable()),
        ];
        return due is [] ? new(state) : new(state with
        {
            Keys = [.. state.Keys.Select(Charge)],
            Claims = state.Claims.RemoveAll(claim => claim.Nonce < Below),
        });

        Sponsorship Charge(Sponsorship key) => key with { SpentWei = key.SpentWei + SponsorBook.MostOf(due, key.Key) };
    }
}
