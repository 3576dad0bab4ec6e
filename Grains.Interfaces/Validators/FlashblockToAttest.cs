using Cloud.Protocol.Messages;

namespace Cloud.Grains.Interfaces.Validators;

/// <summary>A chunk under construction as the silo's replica has executed it, up to a flashblock.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Producer">Who produces the chunk.</param>
/// <param name="Chunk">Index of the chunk in the slot.</param>
/// <param name="Index">Index of the flashblock in the chunk.</param>
/// <param name="ParentHash">Hash of the block that the chunk stands on.</param>
/// <param name="BlockHash">Hash of the block as if it ended with the flashblock.</param>
/// <param name="Transactions">How many transactions it has.</param>
/// <param name="TransactionsHash">What names them, <see cref="FlashblockPrefix.HashOf"/>.</param>
[GenerateSerializer]
[Immutable]
[Alias("FlashblockToAttest")]
public sealed record FlashblockToAttest(
    [property: Id(0)] ulong Slot,
    [property: Id(1)] Address Producer,
    [property: Id(2)] uint Chunk,
    [property: Id(3)] uint Index,
    [property: Id(4)] Hash256 ParentHash,
    [property: Id(5)] Hash256 BlockHash,
    [property: Id(6)] int Transactions,
    [property: Id(7)] Hash256 TransactionsHash)
{
    /// <summary>What the rules decide about.</summary>
    /// <returns>The same in the protocol's terms.</returns>
    public FlashblockPrefix ToPrefix() => new(Slot, Producer, Chunk, Index, ParentHash, BlockHash, Transactions, TransactionsHash);
}
