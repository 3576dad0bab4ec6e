using Cloud.Ethereum.Crypto;
using Cloud.L1.Abi;

namespace Cloud.Bridge.Withdrawals;

/// <summary>The withdrawals up to an L2 block, as the portal has committed to them.</summary>
/// <param name="Index">Its place in the portal.</param>
/// <param name="BlockNumber">The L2 block.</param>
/// <param name="StateRoot">That block's state root.</param>
/// <param name="StorageRoot">Root of the message passer's storage in it.</param>
/// <param name="BlockHash">That block's hash.</param>
public sealed record WithdrawalOutput(ulong Index, ulong BlockNumber, Hash256 StateRoot, Hash256 StorageRoot, Hash256 BlockHash)
{
    /// <summary>What the portal keeps of it.</summary>
    public Hash256 Root => Keccak256.Hash(new AbiTuple().Add(default(Hash256)).Add(StateRoot).Add(StorageRoot).Add(BlockHash).Encode());
}
