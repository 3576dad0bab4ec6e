using Cloud.Ethereum.Crypto;
using Cloud.L1.Abi;
using Cloud.L1.Contracts;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>What provers approve to object to a checkpoint (contracts/src/EvidenceModule.sol, dropStatement).</summary>
/// <remarks>It is never taken from L1's answer: a false endpoint could get a proof approved that way.</remarks>
/// <param name="Number">The first checkpoint that a drop removes. A batch goes as a whole.</param>
/// <param name="Hash">The statement.</param>
internal sealed record DropStatement(ulong Number, Hash256 Hash)
{
    /// <summary>What provers approve to say something of one kind about a checkpoint.</summary>
    internal static Hash256 HashOf(
        ReadOnlySpan<byte> kind, ulong l1ChainId, Address rollup, ulong number, CheckpointRecord entry) =>
        Keccak256.Hash(
            new AbiTuple().Add(Keccak256.Hash(kind)).Add(l1ChainId).Add(rollup).Add(number).Add(entry.Hash()).Encode());

    /// <summary>The statements of all unproven postings, oldest first.</summary>
    internal static IEnumerable<DropStatement> AllOf(ulong l1ChainId, Address rollup, RollupState state) =>
        state.Checkpoints.Where(static posted => !posted.Record.IsInsideBatch)
            .Select(posted => Of(l1ChainId, rollup, state, posted.Number)).OfType<DropStatement>();

    /// <summary>The statement that removes a checkpoint; null unless that is pending.</summary>
    internal static DropStatement? Of(ulong l1ChainId, Address rollup, RollupState state, ulong number)
    {
        (ulong first, ulong last) = (number, number);
        while (state.At(last) is { Record.IsInsideBatch: true })
        {
            last++;
        }

        if (number <= state.Proven.Number || state.At(last) is not { Record: var entry })
        {
            return null;
        }

        while (state.At(first - 1) is { Record.IsInsideBatch: true })
        {
            first--;
        }

        return new DropStatement(first, HashOf("drop"u8, l1ChainId, rollup, first, entry));
    }
}
