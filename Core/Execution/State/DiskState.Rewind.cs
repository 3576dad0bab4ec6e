using System.Buffers.Binary;
using Cloud.Execution.State.Tries;
using Cloud.Protocol.Primitives;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.State;

/// <summary>Going back to a block of the history.</summary>
internal sealed partial class DiskState
{
    private static readonly byte[] SettledKey = "settled"u8.ToArray();

    internal StateHead? ReadSettled()
    {
        using LmdbReadTransaction transaction = environment.BeginRead();
        return transaction.TryGet(_head, SettledKey, out ReadOnlySpan<byte> stored) ? StateHead.Read(stored) : null;
    }

    internal void WriteSettled(StateHead block) =>
        environment.Write(transaction => block.Write(transaction.Reserve(_head, SettledKey, StateHead.Length)));

    /// <summary>Undoes the blocks above a new head in one transaction.</summary>
    /// <param name="head">What the disk is at afterwards.</param>
    /// <param name="root">That block's trie.</param>
    /// <param name="stale">The stored branches that it does not have.</param>
    internal void Rewind(StateHead head, TrieSlot root, StaleNodes stale) => environment.Write(transaction =>
    {
        for (ulong number = ReadHead(transaction)!.Value.BlockNumber; number > head.BlockNumber; number--)
        {
            Undo(transaction, number);
        }

        DeleteStale(transaction, stale);
        WriteNodes(transaction, null, default, root.Node, []);
        head.Write(transaction.Reserve(_head, HeadKey, StateHead.Length));
    });

    /// <summary>Code stays: it is stored by its hash, and other accounts may have it too.</summary>
    private void Undo(LmdbWriteTransaction transaction, ulong number)
    {
        byte[] block = new byte[BlockKeyLength];
        StateKeys.WriteBlock(block, number);
        byte[] record = Take(_blocks, block);
        int accounts = BinaryPrimitives.ReadInt32LittleEndian(record.AsSpan(2 * Hash256.Length));
        int slotsAt = BlockRecordLength + (accounts * Hash256.Length);
        for (int at = BlockRecordLength; at < record.Length;)
        {
            (LmdbDatabase flat, LmdbDatabase history, int length) = at < slotsAt
                ? (_accounts, _accountHistory, Hash256.Length)
                : (_slots, _slotHistory, StateKeys.SlotLength);
            ReadOnlySpan<byte> key = record.AsSpan(at, length);
            if (Take(history, [.. key, .. block]) is { Length: > 0 } before)
            {
                transaction.Put(flat, key, before);
            }
            else
            {
                transaction.Delete(flat, key);
            }

            at += length;
        }

        byte[] Take(LmdbDatabase database, byte[] key)
        {
            byte[] value = transaction.TryGet(database, key, out ReadOnlySpan<byte> stored)
                ? stored.ToArray()
                : throw new StateCorruptException($"The history of block {number} is not whole.");
            transaction.Delete(database, key);
            return value;
        }
    }
}
