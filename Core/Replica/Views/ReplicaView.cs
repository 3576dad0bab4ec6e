using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Blocks;
using Cloud.Execution.State;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Views;

/// <summary>The chain as a node sees it at one moment. Immutable and safe for use by several threads; what it shows is durable.</summary>
/// <remarks>Blocks above the stored ones are in memory; older ones are read from storage, as long as its history goes.</remarks>
public sealed class ReplicaView
{
    private readonly IChainStorage _storage;
    private readonly TransactionIndex _index;
    private readonly ImmutableArray<ExecutedBlock> _chain;

    internal ReplicaView(IChainStorage storage, TransactionIndex index, ImmutableArray<ExecutedBlock> chain, ImmutableArray<PendingBlock> pending, TipSet tips, ulong checkpoints, L1BlockRef? l1Head, long sequence, bool isDegraded)
    {
        _storage = storage;
        _index = index;
        _chain = chain;
        PendingBlocks = pending;
        Tips = tips;
        Checkpoints = checkpoints;
        L1Head = l1Head;
        Sequence = sequence;
        IsDegraded = isDegraded;
    }

    /// <summary>The head of every view of the chain.</summary>
    public TipSet Tips { get; }

    /// <summary>Number of the newest checkpoint on L1; 0 before the first one.</summary>
    public ulong Checkpoints { get; }

    /// <summary>Locks on checkpoints of the chain that are not on L1, in order: what it takes to publish each, whoever does it.</summary>
    public ImmutableArray<LockCertificate> Locks { get; internal init; } = [];

    /// <summary>The stored blocks that L1 has not settled, lowest first. They end where memory starts.</summary>
    public ImmutableArray<ParkedChunk> Parked { get; internal init; } = [];

    /// <summary>The locked checkpoint that comes next, while its blocks are not here; null for none.</summary>
    public CheckpointHeader? MissingLocked { get; internal init; }

    /// <summary>The last block whose lock may be shown: above a long gap, a rival's lock may still win.</summary>
    public ulong LastBeforeGap { get; internal init; } = ulong.MaxValue;

    /// <summary>Slot of the newest checkpoint on L1; null for none.</summary>
    public ulong? CheckpointedSlot { get; internal init; }

    /// <summary>Slot of the newest checkpoint that is settled, so that no reorg is expected to take it back.</summary>
    public ulong? SettledSlot { get; internal init; }

    /// <summary>The messages from L1 that are not proven yet, and the newest of those that are.</summary>
    public Inbox Inbox { get; internal init; } = Inbox.Empty;

    /// <summary>The newest L1 block that the node knows.</summary>
    public L1BlockRef? L1Head { get; }

    /// <summary>Sequence of the newest event that this view contains.</summary>
    public long Sequence { get; }

    /// <summary>Whether flashblocks of the newest chunk are missing, so that the newest sealed block is shown as the pending one.</summary>
    public bool IsDegraded { get; }

    /// <summary>The newest executed block.</summary>
    public ExecutedBlock Latest => _chain[^1];

    /// <summary>Blocks in memory, lowest first; the first one is where memory starts.</summary>
    public ImmutableArray<ExecutedBlock> Recent => _chain;

    /// <summary>Chunks under construction on top of the newest executed block, lowest first. All but the newest are complete.</summary>
    public ImmutableArray<PendingBlock> PendingBlocks { get; }

    /// <summary>The newest chunk under construction; null where there is none, or where its flashblocks are missing.</summary>
    public PendingBlock? Pending => IsDegraded || PendingBlocks.IsEmpty ? null : PendingBlocks[^1];

    internal AbandonedChunks Abandoned { get; init; } = AbandonedChunks.None;

    /// <summary>An executed block that is in memory.</summary>
    /// <param name="hash">Its hash.</param>
    /// <returns>Null where it is older, or was never here.</returns>
    public ExecutedBlock? FindRecent(in Hash256 hash)
    {
        foreach (ExecutedBlock block in _chain)
        {
            if (block.Hash == hash)
            {
                return block;
            }
        }

        return null;
    }

