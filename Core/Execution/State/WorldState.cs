using Cloud.Ethereum.Primitives;
using Cloud.Execution.State.Tries;
using Cloud.Storage;

namespace Cloud.Execution.State;

/// <summary>
/// The world state: a disk layer at the last flattened block, layers in memory above it, and history below it. Safe for use by several threads; a flatten runs beside
/// reads and extensions.
/// </summary>
public sealed partial class WorldState : IDisposable
{
    private readonly WorldStateOptions _options;
    private readonly Lock _flattening = new();
    private readonly Lock _chain = new();
    private StateLayer _flattened;

    // What is being written to disk: the nodes of forks without it go away, or are replaced, before it is the flattened layer.
    private StateLayer? _next;
    private StateHead _head;
    private volatile bool _isNew;

    private WorldState(DiskState disk, WorldStateOptions options)
    {
        Disk = disk;
        _options = options;
        _isNew = disk.Extent is null;
        _head = disk.Extent?.Head ?? StateHead.Empty;
        _settled = disk.Store.Get(StateLayout.Rest, StateLayout.Settled) is { } block ? StateHead.Read(block) : null;
        using DiskSnapshot snapshot = new(disk);
        TrieRoot root = new(new Trie(snapshot, default).RootOf(_head.StateRoot));
        _flattened = new StateLayer(this, _head.BlockNumber, _head.StateRoot, root, content: null);
    }

    /// <summary>The layer of the last flattened block: what forks are opened on after a start. Without any block: number 0 and the empty root.</summary>
    public StateLayer Flattened => Volatile.Read(ref _flattened);

    /// <summary>Whether no block was ever flattened here: the genesis state has to be put in.</summary>
    public bool IsNew => _isNew;

    /// <summary>Hash of the last flattened block, as it was given to <see cref="TryFlatten"/>; zero without any block.</summary>
    public Hash256 FlattenedHash
    {
        get
        {
            lock (_chain)
            {
                return _head.BlockHash;
            }
        }
    }

    /// <summary>The oldest block whose state can be read.</summary>
    public ulong OldestBlock
    {
        get
        {
            lock (_chain)
            {
                return _head.OldestBlock;
            }
        }
    }

    internal DiskState Disk { get; }

    /// <inheritdoc cref="WorldStateOptions.HistoryBlocks"/>
    internal int HistoryBlocks => _options.HistoryBlocks;

    /// <summary>A block that stays in the history however old it gets; null for none.</summary>
    internal ulong? PinnedBlock { get; set; }

