namespace Cloud.Tenants;

/// <summary>
/// A bounded key that made another, directly or not. What the other uses counts against these bounds too, also after
/// the maker is deleted: otherwise a key could multiply its bounds by making keys.
/// </summary>
/// <param name="Id">The maker's name.</param>
/// <param name="Rate">Its own rate; null for none.</param>
/// <param name="Quota">Its quota; null for none.</param>
/// <param name="MaxEther">Most that its validators may cost, in ETH; null for no bound.</param>
[GenerateSerializer, Immutable, Alias("KeyMaker")]
internal sealed record KeyMaker(string Id, RateLimit? Rate, KeyQuota? Quota, decimal? MaxEther);
