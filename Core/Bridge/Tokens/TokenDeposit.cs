using Cloud.Ethereum.Primitives;

namespace Cloud.Bridge.Tokens;

/// <summary>Tokens on their way to the L2, as a message of the inbox tells of them.</summary>
/// <param name="Token">Zero for ether. The token on L1.</param>
/// <param name="TokenOnL2">Its side on the L2.</param>
/// <param name="From">Who sent them.</param>
/// <param name="To">Who gets them.</param>
/// <param name="Amount">How much, in the token's smallest unit.</param>
/// <param name="ExtraData">What stands in the events.</param>
public sealed record TokenDeposit(Address Token, Address TokenOnL2, Address From, Address To, UInt256 Amount, Bytes ExtraData);
