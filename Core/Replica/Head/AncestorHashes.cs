using Cloud.Ethereum.Blocks;
using Cloud.Execution.Evm;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;

namespace Cloud.Replica.Head;

/// <summary>The hashes for BLOCKHASH in one execution of one block, read from the headers below it.</summary>
/// <remarks>
/// Each header must have the hash that its child names. So the parent's hash alone decides every answer, and an
/// execution shares nothing with another one that could make both wrong.
/// </remarks>
/// <param name="parent">The block below the one that runs.</param>
/// <param name="unstored">Headers from the parent downwards, as far as the storage may lack them.</param>
/// <param name="storage">Has the older headers.</param>
internal sealed class AncestorHashes(BlockId parent, IReadOnlyList<BlockHeader> unstored, IChainStorage storage)
    : IBlockHashes
{
    private readonly Lock _gate = new();

    // From the parent downwards, as far as was asked.
    private readonly List<Hash256> _hashes = [parent.Hash];

    public Hash256 GetBlockHash(ulong number)
    {
        int depth = checked((int)(parent.Number - number));
        lock (_gate)
        {
            while (_hashes.Count <= depth)
            {
                int at = _hashes.Count - 1;
                BlockHeader? header =
                    at < unstored.Count ? unstored[at] : storage.TryGetHeader(parent.Number - (ulong)at);
                _hashes.Add(header is not null && header.ComputeHash() == _hashes[at]
                    ? header.ParentHash
                    : throw new AncestorUnavailableException(number));
            }

            return _hashes[depth];
        }
    }
}
