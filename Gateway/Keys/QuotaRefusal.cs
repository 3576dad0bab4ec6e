namespace Cloud.Gateway.Keys;

/// <summary>A quota has no room for a request.</summary>
/// <param name="Period">What it counts over.</param>
/// <param name="Units">How many units it is.</param>
/// <param name="ResetsAt">When it counts anew; null where it has room, but this gateway must report first.</param>
/// <param name="Maker">The key above whose quota it is; null for the own quota.</param>
internal sealed record QuotaRefusal(QuotaPeriod Period, long Units, DateTimeOffset? ResetsAt, string? Maker = null);
