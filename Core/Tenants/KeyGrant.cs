using static System.FormattableString;

namespace Cloud.Tenants;

/// <summary>What a key gets that another key makes: never more than its maker has.</summary>
internal abstract record KeyGrant
{
    private const int MaxMakers = 8;

    private KeyGrant()
    {
    }

    /// <summary>Decides. A bound that the new key leaves out is the maker's, but no customer inherits ETH.</summary>
    /// <param name="maker">The key that asks.</param>
    /// <param name="wanted">The key that it asks for.</param>
    /// <param name="usualRate">The rate of a key without one of its own.</param>
    public static KeyGrant Of(ApiKey maker, ApiKey wanted, RateLimit usualRate)
    {
        if (ExcessOf(maker, wanted, usualRate) is { } excess)
        {
            return excess;
        }

        long? perDay = wanted.Quota?.PerDay ?? maker.Quota?.PerDay;
        long? perMonth = wanted.Quota?.PerMonth ?? maker.Quota?.PerMonth;
        return new Granted(wanted with
        {
            Rate = wanted.Rate ?? maker.Rate,
            ExpiresAt = wanted.ExpiresAt ?? maker.ExpiresAt,
            Quota = KeyQuota.Of(perDay, perMonth),
            MaxEther = wanted.MaxEther ?? (wanted.Allows(ApiScope.Host) ? maker.MaxEther : null),
            Makers = maker.IsBounded() ? maker.Line() : null,
        });
    }

    /// <summary>Decides on a change. The key still counts for the same keys, and gets no more than a new one.</summary>
    /// <param name="changer">The key that asks.</param>
    /// <param name="wanted">The key with its new values.</param>
    /// <param name="usualRate">The rate of a key without one of its own.</param>
    public static KeyGrant OfChange(ApiKey changer, ApiKey wanted, RateLimit usualRate) =>
        changer.IsBounded() && !wanted.IsBelow(changer)
            ? new Refused("id", "usage that does not count against its own limits")
            : Of(changer, wanted, usualRate) switch
            {
                Granted granted => new Granted(granted.Key with { Makers = wanted.Makers }),
                var refused => refused,
            };

    /// <summary>The rate that bounds what a key gives to others; null for no bound.</summary>
    public static RateLimit? MostRateOf(ApiKey maker, RateLimit usualRate) =>
        (maker.Rate ?? (maker.Allows(ApiScope.Host) ? default : usualRate)) is { PerSecond: > 0 } most ? most : null;

    private static Refused? ExcessOf(ApiKey maker, ApiKey wanted, RateLimit usualRate)
    {
        if (!maker.Allows(wanted.Scopes))
        {
            return new Refused("scopes", "a scope that it does not have");
        }

        // A rate of 0 stands for no limit.
        if (MostRateOf(maker, usualRate) is { } most && wanted.Rate is { } rate
            && (rate.PerSecond <= 0 || rate.PerSecond > most.PerSecond || rate.Burst > most.Burst))
        {
            return new Refused(
                rate.Burst > most.Burst && rate.PerSecond <= most.PerSecond ? "burst" : "perSecond",
                Invariant($"more than {most.PerSecond} units a second or {most.Burst} at once"));
        }

        return wanted switch
        {
            _ when wanted.MaxEther > maker.EtherLimit() =>
                new("maxEther", Invariant($"more than {maker.EtherLimit()} ETH")),
            _ when wanted.Quota?.PerDay > maker.Quota?.PerDay =>
                new("perDay", Invariant($"more than {maker.Quota?.PerDay} units a day")),
            _ when wanted.Quota?.PerMonth > maker.Quota?.PerMonth =>
                new("perMonth", Invariant($"more than {maker.Quota?.PerMonth} units a month")),
            _ when wanted.ExpiresAt > maker.ExpiresAt => new("expiresAt", "a later expiry than its own"),
            _ when maker.Makers?.Length >= MaxMakers => new("id", $"more than {MaxMakers} bounded keys above it"),
            _ when maker.IsMadeBy(wanted.Id) => new("id", "the name of a key that it was made by"),
            _ => null,
        };
    }

    /// <summary>The key may be made.</summary>
    /// <param name="Key">The key, with its bounds.</param>
    internal sealed record Granted(ApiKey Key) : KeyGrant;

    /// <summary>The key would have more than its maker.</summary>
    /// <param name="Parameter">The field of the request.</param>
    /// <param name="Excess">Completes "cannot make a key with".</param>
    internal sealed record Refused(string Parameter, string Excess) : KeyGrant;
}