    /// <summary>One of <see cref="Parked"/>.</summary>
    /// <param name="number">Its height.</param>
    /// <returns>Null where that block is settled, or in memory.</returns>
    public ParkedChunk? FindParked(ulong number) => ParkedChunk.Find(Parked, number);

    /// <summary>The newest block that is final, locked or on L1; null where L1 takes nothing late.</summary>
    internal BlockId? Committed { get; init; }

    /// <summary>The certified proposals that are not below a locked or settled checkpoint.</summary>
    internal CertifiedViews Views { get; init; } = CertifiedViews.None;

    /// <summary>The messages of the agreement for earlier slots are needless.</summary>
    internal ulong NeededFrom { get; init; }

    /// <summary>The chunks of a checkpoint with their transactions, also if the chain has abandoned them.</summary>
    /// <param name="header">The checkpoint.</param>
    /// <returns>Null unless all of them are in memory, or parked.</returns>
    public ImmutableArray<ChunkProposal>? FindChunks(CheckpointHeader header)
    {
        ArgumentNullException.ThrowIfNull(header);
        Stack<ChunkProposal> chunks = new();
        Hash256 wanted = header.BlockHash;
        while (chunks.Count < header.Chunks
            && (FindRecent(in wanted)?.Proposal ?? Abandoned.Find(in wanted)
                ?? ReadParked(header.FirstBlock + header.Chunks - 1 - (ulong)chunks.Count)) is { } found)
        {
            chunks.Push(chunks.Count == 0 ? Complete(found) : Complete(found).WithLast(false));
            wanted = found.Header.Block.ParentHash;
        }

        // The last block may have been sealed with another flag for adoption, which its proposer has not signed.
        ImmutableArray<ChunkProposal> all = [.. chunks];
        return Fits(all) ? all
            : all is [.. var first, var last] && first.Add(last.WithLast(!last.Header.IsLast)) is var other && Fits(other) ? other
            : null;

        bool Fits(ImmutableArray<ChunkProposal> found) =>
            header.CommitsTo([.. found.Select(static chunk => chunk.Header.Hash)]);
    }

    /// <summary>Whether a block is executed, as a whole or as far as it was shown.</summary>
    /// <param name="hash">Its hash.</param>
    /// <returns>True also for one that is complete and not sealed.</returns>
    public bool HasBlock(Hash256 hash) => FindRecent(hash) is not null || PendingBlocks.Any(pending => pending.IsComplete && pending.Hash == hash) || Tips.Proposed.Hash == hash;

    /// <summary>Whether a chunk is executed as a whole.</summary>
    /// <param name="slot">Its slot.</param>
    /// <param name="index">Its index.</param>
    /// <returns>False also where it is no longer in memory.</returns>
    public bool HasChunk(ulong slot, uint index) => _chain.Any(executed => executed.Slot == slot && executed.Proposal?.Header.Index == index);

    /// <summary>Whether the slot that ends with a block has certainly no chunk after it.</summary>
    /// <param name="hash">The block.</param>
    /// <param name="chunksPerSlot">How many chunks a slot has at most.</param>
    /// <returns>False also where that is not known.</returns>
    public bool EndsSlot(Hash256 hash, int chunksPerSlot) => FindRecent(hash) is { } executed
        ? executed.Proposal?.Header is not { } header || header.IsLast
        : PendingBlocks.FirstOrDefault(pending => pending.Hash == hash) is { } shown && shown.Chunk + 1 >= (uint)chunksPerSlot;

    /// <summary>Whether chunks of a slot are here and not on L1: a proposer that died in it has to go on.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>True also for a slot of which there are flashblocks only.</returns>
    public bool IsUnpublished(ulong slot) => _chain.Any(block => block.Slot == slot && block.Number > Tips.Checkpointed.Number) || PendingBlocks.Any(block => block.Slot == slot);

