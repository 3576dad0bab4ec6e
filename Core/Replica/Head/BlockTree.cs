using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Building;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Views;

namespace Cloud.Replica.Head;

/// <summary>The executed blocks in memory: the tree above the last settled block, the chain through it that readers see, and settled blocks on their way to storage.</summary>
internal sealed class BlockTree
{
    private readonly Dictionary<Hash256, ExecutedBlock> _executed = [];
    private readonly Queue<ExecutedBlock> _settled = [];
    private readonly IChainStorage _storage;
    private readonly Timetable _timetable;
    private readonly ChainOptions _options;
    private Hash256 _groundInHash;
    private bool _isStoring;

    // The newest block that is stored or waits for it. A parked one is not queued again when it settles.
    private ulong _queuedThrough;

    /// <summary>Starts at the newest stored block.</summary>
    internal BlockTree(IChainStorage storage, Timetable timetable, ChainOptions options, BlockMemory memory)
    {
        Memory = memory;
        _storage = storage;
        _timetable = timetable;
        _options = options;
        ExecutedBlock ground = new() { Header = storage.Head!, Hash = storage.Head!.ComputeHash(), State = storage.OpenHead() };
        Chain = [ground];
        Restart(new ChainStart(ground.Id));
    }

    internal ChainTips Tips { get; private set; }

    internal BlockMemory Memory { get; }

    /// <summary>From the newest stored block, of which only header and state are kept, to the head.</summary>
    internal ImmutableArray<ExecutedBlock> Chain { get; private set; }

    internal ExecutedBlock Head => Chain[^1];

    /// <summary>Hash of the checkpoint that the journal starts at; zero for genesis.</summary>
    internal Hash256 GroundCheckpoint { get; private set; }

    internal IEnumerable<ExecutedBlock> Blocks => _executed.Values;

    /// <summary>At which heights a transaction is, also one under construction.</summary>
    internal TransactionIndex Index { get; } = new();

    /// <summary>What left the chain, for as long as a lock can bring it back.</summary>
    internal AbandonedChunks Abandoned { get; private set; } = AbandonedChunks.None;

    /// <summary>The stored blocks that are not settled, lowest first.</summary>
    internal ImmutableArray<ParkedChunk> Parked { get; private set; } = [];

    internal int Unstored => _settled.Count;

    /// <summary>Starts again at a settled block.</summary>
    [MemberNotNull(nameof(Tips))]
    internal void Restart(ChainStart start)
    {
        ExecutedBlock ground = Chain[0];
        Tips = new ChainTips(_timetable, start, _options);
        GroundCheckpoint = start.CheckpointHash;
        _groundInHash = start.InHash;
        _executed.Clear();
        (Parked, _queuedThrough) = ([], start.Block.Number);

        // Earlier releases deleted headers too. Nothing is built on such a block again, so its number is enough.
        BlockHeader header = _storage.TryGetHeader(start.Block.Number) ?? new BlockHeader { Number = start.Block.Number };
        _executed.Add(
            start.Block.Hash,
            start.Block == ground.Id ? ground : new ExecutedBlock { Header = header, Hash = start.Block.Hash, State = ground.State });
    }

    /// <summary>The journal starts at this block now.</summary>
    internal void Rebase(ChainStart start)
    {
        GroundCheckpoint = start.CheckpointHash;
        _groundInHash = start.InHash;
    }

    internal ExecutedBlock? Find(in Hash256 hash) => _executed.GetValueOrDefault(hash);

    /// <summary>The running hash of the inbox that a block's slot names.</summary>
    internal Hash256 InHashOf(ExecutedBlock block) =>
        block.Proposal?.Header.InHash
            ?? (Tips.Restart.Block == block.Id ? Tips.Restart.InHash : Find(block.Hash)?.Proposal?.Header.InHash ?? _groundInHash);

    /// <summary>What the chunks of a slot use up to a block.</summary>
    internal static ChunkLimits UsedInSlot(ExecutedBlock block, ulong slot) => block.Slot == slot ? block.UsedInSlot : default;

    /// <summary>Takes an executed block, where the chain does.</summary>
    internal ChainStep Add(ExecutedBlock block)
    {
        Abandoned = Abandoned.WithoutSlotsBefore(Tips.Restart.Slot + 1 ?? 0);
        bool isNew = _executed.TryAdd(block.Hash, block);
        ChainStep step = Tips.Executed(new ChainChunk(block.Proposal!.Header, block.Id));
        if (isNew && step.Outcome is not ChainOutcome.Accepted)
        {
            _executed.Remove(block.Hash);
        }

        Memory.Count(_executed.Values);
        return step;
    }

    /// <summary>The chain goes another way, or on: readers find its transactions.</summary>
    internal void MoveHead(List<ExecutedBlock> removed, List<ExecutedBlock> added)
    {
        RebuildChain();
        foreach (ExecutedBlock block in removed)
        {
            Unindex(block.Transactions, block.Number);
        }

        foreach (ExecutedBlock block in added)
        {
            foreach (Transaction transaction in block.Transactions)
            {
                Hash256 hash = transaction.Hash;
                Index.Add(in hash, block.Number);
            }
        }
    }

