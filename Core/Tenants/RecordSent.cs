using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>Remembers sent transactions until their nonces are booked. One that is named again counts once.</summary>
[GenerateSerializer, Immutable, Alias("RecordSent")]
internal sealed record RecordSent(ImmutableArray<UnbookedTransaction> Sent) : ITenantCommand<RollupBooks>
{
    /// <summary>The newest attempts that are kept for one nonce. Mempools have dropped the older ones.</summary>
    public const int MaxAttempts = 32;

    /// <inheritdoc/>
    public TenantChange<RollupBooks> Apply(RollupBooks state, DateTimeOffset now) =>
        new(Sent.Where(one => !state.HasBooked(one)).Except(state.Unbooked).ToArray() is [_, ..] added
            ? state with
            {
                Unbooked = [.. state.Unbooked.Concat(added)
                    .GroupBy(static one => (one.From, one.Nonce))
                    .SelectMany(static same => same.TakeLast(MaxAttempts))],
            }
            : state);
}
