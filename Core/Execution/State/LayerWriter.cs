using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;

namespace Cloud.Execution.State;

/// <summary>Turns the layers above the disk into the leaves and the history of one commit.</summary>
internal sealed class LayerWriter(DiskState disk, StateBatch batch)
{
    // A leaf that several blocks change is written once.
    private readonly Dictionary<LeafKey, byte[]> _after = [];
    private readonly Dictionary<LeafKey, byte[]> _before = [];
    private readonly ulong _head = disk.Extent?.Head.BlockNumber ?? 0;

    /// <param name="layers">In order, from the one above the disk.</param>
    /// <param name="extent">What the disk has afterwards.</param>
    public void Write(List<(StateLayer Layer, LayerContent Content)> layers, StateExtent extent)
    {
        foreach ((int index, (StateLayer layer, LayerContent content)) in layers.Index())
        {
            Add(content.Update);
            ulong block = layer.BlockNumber;
            if (index == layers.Count - 1 || layers[index + 1].Layer.BlockNumber != block)
            {
                // Nobody reads what the first commit has replaced.
                if (block >= extent.Head.OldestBlock)
                {
                    batch.PutBlock(extent.SegmentOf(block), block, layer.StateRoot, disk.Extent is null ? [] : _before);
                }

                _before.Clear();
            }
        }

        LeafKey[] keys = [.. _after.Keys];
        keys.AsSpan().Sort();
        foreach (LeafKey key in keys)
        {
            batch.PutLeaf(in key, _after[key]);
        }
    }

    private void Add(LayerUpdate update)
    {
        Hash256 empty = Keccak256.OfEmptyRlpString;
        foreach ((Address address, AccountChange change) in update.Changes.Accounts)
        {
            Hash256 owner = StateKeys.OfAddress(in address);
            Hash256 root = update.StorageRoots.GetValueOrDefault(address, empty);
            byte[] stored = change.After is { } after ? new AccountRecord(after, root).ToStored() : [];
            byte[] old = Set(new LeafKey(default, owner), stored);
            if ((change.StorageCleared || change.After is null)
                && old.Length > 0 && AccountRecord.FromStored(old).StorageRoot != empty)
            {
                Clear(owner);
            }

            foreach ((UInt256 slot, UInt256 value) in change.After is null ? [] : change.Storage ?? [])
            {
                _ = Set(new LeafKey(owner, StateKeys.OfSlot(in slot)), SlotValue.ToStored(in value));
            }
        }

        foreach ((Hash256 hash, ReadOnlyMemory<byte> code) in update.Changes.Code)
        {
            batch.PutCode(in hash, code.Span);
        }
    }

    private void Clear(Hash256 owner)
    {
        IEnumerable<LeafKey> stored = disk.Scan(_head, owner).Select(leaf => new LeafKey(owner, leaf.Key));
        foreach (LeafKey key in _after.Keys.Where(key => key.Owner == owner).ToArray().Concat(stored))
        {
            _ = Set(in key, []);
        }
    }

    /// <returns>The value before.</returns>
    private byte[] Set(in LeafKey key, byte[] value)
    {
        byte[] old = _after.GetValueOrDefault(key) ?? disk.Read(_head, in key);
        if (!old.AsSpan().SequenceEqual(value))
        {
            _ = _before.TryAdd(key, old);
            _after[key] = value;
        }

        return old;
    }
}