    /// <summary>Forgets a block that left the chain, unless it can come back.</summary>
    /// <returns>Whether it is gone.</returns>
    internal bool Remove(ExecutedBlock block)
    {
        // A certified proposal that has passed it may be skipped, and a later one can then adopt it.
        ulong slot = block.Slot!.Value;
        ulong lockable = (ulong)_timetable.Consensus.Timing.InclusionWindow + ConsensusTimetable.LateSlots + 1;
        Abandoned = Abandoned.WithoutSlotsBefore(slot - Math.Min(slot, lockable)).With(block);
        return Tips.FindParent(block.Hash) is null && _executed.Remove(block.Hash);
    }

    /// <summary>Keeps a chunk from a journal, with its transactions, in case that a lock asks for it.</summary>
    internal void KeepAbandoned(ChunkProposal chunk) => Abandoned = Abandoned.With(chunk);

    /// <summary>Forgets the transactions of a chunk that will not be sealed as it was shown.</summary>
    internal void Forget(PendingBlock block)
    {
        foreach (Transaction transaction in block.Transactions)
        {
            Hash256 hash = transaction.Hash;
            if (!Chain.Any(executed => executed.Number == block.Number && executed.Transactions.Contains(transaction)))
            {
                Index.Remove(in hash, block.Number);
            }
        }
    }

    /// <inheritdoc cref="IChainStorage.Seal"/>
    internal IStateLayer? Seal(IStateLayer state, ulong number) => _storage.Seal(state, number);

    /// <summary>Queues a settled or parked block for the storage, with all below it that are not queued yet.</summary>
    internal void QueueThrough(BlockId last)
    {
        Stack<ExecutedBlock> blocks = [];
        for (BlockId at = last; at.Number > _queuedThrough; at = new(at.Number - 1, blocks.Peek().Header.ParentHash))
        {
            blocks.Push(_executed[at.Hash]);
        }

        foreach (ExecutedBlock block in blocks)
        {
            _settled.Enqueue(block);
            _queuedThrough = block.Number;
        }
    }

    /// <summary>Forgets the parked chunks up to a settled block.</summary>
    /// <returns>The last of them; null for none.</returns>
    internal BlockId? Unpark(ulong settled)
    {
        BlockId? last = Parked.LastOrDefault(parked => parked.Block.Number <= settled)?.Block;
        Parked = Parked.RemoveAll(parked => parked.Block.Number <= settled);
        return last;
    }

    internal ParkedChunk? FindParked(ulong number) => ParkedChunk.Find(Parked, number);

    /// <summary>The settled blocks to store next; null where there are none, or some are being stored.</summary>
    internal ExecutedBlock[]? BeginStoring()
    {
        if (_isStoring || _settled.Count == 0)
        {
            return null;
        }

        _isStoring = true;
        return [.. _settled];
    }

    /// <summary>Memory starts at the last of these blocks now.</summary>
    /// <returns>What was forgotten.</returns>
    internal ExecutedBlock[] EndStoring(ExecutedBlock[] blocks)
    {
        _isStoring = false;
        foreach (ExecutedBlock block in blocks)
        {
            _settled.Dequeue();
            Unindex(block.Transactions, block.Number);
        }

        Parked = Parked.AddRange(blocks.Where(block => block.Number > Tips.Floor.Number).Select(Release));
        ExecutedBlock last = blocks[^1];
        ExecutedBlock[] old = [.. _executed.Values.Where(block => block.Number < last.Number || (block.Number == last.Number && block.Hash != last.Hash))];
        foreach (ExecutedBlock block in old)
        {
            _executed.Remove(block.Hash);
        }

        if (last.Number > Chain[0].Number)
        {
            Chain = Chain.SetItem(0, new ExecutedBlock { Header = last.Header, Hash = last.Hash, State = last.State });
        }

        RebuildChain();
        Memory.Count(_executed.Values);
        return old;
    }

    private ParkedChunk Release(ExecutedBlock block)
    {
        ChunkProposal outline = ParkedChunk.Listing(block.Proposal!, []);
        ChunkCertificate? certificate = Tips.Tree.Release(new ChainChunk(outline.Header, block.Id));
        return new ParkedChunk(outline, block.Proposal!.Header.Hash, block.Id, block.Transactions.Length, certificate);
    }

    private void Unindex(ImmutableArray<Transaction> transactions, ulong number)
    {
        foreach (Transaction transaction in transactions)
        {
            Hash256 hash = transaction.Hash;
            Index.Remove(in hash, number);
        }
    }

    private void RebuildChain()
    {
        ImmutableArray<ExecutedBlock>.Builder chain = ImmutableArray.CreateBuilder<ExecutedBlock>();
        chain.Add(Chain[0]);

        // While a journal is replayed, the stored blocks may be ahead of what it has settled so far.
        ImmutableArray<ChainChunk> unqueued = Tips.ChunksAbove(_queuedThrough);
        foreach (ExecutedBlock block in _settled.Concat(unqueued.Select(chunk => _executed[chunk.Block.Hash])))
        {
            if (block.Number > Chain[0].Number)
            {
                chain.Add(block);
            }
        }

        Chain = chain.ToImmutable();
    }
}
