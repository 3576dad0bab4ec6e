using Cloud.L1.Abi;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>What provers approve to object to a checkpoint (contracts/src/EvidenceModule.sol, dropStatement).</summary>
/// <remarks>It is never taken from L1's answer: a false endpoint could get a proof approved that way.</remarks>
/// <param name="Number">The first checkpoint that a drop removes. A batch goes as a whole.</param>
/// <param name="Hash">The statement.</param>
internal sealed record DropStatement(ulong Number, Hash256 Hash)
{
    private static readonly Hash256 Tag = Keccak256.Hash("drop"u8);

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

        AbiTuple fields = new AbiTuple().Add(Tag).Add(l1ChainId).Add(rollup).Add(first).Add(entry.Hash());
        return new DropStatement(first, Keccak256.Hash(fields.Encode()));
    }
}
