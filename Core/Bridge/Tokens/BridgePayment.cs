using Cloud.Ethereum.Primitives;

namespace Cloud.Bridge.Tokens;

/// <summary>What a withdrawal makes the bridge on L1 pay.</summary>
/// <param name="Token">The token on L1; zero for ether.</param>
/// <param name="From">Who sent it on the L2.</param>
/// <param name="To">Who gets it.</param>
/// <param name="Amount">Wei, or the token's smallest units.</param>
public sealed record BridgePayment(Address Token, Address From, Address To, UInt256 Amount);