    /// <summary>A chunk with its transactions.</summary>
    /// <param name="proposal">The chunk, with or without them.</param>
    /// <returns>The chunk as it was, where it is not executed here.</returns>
    public ChunkProposal Complete(ChunkProposal proposal)
    {
        ArgumentNullException.ThrowIfNull(proposal);
        return proposal.Bodies is null && FindRecent(proposal.Header.Block.ComputeHash()) is { } found
            ? new ChunkProposal(proposal.Context, proposal.Header, proposal.Signature, [.. found.Transactions.Select(transaction => transaction.Raw)])
            : proposal;
    }

    /// <summary>How far this view has come.</summary>
    public ViewPosition Position => Pending is { } pending ? new ViewPosition(pending.Number, pending.Flashblocks.Length) : new ViewPosition(Latest.Number, int.MaxValue);

    /// <summary>The block from which on none is pruned.</summary>
    public ulong Oldest => _storage.Oldest;

    /// <summary>Whether the blocks before a snapshot are not restored yet, so that an unknown hash may be in them.</summary>
    public bool LacksOldBlocks => MissingBlocks > 0;

    /// <summary>How many blocks, from block 0 on, are not restored yet after a start from a snapshot.</summary>
    public ulong MissingBlocks => _storage.MissingBlocks;

    /// <summary>The oldest block whose state can be read.</summary>
    public ulong OldestState => _storage.OldestState;

    /// <summary>Whether a search for logs misses none. Pruning keeps the blocks that have a withdrawal.</summary>
    /// <param name="filter">Which logs.</param>
    /// <param name="from">The search's first block.</param>
    /// <returns>False where logs that match can be pruned.</returns>
    public bool HasLogs(LogFilter filter, ulong from) => from >= Oldest
        || (filter?.Addresses is [var only] && only == Withdrawal.MessagePasser && FindHeader(from) is not null);

    /// <summary>Whether a search by hash covers every block from a time on. Pruned blocks keep their index.</summary>
    internal bool CanSearchSince(DateTimeOffset time) =>
        MissingBlocks is not (> 0 and var first) || FindHeader(first)?.Timestamp < (ulong)time.ToUnixTimeSeconds();

    /// <summary>The height of a block that is older than <see cref="Oldest"/>.</summary>
    /// <param name="hash">The block.</param>
    /// <returns>Null where the block is newer, or unknown.</returns>
    public ulong? FindPrunedBlock(in Hash256 hash) =>
        _storage.TryFindBlock(in hash, out ulong number) && number < Oldest ? number : null;

    /// <summary>The height of a transaction's block, where that is older than <see cref="Oldest"/>.</summary>
    /// <param name="hash">The transaction.</param>
    /// <returns>Null where the transaction is newer, or unknown.</returns>
    public ulong? FindPrunedTransaction(in Hash256 hash) =>
        Oldest is > 0 and var oldest && _storage.TryFindTransaction(in hash, out TransactionPlace place)
            && place.BlockNumber < oldest ? place.BlockNumber : null;

    /// <summary>The height that a tag stands for.</summary>
    /// <param name="tag">The tag.</param>
    /// <returns>The height.</returns>
    public ulong NumberOf(BlockTag tag) => tag switch
    {
        BlockTag.Pending => Pending?.Number ?? Latest.Number,
        BlockTag.Latest => Latest.Number,
        BlockTag.Attested => Tips[Tip.Attested].Number,
        BlockTag.Locked => Tips.Locked.Number,
        BlockTag.Safe => Tips.Checkpointed.Number,
        BlockTag.Proven => Tips[Tip.Proven].Number,
        BlockTag.Finalized => Tips.Finalized.Number,
        _ => Oldest,
    };

    /// <summary>A block by its tag.</summary>
    /// <param name="tag">The tag.</param>
    /// <returns>The block; null where it is not kept any more.</returns>
    public BlockView? FindBlock(BlockTag tag) => tag == BlockTag.Pending && Pending is { } pending ? ViewOf(pending) : FindBlock(NumberOf(tag));

