using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Blocks;
using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Storage;

namespace Cloud.Replica.Blocks;

/// <summary>Blocks and world state in two folders. What ended the process before does not matter: blocks are written before the state that stands on them.</summary>
public sealed class DiskChainStorage : IChainStorage
{
    private readonly string _directory;
    private readonly WorldState _world;
    private readonly BlockStore _blocks;
    private readonly BlockHistory _history;
    private readonly ulong _keptBlocks;
    private readonly ConditionalWeakTable<StateLayer, StateLayer> _unchanged = [];
    private ulong _keepsFrom = ulong.MaxValue;

    private DiskChainStorage(string directory, WorldState world, BlockHistory history, int keptBlocks)
    {
        _directory = directory;
        _world = world;
        _history = history;
        _blocks = history.Main;
        _keptBlocks = (ulong)keptBlocks;
    }

    /// <inheritdoc/>
    public BlockHeader? Head { get; private set; }

    /// <inheritdoc/>
    public ulong Oldest => _history.Oldest;

    /// <inheritdoc/>
    public ulong OldestState => _world.OldestBlock;

    /// <summary>How many blocks, from block 0 on, are not even here as headers; see <see cref="Restore"/>.</summary>
    public ulong MissingBlocks => _history.Missing;

    /// <summary>From this block on, blocks and states are not pruned however old they get. Thread-safe.</summary>
    internal ulong KeepsFrom
    {
        get => Volatile.Read(ref _keepsFrom);
        set => Volatile.Write(ref _keepsFrom, value);
    }

    /// <summary>Whether the settings alone would have pruned the block of <see cref="KeepsFrom"/>.</summary>
    internal bool KeepsMoreThanAsked => Head is { Number: var head } && head - Math.Min(KeepsFrom, head) is var kept
        && (kept > (ulong)_world.HistoryBlocks || (_keptBlocks > 0 && kept > _keptBlocks));

    internal WorldState World => _world;

    internal BlockStore Blocks => _blocks;

    /// <summary>Opens a storage that keeps all blocks whole.</summary>
    /// <param name="directory">A folder for this storage alone.</param>
    /// <param name="options">How the state is kept.</param>
    /// <returns>The storage, to be disposed.</returns>
    /// <exception cref="StorageException">A folder is in use, or damaged, or of another format.</exception>
    public static DiskChainStorage Open(string directory, WorldStateOptions options) => Open(directory, options, 0);

