using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;

namespace Cloud.Protocol.Messages;

/// <summary>A chunk under construction up to a flashblock, as a validator attests it.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Producer">Who produces the chunk.</param>
/// <param name="Chunk">Index of the chunk in the slot.</param>
/// <param name="Index">Index of the flashblock in the chunk.</param>
/// <param name="ParentHash">Hash of the block that the chunk stands on.</param>
/// <param name="BlockHash">Hash of the block as if it ended with the flashblock.</param>
/// <param name="Transactions">How many transactions it has.</param>
/// <param name="TransactionsHash">What names them and their order, <see cref="HashOf"/>.</param>
public sealed record FlashblockPrefix(
    ulong Slot, Address Producer, uint Chunk, uint Index, Hash256 ParentHash, Hash256 BlockHash, int Transactions, Hash256 TransactionsHash)
{
    /// <summary>Names transactions and their order.</summary>
    /// <param name="transactions">Their hashes.</param>
    /// <returns>Keccak-256 of the hashes, one after the other.</returns>
    public static Hash256 HashOf(ReadOnlySpan<Hash256> transactions) => Keccak256.Hash(MemoryMarshal.AsBytes(transactions));
}