    /// <summary>A block by its height; pending ones too.</summary>
    /// <param name="number">The height.</param>
    /// <returns>The block; null where there is none, or where it is not kept any more.</returns>
    public BlockView? FindBlock(ulong number)
    {
        if (number > Latest.Number)
        {
            return IsDegraded || number - Latest.Number > (ulong)PendingBlocks.Length ? null : ViewOf(PendingBlocks[(int)(number - Latest.Number) - 1]);
        }

        return InMemory(number) is { } block ? ViewOf(block)
            : _storage.TryGetBlock(number) is { } stored && _storage.TryGetReceipts(number) is { IsDefault: false } receipts
                ? new BlockView(stored.Header, stored.Hash, stored.Transactions, receipts)

            // Indexers ask for block 0 at every start. It has no transactions, so its header is all of it.
            : number == 0 && _storage.TryGetHeader(0) is { } genesis ? new BlockView(genesis, genesis.ComputeHash(), [], [])
            : null;
    }

    /// <summary>A block of the chain by its hash, or the pending one by its present hash.</summary>
    /// <param name="hash">The hash.</param>
    /// <returns>The block; null where the chain has none with it, or where it is not kept any more.</returns>
    public BlockView? FindBlock(in Hash256 hash)
    {
        for (int i = _chain.Length - 1; i > 0; i--)
        {
            if (_chain[i].Hash == hash)
            {
                return ViewOf(_chain[i]);
            }
        }

        foreach (PendingBlock pending in PendingBlocks)
        {
            if (pending.Hash == hash && !IsDegraded)
            {
                return ViewOf(pending);
            }
        }

        return _storage.TryFindBlock(in hash, out ulong number) && number <= _chain[0].Number ? FindBlock(number) : null;
    }

    /// <summary>Header of a block by its height, also where the block is pruned.</summary>
    /// <param name="number">The height.</param>
    /// <returns>The header; null where there is no such block.</returns>
    public BlockHeader? FindHeader(ulong number) => number > Latest.Number ? FindBlock(number)?.Header
        : number >= _chain[0].Number ? _chain[(int)(number - _chain[0].Number)].Header
        : _storage.TryGetHeader(number);

    /// <summary>The state after a block.</summary>
    /// <param name="tag">Which block.</param>
    /// <returns>The state; null where it is not kept any more.</returns>
    public IStateReader? FindState(BlockTag tag) => tag == BlockTag.Pending && Pending is { } pending ? pending.State : FindState(NumberOf(tag));

    /// <summary>The state after a block.</summary>
    /// <param name="number">Its height.</param>
    /// <returns>The state; null where there is no such block, or where its state is not kept any more.</returns>
    public IStateReader? FindState(ulong number)
    {
        if (number > Latest.Number)
        {
            return IsDegraded || number - Latest.Number > (ulong)PendingBlocks.Length ? null : PendingBlocks[(int)(number - Latest.Number) - 1].State;
        }

        if (number >= _chain[0].Number)
        {
            return _chain[(int)(number - _chain[0].Number)].State;
        }

        return _storage.TryGetState(number, out IStateReader? state) ? state : null;
    }

    /// <summary>A transaction that is in a block: of the chain first, then of the pending one.</summary>
    /// <param name="hash">The transaction.</param>
    /// <returns>Where it is; null where it is in no block that is kept.</returns>
    public TransactionView? FindTransaction(in Hash256 hash)
    {
        foreach (ulong number in _index.Find(in hash))
        {
            if (number > _chain[0].Number && FindBlock(number) is { } block)
            {
                int index = IndexOf(block, in hash);
                if (index >= 0)
                {
                    return new TransactionView(block, index);
                }
            }
        }

        if (!_storage.TryFindTransaction(in hash, out Execution.Blocks.TransactionPlace place) || FindBlock(place.BlockNumber) is not { } stored)
        {
            return null;
        }

        // An index entry can be damaged, or left from a fork: it never yields another transaction.
        return place.Index < stored.Transactions.Length && stored.Transactions[place.Index].Hash == hash
            ? new TransactionView(stored, place.Index)
            : null;
    }