    /// <summary>Opens the folders, and makes them where there are none.</summary>
    /// <param name="directory">A folder for this storage alone.</param>
    /// <param name="options">How the state is kept.</param>
    /// <param name="keptBlocks">How many of the newest blocks keep transactions and receipts; 0 for all.</param>
    /// <returns>The storage, to be disposed.</returns>
    /// <exception cref="StorageException">A folder is in use, or damaged, or of another format.</exception>
    public static DiskChainStorage Open(string directory, WorldStateOptions options, int keptBlocks)
    {
        ArgumentNullException.ThrowIfNull(options);
        WorldState world = WorldState.Open(Path.Combine(directory, "state"), options);
        BlockHistory? blocks = null;
        try
        {
            blocks = new BlockHistory(directory, options.SyncMode);
            DiskChainStorage storage = new(directory, world, blocks, keptBlocks);
            storage.Recover();
            return storage;
        }
        catch
        {
            blocks?.Dispose();
            world.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public BlockHeader Initialize(GenesisConfig genesis)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        if (Head is { } head)
        {
            return head;
        }

        StateLayer layer = _world.Flattened.TryExtend(GenesisBlock.ChangesOf(genesis), 0) ?? throw new InvalidOperationException("A new world state has another fork.");
        BlockHeader header = GenesisBlock.HeaderOf(genesis, layer.StateRoot);
        if (_blocks.Head is null)
        {
            _blocks.Append(new Block(header, []), []);
        }

        _world.TryFlatten(layer, header.ComputeHash());
        return Head = header;
    }

    /// <inheritdoc/>
    public IStateLayer OpenHead() => new WorldStateLayer(_world.Flattened, _world.Flattened.BlockNumber + 1);

    /// <inheritdoc/>
    public IStateLayer? Seal(IStateLayer state, ulong number)
    {
        StateLayer layer = ((WorldStateLayer)state).Layer;
        if (layer.BlockNumber < number)
        {
            // A block that changes nothing still is a step of the state: the next block stands on it.
            // Once for all who ask: of two such steps one would be another fork, and discarded.
            if (!_unchanged.TryGetValue(layer, out StateLayer? empty))
            {
                if (layer.TryExtend(new StateChanges(), number) is not { } extended)
                {
                    return null;
                }

                empty = _unchanged.GetValue(layer, _ => extended);
            }

            layer = empty;
        }

        layer.JoinParts();
        return new WorldStateLayer(layer, number + 1);
    }

    /// <inheritdoc/>
    public void Store(IReadOnlyList<ExecutedBlock> blocks) => Store(blocks, ulong.MaxValue);

    /// <inheritdoc/>
    public void Store(IReadOnlyList<ExecutedBlock> blocks, ulong settled)
    {
        ArgumentNullException.ThrowIfNull(blocks);
        ExecutedBlock[] next = [.. blocks.Where(block => block.Number > Head!.Number)];
        if (next.Length == 0)
        {
            return;
        }

        ulong stored = _blocks.Head ?? 0;
        foreach (ExecutedBlock block in next)
        {
            if (block.Number > stored)
            {
                _blocks.Append(new Block(block.Header, block.Transactions), block.Receipts);
            }
        }

        ExecutedBlock last = next[^1];
        _world.PinnedBlock = KeepsFrom;
        if (!_world.TryFlatten(((WorldStateLayer)last.State).Layer, last.Hash))
        {
            throw new InvalidOperationException(
                $"Block {last.Number} does not descend from stored block {Head!.Number}.");
        }

        Head = last.Header;
        ulong newest = Math.Min(last.Number, settled);
        ulong expired = _keptBlocks > 0 && newest > _keptBlocks ? newest - _keptBlocks : 0;
        _history.Maintain(Math.Min(expired, KeepsFrom), next.Length);
    }

    /// <summary>Takes one of the <see cref="MissingBlocks"/>. They can be read once all are there.</summary>
    /// <param name="block">Block 0, or a child of a block that was given before. Later blocks are ignored.</param>
    /// <param name="receipts">Its receipts.</param>
    /// <exception cref="StorageException">Nothing was written.</exception>
    public void Restore(Block block, IReadOnlyList<Receipt> receipts)
    {
        ArgumentNullException.ThrowIfNull(block);
        _history.Restore(block, receipts, _keptBlocks);
    }

    /// <inheritdoc/>
    public BlockHeader? TryGetHeader(ulong number) => number <= Head?.Number ? _history.FindHeader(number) : null;

    /// <inheritdoc/>
    public Block? TryGetBlock(ulong number) => number <= Head?.Number ? _history.FindBlock(number) : null;

    /// <inheritdoc/>
    public ImmutableArray<Receipt> TryGetReceipts(ulong number) => number <= Head?.Number ? _history.FindReceipts(number) : default;

    /// <inheritdoc/>
    public bool TryFindBlock(in Hash256 hash, out ulong number) => _history.TryFindBlock(in hash, out number) && number <= Head?.Number;

    /// <inheritdoc/>
    public bool TryFindTransaction(in Hash256 hash, out TransactionPlace place) => _history.TryFindTransaction(in hash, out place) && place.BlockNumber <= Head?.Number;

    /// <inheritdoc/>
    public LogSearch FindLogs(LogFilter filter, ulong from, ulong to, int limit, CancellationToken cancellationToken) =>
        _history.FindLogs(filter, from, Math.Min(to, Head?.Number ?? 0), limit, cancellationToken);

    /// <inheritdoc/>
    public bool TryGetState(ulong number, out IStateReader? state) => _world.TryGetSnapshot(number, out state);

    /// <inheritdoc/>
    public AccountProof? TryProve(
        IStateReader state, in Address address, ReadOnlySpan<UInt256> slots, CancellationToken token) =>
        WorldStateLayer.LayerOf(state)?.TryProve(in address, slots, token);

    /// <inheritdoc/>
    public void Dispose()
    {
        _history.Dispose();
        _world.Dispose();
    }

    /// <summary>A crash may have come after blocks were written and before their state was: those are executed again, and are the same.</summary>
    private void Recover()
    {
        if (_world.IsNew && !(_blocks.Head > 0))
        {
            return;
        }

        ulong number = _world.Flattened.BlockNumber;
        Block? block = _blocks.TryGetBlock(number);
        if (block is null || block.Hash != _world.FlattenedHash || block.Header.StateRoot != _world.Flattened.StateRoot)
        {
            throw new StorageException(
                StorageFault.CorruptFile,
                _directory,
                $"The state is at block {number}, {_world.FlattenedHash}, and the blocks have {(block is null ? "none with that number" : block.Hash)}.",
                StorageRemedy.Rebuild);
        }

        _blocks.RemoveFrom(number + 1);
        Head = block.Header;
    }
}
