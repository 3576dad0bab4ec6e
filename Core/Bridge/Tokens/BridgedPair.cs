namespace Cloud.Bridge.Tokens;

/// <summary>A token of L1 and its side on the L2.</summary>
/// <param name="OnL1">The token on L1.</param>
/// <param name="OnL2">Where its side on the L2 is, or will be.</param>
/// <param name="Name">Its name.</param>
/// <param name="Symbol">Its symbol.</param>
/// <param name="Decimals">Its decimals.</param>
public sealed record BridgedPair(Address OnL1, Address OnL2, string Name, string Symbol, byte Decimals);