    /// <summary>Opens a folder, and makes it where there is none.</summary>
    /// <param name="directory">The folder.</param>
    /// <param name="options">How.</param>
    /// <returns>The state at the last flattened block, whatever ended the process before.</returns>
    /// <exception cref="StorageException">The folder is in use, or damaged, or of another format.</exception>
    /// <exception cref="StateCorruptException">What is stored does not have the root that it should.</exception>
    public static WorldState Open(string directory, WorldStateOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.HistoryBlocks, WorldStateOptions.MinHistoryBlocks);
        DiskState disk = new(directory, options);
        try
        {
            return new WorldState(disk, options);
        }
        catch (Exception failure)
        {
            (failure as StateCorruptException)?.Folder = directory;
            disk.Dispose();
            throw;
        }
    }

    /// <summary>Reads the whole state of a flattened block, also while later blocks are flattened.</summary>
    /// <param name="blockNumber">The block.</param>
    /// <param name="partLength">A part ends with the record that takes it to this length, in bytes.</param>
    /// <returns>Parts for <see cref="StateImport"/>, read as they are asked for.</returns>
    /// <exception cref="StateUnavailableException">The block is not in the history, or leaves it meanwhile.</exception>
    public IEnumerable<byte[]> Export(ulong blockNumber, int partLength) =>
        StateExport.Parts(Disk, blockNumber, partLength);

    /// <summary>Reads what <see cref="StateImport.SetOrigin"/> has stored.</summary>
    /// <returns>Null for a state that was not imported.</returns>
    public byte[]? ReadOrigin() => Disk.Store.Get(StateLayout.Rest, StateLayout.Origin);

    /// <summary>Moves the disk to a layer's block in one commit. Forks without that block are discarded.</summary>
    /// <param name="layer">The last part of a block.</param>
    /// <param name="blockHash">The block's hash, to be found after a restart.</param>
    /// <returns>False where the layer does not stand on the flattened block: another fork was flattened, or it is on disk already.</returns>
    /// <exception cref="ArgumentException">The layer is a further part of the flattened block, or not the last part of its own.</exception>
    /// <exception cref="StorageException">The state is as before, or at the layer.</exception>
    public bool TryFlatten(StateLayer layer, in Hash256 blockHash)
    {
        lock (_flattening)
        {
            List<(StateLayer Layer, LayerContent Content)> layers = [];
            StateLayer at = layer;
            while (at.Content is { } content)
            {
                layers.Add((at, content));
                at = content.Parent;
            }

            if (layers.Count == 0 || !ReferenceEquals(at, Flattened))
            {
                return false;
            }

            layers.Reverse();
            if (!_isNew && layers[0].Layer.BlockNumber == Flattened.BlockNumber)
            {
                throw new ArgumentException($"Block {Flattened.BlockNumber} was flattened before its last part.", nameof(layer));
            }

            if (layer.Trie is not { } trie)
            {
                throw new ArgumentException($"Block {layer.BlockNumber} has a later part than this one.", nameof(layer));
            }

            StateHead head = new(layer.BlockNumber, layer.StateRoot, blockHash, layer.BlockNumber);
            ulong? first = Disk.Extent?.Segments[0];
            Write(layers, head, trie.Node);
            lock (_chain)
            {
                StateLayer before = _flattened;
                Volatile.Write(ref _flattened, layer);
                _isNew = false;
                _head = Disk.Extent!.Head;
                for (int i = 0; i < layers.Count; i++)
                {
                    bool last = i == layers.Count - 1;
                    layers[i].Layer.BecomeFlattened(isPart: !last && layers[i].Layer.BlockNumber == layers[i + 1].Layer.BlockNumber, keepTrie: last);
                }

                before.DropTrie();
                _next = null;
            }

            if (Disk.Extent.Segments[0] > first)
            {
                Disk.Store.DeleteFilesBelow(StateLayout.History, StateLayout.StartOf(Disk.Extent.Segments[0]));
            }

            return true;
        }
    }

    /// <summary>A view of a flattened block of the history.</summary>
    /// <param name="blockNumber">Which block.</param>
    /// <param name="view">The view; null where the result is false. It throws <see cref="StateUnavailableException"/> once its block leaves the history.</param>
    /// <returns>False where the block is not flattened, or is older than the history.</returns>
    public bool TryGetSnapshot(ulong blockNumber, out IStateReader? view)
    {
        using DiskSnapshot snapshot = new(Disk);
        view = blockNumber <= Flattened.BlockNumber && snapshot.RootOf(blockNumber) is { } root
            ? new StateLayer(this, blockNumber, in root, trie: null, content: null)
            : null;
        return view is not null;
    }

    /// <summary>Compares all accounts, slots and code with the flattened block's root. Slow.</summary>
    /// <exception cref="StateCorruptException">They do not fit.</exception>
    public void Verify() => StateCheck.Run(Disk);

    /// <summary>Closes the files. Nobody may use a layer any more.</summary>
    public void Dispose() => Disk.Dispose();

    /// <inheritdoc cref="StateImport.SetOrigin"/>
    internal void SetOrigin(byte[] origin)
    {
        using StateBatch batch = new(Disk);
        batch.Put(StateLayout.Origin, origin);
        Disk.Commit(batch, null);
    }

    /// <summary>Reads every record, those of the history too, and so verifies all checksums.</summary>
    /// <returns>The number of records.</returns>
    internal long CheckRecords() => Disk.Store.CheckRecords();

    internal StateLayer? TryExtend(StateLayer parent, StateChanges changes, ulong blockNumber)
    {
        if (TryUseTrie(parent, (disk, root) => new StateUpdate(disk, root, changes)) is not { } made)
        {
            return null;
        }

        lock (_chain)
        {
            if (BaseOf(parent) is not { } ground)
            {
                return null;
            }

            // The parts of a block share a filter: to the earlier ones it says "may be" a little more often.
            LayerFilter filter =
                parent.BlockNumber == blockNumber && parent.Content is { } part && ReferenceEquals(part.Base, ground)
                    ? part.Filter
                    : FilterOn(parent, ground);
            AddTo(filter, changes);
            LayerContent content = new(parent, ground, new(changes, made.StorageRoots, made.Leaves), filter);
            return new StateLayer(this, blockNumber, Trie.HashOf(made.Root), new TrieRoot(made.Root), content);
        }
    }

    internal StateLayer? TryMerge(StateLayer layer, StateLayer ancestor)
    {
        List<LayerContent> contents = [];
        StateLayer at = layer;
        while (!ReferenceEquals(at, ancestor))
        {
            if (at.Content is not { } content)
            {
                return null;
            }

            contents.Add(content);
            at = content.Parent;
        }

        if (contents.Count == 0 || layer.Trie is not { } trie)
        {
            return contents.Count == 0 ? layer : null;
        }

        contents.Reverse();
        LayerUpdate merge = LayerUpdate.Join(contents.Select(static content => content.Update));
        lock (_chain)
        {
            if (BaseOf(ancestor) is not { } ground)
            {
                return null;
            }

            LayerFilter filter = FilterOn(ancestor, ground);
            AddTo(filter, merge.Changes);
            LayerContent joined = new(ancestor, ground, merge, filter);
            return new StateLayer(this, layer.BlockNumber, layer.StateRoot, trie, joined);
        }
    }

    /// <summary>Proves something in a layer's trie, which the history gives where the layer has none.</summary>
    /// <param name="layer">The layer.</param>
    /// <param name="owners">The hashed addresses whose storage is needed.</param>
    /// <param name="prove">Gets the disk and the accounts.</param>
    /// <param name="token">Ends the work in the history.</param>
    internal T? TryProve<T>(
        StateLayer layer, HashSet<Hash256> owners, Func<DiskSnapshot, TrieNode?, T> prove, CancellationToken token)
        where T : class
    {
        if (TryUseTrie(layer, prove) is { } proof)
        {
            return proof;
        }

        try
        {
            using DiskSnapshot snapshot = new(Disk) { Token = token };
            return PastTrie.Restore(snapshot, layer.BlockNumber, layer.StateRoot, owners) is { } trie
                ? prove(snapshot, trie.Node)
                : null;
        }
        catch (StateUnavailableException)
        {
            return null;
        }
        catch (StateCorruptException damage)
        {
            throw Report(damage);
        }
    }

    /// <returns>Null where the layer has no trie any more, or its fork was discarded.</returns>
    private T? TryUseTrie<T>(StateLayer layer, Func<DiskSnapshot, TrieNode?, T> use)
        where T : class
    {
        while (layer.Trie is { } trie && !IsDiscarded(layer))
        {
            long commits = Disk.Commits;
            try
            {
                using DiskSnapshot snapshot = new(Disk);
                return use(snapshot, trie.Node ?? new Trie(snapshot, default).RootOf(layer.StateRoot));
            }
            catch (StateCorruptException damage)
            {
                // A commit lets go of nodes that an earlier snapshot lacks, and replaces those of other forks.
                if (!IsDiscarded(layer) && Disk.Commits == commits)
                {
                    throw Report(damage);
                }
            }
        }

        return null;
    }

    private StorageException Report(StateCorruptException damage) =>
        StorageDamage.Report(Disk.Store.Directory, damage.Rule, StorageRemedy.Rebuild);

    private void Write(List<(StateLayer Layer, LayerContent Content)> layers, StateHead head, TrieNode? root)
    {
        lock (_chain)
        {
            _next = layers[^1].Layer;
        }

        try
        {
            ulong kept = Math.Min(PinnedBlock ?? ulong.MaxValue, _settled?.BlockNumber ?? ulong.MaxValue);
            int pinned = int.CreateSaturating(head.BlockNumber - Math.Min(kept, head.BlockNumber));
            StateExtent extent = Disk.Extent?.AdvancedTo(head, Math.Max(_options.HistoryBlocks, pinned)) ?? new(head);
            using StateBatch batch = new(Disk);
            LayerWriter.Write(Disk, batch, layers, extent);
            batch.PutTrie(default, root);
            Disk.Commit(batch, extent);
        }
        catch
        {
            lock (_chain)
            {
                _next = null;
            }

            throw;
        }
    }

    private static void AddTo(LayerFilter filter, StateChanges changes)
    {
        foreach (Hash256 code in changes.Code.Keys)
        {
            filter.Add(LayerFilter.KeyOf(in code));
        }

        foreach (KeyValuePair<Address, AccountChange> change in changes.Accounts)
        {
            Address address = change.Key;
            ulong key = LayerFilter.KeyOf(in address);
            filter.Add(key);
            if (change.Value.StorageCleared || change.Value.After is null)
            {
                filter.Add(LayerFilter.ClearedKeyOf(key));
            }

            if (change.Value.Storage is { } storage)
            {
                foreach (KeyValuePair<UInt256, UInt256> slot in storage)
                {
                    UInt256 plain = slot.Key;
                    filter.Add(LayerFilter.KeyOf(key, in plain));
                }
            }
        }
    }

    /// <summary>A filter with the keys of all layers down to the flattened one. Keys of layers that were flattened since are left out when it is made anew.</summary>
    private static LayerFilter FilterOn(StateLayer parent, StateLayer ground)
    {
        if (parent.Content is not { } content)
        {
            return new LayerFilter();
        }

        if (ReferenceEquals(content.Base, ground))
        {
            return new LayerFilter(content.Filter);
        }

        LayerFilter filter = new();
        for (StateLayer? at = parent; at?.Content is { } below; at = below.Parent)
        {
            AddTo(filter, below.Changes);
        }

        return filter;
    }

    /// <summary>The flattened layer that a layer stands on; null where its fork was discarded, or is about to be. Under <see cref="_chain"/>.</summary>
    private StateLayer? BaseOf(StateLayer layer)
    {
        // Nothing went to disk since it was made. The way down has a layer for each flashblock of the newest chunk.
        if (_next is null && ReferenceEquals(layer.Content?.Base, Flattened))
        {
            return Flattened;
        }

        bool stays = _next is null || ReferenceEquals(layer, _next);
        while (layer.Content is { } content)
        {
            layer = content.Parent;
            stays |= ReferenceEquals(layer, _next);
        }

        return stays && ReferenceEquals(layer, Flattened) ? layer : null;
    }

    private bool IsDiscarded(StateLayer layer)
    {
        lock (_chain)
        {
            return BaseOf(layer) is null;
        }
    }
}