    /// <summary>Searches the chain for logs, and the pending block where the range goes so far.</summary>
    /// <param name="filter">Which logs.</param>
    /// <param name="from">First block.</param>
    /// <param name="to">Last block.</param>
    /// <param name="limit">Most logs to return.</param>
    /// <param name="cancellationToken">Stops the search.</param>
    /// <returns>The logs, or that there are too many.</returns>
    public LogSearch FindLogs(LogFilter filter, ulong from, ulong to, int limit, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(filter);
        ImmutableArray<StoredLog>.Builder logs = ImmutableArray.CreateBuilder<StoredLog>();
        ulong floor = _chain[0].Number;
        if (from <= floor)
        {
            LogSearch stored = _storage.FindLogs(filter, from, Math.Min(to, floor), limit, cancellationToken);
            if (stored is not LogSearch.Found found)
            {
                return stored;
            }

            logs.AddRange(found.Logs);
        }

        for (ulong number = Math.Max(from, floor + 1); number <= to && FindBlock(number) is { } block; number++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ImmutableArray<Receipt> receipts = filter.MayMatch(block.Header.LogsBloom) ? block.Receipts : [];
            foreach ((Log log, int index, int logIndex) in filter.Search(receipts))
            {
                if (logs.Count == limit)
                {
                    return new LogSearch.TooMany(limit, number);
                }

                logs.Add(new StoredLog(log, number, block.Hash, block.Transactions[index].Hash, index, logIndex));
            }
        }

        return new LogSearch.Found(logs.ToImmutable());
    }

    /// <summary>Proves an account and some of its slots against a block's state root (EIP-1186).</summary>
    /// <param name="number">The block's height.</param>
    /// <param name="address">Which account.</param>
    /// <param name="slots">Which slots, before hashing.</param>
    /// <param name="token">Ends the proof of an old block, which can take seconds.</param>
    /// <returns>The proof; null where the block's state is not kept, or is too many changes away.</returns>
    public AccountProof? Prove(
        ulong number, in Address address, ReadOnlySpan<UInt256> slots, CancellationToken token = default) =>
        FindState(number) is { } state ? _storage.TryProve(state, in address, slots, token) : null;

    /// <summary>Finds the block that a transaction or call was made against.</summary>
    /// <param name="anchor">Hash of a block or root of a state.</param>
    /// <returns>The newest such block; null where there is none. A state root is found only in memory.</returns>
    public BlockId? FindAnchor(in Hash256 anchor)
    {
        for (int i = _chain.Length - 1; i >= 0; i--)
        {
            if (_chain[i].Hash == anchor || _chain[i].Header.StateRoot == anchor)
            {
                return _chain[i].Id;
            }
        }

        return _storage.TryFindBlock(in anchor, out ulong number) && number <= _chain[0].Number
            ? new BlockId(number, anchor)
            : null;
    }

    /// <summary>The highest view of the chain that holds a block.</summary>
    /// <param name="number">A height up to the newest executed block's.</param>
    /// <returns>The view.</returns>
    public Tip ViewOf(ulong number)
    {
        Tip view = Tip.Proposed;
        for (Tip tip = Tip.Attested; tip <= Tip.Finalized && number <= Tips[tip].Number; tip++)
        {
            view = tip;
        }

        return view;
    }

    private static BlockView ViewOf(ExecutedBlock block) => new(block.Header, block.Hash, block.Transactions, block.Receipts);

    private static BlockView ViewOf(PendingBlock block) => new(block.Header, block.Hash, block.Transactions, block.Receipts, block.Flashblocks.Length);

    private static int IndexOf(BlockView block, in Hash256 hash)
    {
        for (int i = 0; i < block.Transactions.Length; i++)
        {
            if (block.Transactions[i].Hash == hash)
            {
                return i;
            }
        }

        return -1;
    }

    private ChunkProposal? ReadParked(ulong number) =>
        FindParked(number) is { } parked && _storage.TryGetBlock(number) is { Transactions: var transactions }
        && parked.Restore(transactions) is var chunk
            ? new(chunk.Context, chunk.Header, chunk.Signature, [.. transactions.Select(static body => body.Raw)])
            : null;

    private ExecutedBlock? InMemory(ulong number) => number > _chain[0].Number && number <= Latest.Number ? _chain[(int)(number - _chain[0].Number)] : null;
}
