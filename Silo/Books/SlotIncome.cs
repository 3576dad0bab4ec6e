using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;
using Cloud.Protocol.Time;
using Cloud.Replica.Views;

namespace Cloud.Silo.Books;

/// <summary>Reads the base fees that the blocks of a proven slot have paid, and their tips to own addresses.</summary>
internal sealed class SlotIncome(ReplicaView view, ConsensusTimetable timetable, Func<Address, bool> isOwn)
{
    /// <summary>Whether the replica knows that the slot's checkpoint is proven.</summary>
    public bool HasProven(ulong slot) => view.Tips.Proven.Number > 0
        && view.FindHeader(view.Tips.Proven.Number)?.Timestamp >= timetable.ChunkTimestamp(slot, 0);

    /// <summary>Wei; null where the replica does not have all of the slot's blocks.</summary>
    /// <param name="slot">A slot for which <see cref="HasProven"/> holds.</param>
    /// <param name="hasDeposits">Whether it may have deposits, which use gas and pay nothing.</param>
    public (UInt256 BaseFees, UInt256 Tips)? Read(ulong slot, bool hasDeposits)
    {
        (ulong first, ulong end) = (FirstBlockOf(slot), FirstBlockOf(slot + 1));
        if (first > 1 && view.FindHeader(first - 1) is null)
        {
            return null;
        }

        UInt256 wei = default;
        UInt256 tips = default;
        for (ulong number = first; number < end; number++)
        {
            if (view.FindHeader(number) is not { } header || (hasDeposits ? DepositGasOf(number) : 0) is not { } free
                || (header.GasUsed > free && isOwn(header.FeeRecipient) ? TipsOf(number) : UInt256.Zero) is not { } own)
            {
                return null;
            }

            wei += header.BaseFeePerGas * (header.GasUsed - free);
            tips += own;
        }

        return (wei, tips);
    }

    private UInt256? TipsOf(ulong number)
    {
        if (view.FindBlock(number) is not { } block)
        {
            return null;
        }

        UInt256 baseFee = block.Header.BaseFeePerGas;
        UInt256 wei = default;
        for (int i = 0; i < block.Transactions.Length; i++)
        {
            if (block.Transactions[i] is { Type: not TransactionType.Deposit } paying
                && EffectiveTip.TryGet(paying, in baseFee, out UInt256 tip))
            {
                ulong before = i == 0 ? 0 : block.Receipts[i - 1].CumulativeGasUsed;
                wei += tip * (block.Receipts[i].CumulativeGasUsed - before);
            }
        }

        return wei;
    }

    /// <summary>Deposits come first in a block.</summary>
    private ulong? DepositGasOf(ulong number) => view.FindBlock(number) is { } block
        ? block.Receipts.LastOrDefault(static one => one.Type == TransactionType.Deposit)?.CumulativeGasUsed ?? 0
        : null;

    /// <summary>The first proven block of this slot or a later one. A pruned block counts as an earlier one.</summary>
    private ulong FirstBlockOf(ulong slot)
    {
        ulong begin = timetable.ChunkTimestamp(slot, 0);
        (ulong low, ulong high) = (1, view.Tips.Proven.Number + 1);
        while (low < high)
        {
            ulong middle = low + ((high - low) / 2);
            (low, high) = view.FindHeader(middle)?.Timestamp >= begin ? (low, middle) : (middle + 1, high);
        }

        return low;
    }
}
