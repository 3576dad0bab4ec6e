using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Cloud.Execution.State;
using Cloud.Replica.Blocks;
using Cloud.Storage;
using Cloud.Storage.Lmdb;

namespace Cloud.Migrations.Steps;

/// <summary>Formats 1 to 5 keep a state in LMDB, with all branches of its trie.</summary>
/// <remarks>The old file goes only if the new ones give its root. Claims and provers have states too.</remarks>
internal sealed class StateStep() : LeaveLmdbStep(ReplicaFolder.StateOf(ReplicaFolder.Name), "claim", "state")
{
    // A block's record has its root, its hash and the number of changed accounts, and then the changed keys.
    private const int KeysAt = (2 * Hash256.Length) + sizeof(int);

    public override string Name => "converting the state";

    protected override void Convert(LmdbTransaction old, string path, Action<double> progress)
    {
        try
        {
            if (old.FindDatabase("head") is { } names && Find(old, names, "head"u8) is { } stored)
            {
                Convert(old, names, StateHead.Read(stored), path, progress);
            }
        }
        catch (Exception damage) when (damage is InvalidDataException or StateCorruptException)
        {
            string rule = (damage as StateCorruptException)?.Rule ?? $"The state is damaged: {damage.Message}.";
            throw StorageDamage.Report(FileOf(path).FullName, rule, StorageRemedy.Rebuild);
        }
    }

    private static byte[]? Find(LmdbTransaction old, LmdbDatabase table, ReadOnlySpan<byte> key) =>
        old.TryGet(table, key, out ReadOnlySpan<byte> value) ? value.ToArray() : null;

    private static LmdbDatabase TableOf(LmdbTransaction old, string name) =>
        old.FindDatabase(name) ?? throw new InvalidDataException($"it lacks the table {name}");

    private static void Convert(
        LmdbTransaction old, LmdbDatabase names, StateHead head, string path, Action<double> progress)
    {
        using StateImport import = new(path);
        CopyLeaves(old, import, share => progress(share / 2));
        CopyHistory(old, import, head, share => progress((1 + share) / 2));
        if (Find(old, names, "origin"u8) is { } origin)
        {
            import.SetOrigin(origin);
        }

        if (Find(old, names, "settled"u8) is { } settled)
        {
            import.Batch.Put(StateLayout.Settled, settled);
        }

        import.Finish(head);
    }

    private static void CopyLeaves(LmdbTransaction old, StateImport import, Action<double> progress)
    {
        using LmdbCursor code = old.OpenCursor(TableOf(old, "code"));
        while (code.MoveNext())
        {
            import.Add(StateRecordKind.Code, new Hash256(code.Key), code.Value.ToArray());
        }

        using LmdbCursor accounts = old.OpenCursor(TableOf(old, "accounts"));
        using LmdbCursor slots = old.OpenCursor(TableOf(old, "slots"));
        for (bool hasSlot = slots.MoveToFirst(); accounts.MoveNext();)
        {
            import.Add(StateRecordKind.Account, new Hash256(accounts.Key), accounts.Value.ToArray());
            for (; hasSlot && slots.Key.StartsWith(accounts.Key); hasSlot = slots.MoveNext())
            {
                import.Add(StateRecordKind.Slot, new Hash256(slots.Key[Hash256.Length..]), slots.Value.ToArray());
            }

            // Keys are hashes, so they spread evenly.
            progress(accounts.Key[0] / 256.0);
        }
    }

    private static void CopyHistory(LmdbTransaction old, StateImport import, StateHead head, Action<double> progress)
    {
        (LmdbDatabase blocks, LmdbDatabase accounts, LmdbDatabase slots) =
            (TableOf(old, "blocks"), TableOf(old, "accountHistory"), TableOf(old, "slotHistory"));
        byte[] number = new byte[sizeof(ulong)];
        for (ulong block = head.OldestBlock; block <= head.BlockNumber; block++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(number, block);
            ReadOnlySpan<byte> record = Read(blocks, number);
            int slotsAt = KeysAt + (Hash256.Length * BitConverter.ToInt32(record[(2 * Hash256.Length)..]));
            Dictionary<LeafKey, byte[]> before = [];
            foreach (Hash256 key in MemoryMarshal.Cast<byte, Hash256>(record[KeysAt..slotsAt]))
            {
                before[new LeafKey(default, key)] = Read(accounts, [.. Hash256.AsSpan(in key), .. number]);
            }

            foreach (LeafKey key in MemoryMarshal.Cast<byte, LeafKey>(record[slotsAt..]))
            {
                before[key] = Read(slots, [.. LeafKey.AsSpan(in key), .. number]);
            }

            import.Batch.PutBlock(head.OldestBlock, block, new Hash256(record[..Hash256.Length]), before);
            import.Count(3L * record.Length);
            progress((block - head.OldestBlock) / (head.BlockNumber - head.OldestBlock + 1.0));
        }

        byte[] Read(LmdbDatabase table, ReadOnlySpan<byte> key) =>
            Find(old, table, key) ?? throw new InvalidDataException("its history is not whole");
    }
}
