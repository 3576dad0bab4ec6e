using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Blocks;
using Cloud.Execution.Building;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Storage.Lmdb;

namespace Cloud.Load.Age;

/// <summary>Executes and stores a chain's blocks with the node's own code, without a clock and without fsync.</summary>
internal sealed class BlockMaker : IDisposable
{
    // A commit ends at this cost. A block counts 1, and one that creates accounts counts BulkCost.
    private const int CostPerCommit = 2000;
    private const int BulkCost = 25;
    private const int FilledCost = 125;

    private readonly string _stateFolder;
    private readonly ChainSize _size;
    private readonly GenesisConfig _genesis;
    private readonly ConsensusTimetable _timetable;
    private readonly BlockRules _rules;
    private readonly ChainTraffic _traffic;
    private readonly Inbox _inbox;
    private readonly BlockStore _blocks;
    private readonly List<(Block Block, IReadOnlyList<Receipt> Receipts)> _unstored = [];
    private WorldState _world;
    private StateLayer _layer;
    private Hash256 _hash;
    private int _cost;

    /// <param name="replica">The replica's folder, which does not exist.</param>
    /// <param name="size">The chain.</param>
    /// <param name="genesis">The rollup.</param>
    internal BlockMaker(string replica, ChainSize size, GenesisConfig genesis)
    {
        (_stateFolder, _size, _genesis) = (ReplicaFolder.StateOf(replica), size, genesis);
        _timetable = ConsensusTimetable.Create(genesis.Timing).OrThrow();
        _rules = new BlockRules(genesis, _timetable);
        _traffic = new ChainTraffic(size, genesis.Chain.ChainId);
        _inbox = ChainTraffic.InboxOf(size);
        _blocks = BlockStore.Open(ReplicaFolder.BlocksOf(replica), LmdbSyncMode.None);
        _world = OpenWorld(WorldStateOptions.MinHistoryBlocks);
        Head = GenesisBlock.HeaderOf(genesis, GenesisWorld.Fill(_world, genesis));
        (_layer, _hash) = (_world.Flattened, Head.ComputeHash());
        _blocks.Append(new Block(Head, []), []);
    }

    internal BlockHeader Head { get; private set; }

    /// <summary>Adds state without transactions, so that nobody can execute the blocks again; null for none.</summary>
    internal IPostBlockRules? Filler { get; init; }

    /// <summary>The transaction that withdraws; zero before its block.</summary>
    internal Hash256 Withdrawal { get; private set; }

    /// <summary>Makes the blocks of the next checkpoint.</summary>
    /// <param name="parent">The checkpoint before; null for none.</param>
    internal CheckpointHeader MakeCheckpoint(CheckpointHeader? parent)
    {
        ulong slot = (parent?.Slot ?? 0) + 1;
        (ulong before, ulong through) = (_size.DepositsThrough(slot - 1), _size.DepositsThrough(slot));
        (ulong first, ulong gas, Hash256 inHash) = (Head.Number + 1, 0, _inbox.HashAt(through));
        Address producer = _genesis.Validators[0];
        Hash256[] chunks = new Hash256[_size.BlocksPerCheckpoint];
        for (uint index = 0; index < chunks.Length; index++)
        {
            ImmutableArray<Hash256> transactions = MakeBlock(
                _rules.ContextOf(Head, _hash, slot, index, producer, null) with { PostBlock = Filler },
                index == 0 ? _inbox.Transactions(before, through) : []);
            bool isLast = index == chunks.Length - 1;
            chunks[index] = new ChunkHeader(slot, producer, index, isLast, inHash, Head, transactions).Hash;
            gas += Head.GasUsed;
        }

        return new CheckpointHeader(
            slot,
            parent?.Hash ?? default,
            first,
            (uint)chunks.Length,
            CheckpointHeader.HashOfChunks(chunks),
            _hash,
            Head.StateRoot,
            inHash,
            default,
            (ulong)(_genesis.Timing.Genesis + (_genesis.Timing.Slot * slot)).ToUnixTimeSeconds(),
            producer,
            gas);
    }

    /// <summary>Stores the last blocks.</summary>
    /// <returns>The hashes that BLOCKHASH can ask for, oldest first.</returns>
    internal Hash256[] Finish()
    {
        Commit();
        int count = (int)Math.Min(Head.Number + 1, 256);
        return
        [
            .. Enumerable.Range(1, count)
                .Select(place => _blocks.TryGetHeader(Head.Number - (ulong)(count - place))!.ComputeHash()),
        ];
    }

    public void Dispose()
    {
        _blocks.Dispose();
        _world.Dispose();
    }

    private WorldState OpenWorld(int history) =>
        WorldState.Open(_stateFolder, new WorldStateOptions { SyncMode = LmdbSyncMode.None, HistoryBlocks = history });

    private ImmutableArray<Hash256> MakeBlock(ChunkContext context, ImmutableArray<Transaction> deposits)
    {
        if (context.Number == _traffic.TailStart)
        {
            // From here on the state has as much history as a node keeps.
            Commit();
            _world.Dispose();
            _world = OpenWorld(new WorldStateOptions().HistoryBlocks);
            _layer = _world.Flattened;
        }

        using ChunkExecution execution = new(new WorldStateLayer(_layer, context.Number), context);
        foreach (Transaction transaction in deposits.Concat(_traffic.Next(context.Number)))
        {
            TransactionResult result = execution.Execute(transaction, ChainTraffic.User.Address);
            if (result is not TransactionResult.Included { Receipt.Succeeded: true })
            {
                throw new InvalidOperationException($"A transaction of block {context.Number} failed: {result}");
            }
        }

        ChunkPrefix block = execution.Close();
        if (context.Number == ChainTraffic.WithdrawalBlock)
        {
            Withdrawal = block.Transactions[deposits.Length].Hash;
        }

        if (!_layer.IsFlattened)
        {
            _layer.DropTrie();
        }

        (Head, _hash, _layer) = (block.Header, block.Hash, ((WorldStateLayer)block.State).Layer);
        _unstored.Add((new Block(Head, block.Transactions), block.Receipts));
        _cost += Filler is not null ? FilledCost
            : context.Number >= _traffic.BulkStart && context.Number < _traffic.TailStart ? BulkCost
            : 1;
        if (_cost >= CostPerCommit)
        {
            Commit();
        }

        return [.. block.Transactions.Select(static transaction => transaction.Hash)];
    }

    private void Commit()
    {
        _blocks.Append(_unstored);
        _blocks.MergeIndex(_unstored.Count);
        if (_unstored.Count > 0 && !_world.TryFlatten(_layer, _hash))
        {
            throw new InvalidOperationException($"Block {Head.Number} does not descend from the stored state.");
        }

        _unstored.Clear();
        _cost = 0;
    }
}
