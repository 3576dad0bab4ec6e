using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;

namespace Cloud.Execution.Blocks;

/// <summary>Stored blocks by number. What is not there is null, or the default.</summary>
internal interface IBlockReader
{
    BlockHeader? TryGetHeader(ulong number);

    Block? TryGetBlock(ulong number);

    ImmutableArray<Receipt> TryGetReceipts(ulong number);
}
