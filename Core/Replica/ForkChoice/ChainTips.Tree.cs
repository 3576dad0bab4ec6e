using System.Collections.Immutable;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Replica.ForkChoice;

public sealed partial class ChainTips
{
    private ChainOutcome TryAdd(ChainChunk chunk)
    {
        if (_nodes.ContainsKey(chunk.Block.Hash))
        {
            return new ChainOutcome.Ignored(ChainIgnoreReason.Duplicate);
        }

        bool isAwaited = IsAwaited(chunk.Slot);
        if (chunk.Block.Number <= Math.Max(Tips.Checkpointed.Number, Ground.Number) || IsOverForGood(chunk.Slot))
        {
            return new ChainOutcome.Ignored(ChainIgnoreReason.SlotOver);
        }

        if (!_nodes.TryGetValue(chunk.Header.Block.ParentHash, out ChainNode? parent))
        {
            return ChainOutcome.ParentUnknown.Instance;
        }

        ChunkParent position = new(parent.Block.Number, parent.Block.Hash, parent.Slot ?? _rootSlot, parent.Chunk?.Header);
        if (ChunkLink.CheckAgreed(_timetable.Consensus, position, chunk.Header) is { } fault)
        {
            return new ChainOutcome.WrongLink(fault);
        }

        if (ContradictsWaiting(chunk.Slot, chunk.Block, parent))
        {
            return ChainOutcome.ContradictsL1.Instance;
        }

        // What is on L1 is taken whatever the bound says: without it the chain would stop.
        if (!isAwaited && UnparkedCount >= _options.MaxChunks && Tips.Checkpointed.Number == _root.Block.Number)
        {
            return new ChainOutcome.LimitReached(nameof(ChainOptions.MaxChunks));
        }

        ChainNode node = new(chunk.Block, chunk, parent) { IsPassed = IsOver(chunk.Slot) };
        parent.Children.Add(node);
        _nodes.Add(chunk.Block.Hash, node);
        _byChunk.TryAdd(chunk.Header.Hash, node);
        if (_earlyCertificates.Remove(chunk.Header.Hash, out ChunkCertificate? certificate))
        {
            Certify(node, certificate);
        }

        return ChainOutcome.Accepted.Instance;
    }

    private static void Certify(ChainNode node, ChunkCertificate certificate)
    {
        // Before its rivals, behind those that were certified earlier: the first certificate decides.
        List<ChainNode> rivals = node.Parent!.Children;
        rivals.Remove(node);
        rivals.Insert(rivals.FindLastIndex(rival => rival.Certificate is not null) + 1, node);
        node.Certificate = certificate;
    }

    /// <summary>Chooses the chain from what is known, and reports the difference to what it was.</summary>
    /// <param name="reason">Why chunks are lost; null where only a lock or a certified proposal can cost any.</param>
    private void Choose(BreakReason? reason)
    {
        Overrule();
        ForgetDerived();
        if (_root.Block.Number > Math.Max(_firm.Number, _start.Number) && !_landed.All.Any(checkpoint => checkpoint.Skipped is null && checkpoint.LastBlock == _root.Block))
        {
            // Memory starts at a checkpoint that L1 has no longer.
            _effects.Add(new ChainEffect.RebuildNeeded(_landed.Floor));
            return;
        }

        (ChainNode top, int checkpoints) = TakeOver();
        if (_waiting is not null)
        {
            DropContradictions();
        }

        ChainNode held = Hold(top, checkpoints);
        List<ChainNode> chain = PathTo(held, _root);
        ulong checkpointed = top.Block.Number;
        for (ChainNode node = held; node.Children.Find(static child => !child.IsPassed) is { } next; node = next)
        {
            chain.Add(next);
        }

        if (_parked is not null && !IsIn(chain, _parked))
        {
            // The stored state cannot go back.
            _effects.Add(new ChainEffect.RebuildNeeded(_landed.Floor) { OverridesLock = true });
            return;
        }

        // Who locked a checkpoint has seen a quorum's attestations of all that is in it.
        ulong locked = LockedThrough(chain, checkpointed);
        ulong attested = locked;
        foreach (ChainNode node in chain)
        {
            if ((node.Certificate is not null || node.WasOnL1) && attested == node.Block.Number - 1)
            {
                attested = node.Block.Number;
            }
        }

        ulong proven = Math.Max(_firm.Number, _startProven.Number);
        foreach (LandedCheckpoint checkpoint in _landed.All.Take(checkpoints))
        {
            if (checkpoint.ProvenIn is null)
            {
                break;
            }

            proven = Math.Max(proven, checkpoint.LastBlock.Number);
        }

        Report(chain, attested, locked, checkpointed, proven, reason ?? _heldBy);
    }

    private static ulong LastBlockOf(CheckpointHeader checkpoint) => checkpoint.FirstBlock + checkpoint.Chunks - 1;

    /// <summary>How far the chain is locked, from the last block on L1 without a gap.</summary>
    private ulong LockedThrough(List<ChainNode> chain, ulong checkpointed)
    {
        ulong locked = checkpointed;
        foreach (LockCertificate held in _locks.Values)
        {
            ulong last = LastBlockOf(held.Checkpoint);
            if (last > locked && held.Checkpoint.FirstBlock <= locked + 1 && IsHeld(held.Checkpoint.Parent) && last - _root.Block.Number <= (ulong)chain.Count
                && chain[(int)(last - _root.Block.Number) - 1].Block.Hash == held.Checkpoint.BlockHash)
            {
                locked = last;
            }
        }

        return locked;
    }

    /// <summary>Walks along the checkpoints on L1 as far as their chunks are here, and removes what contradicts them.</summary>
    private (ChainNode Top, int Checkpoints) TakeOver()
    {
        ChainNode top = _root;
        int checkpoints = 0;
        _waiting = null;
        foreach (LandedCheckpoint checkpoint in _landed.All)
        {
            if (checkpoint.Skipped is not null)
            {
                break;
            }

            BlockId last = checkpoint.LastBlock;
            if (last.Number > top.Block.Number)
            {
                if (!_nodes.TryGetValue(last.Hash, out ChainNode? node) || node.Block != last)
                {
                    _waiting = checkpoint;
                    if (_announced.Add(checkpoint.Header.Hash))
                    {
                        _effects.Add(new ChainEffect.FetchCheckpoint(checkpoint.Number, checkpoint.Header));
                    }

                    break;
                }

                ChainNode below = top;
                foreach (ChainNode step in PathTo(node, top))
                {
                    RemoveChildrenBut(below, step);
                    (step.WasOnL1, step.IsPassed) = (true, false);
                    below = step;
                }

                top = node;

                // The slot ends here, whatever else its proposer sent.
                foreach (ChainNode extra in top.Children.FindAll(child => child.Slot <= checkpoint.Header.Slot))
                {
                    Remove(extra);
                }
            }

            checkpoints++;
        }

        if (_waiting is null)
        {
            _announced.Clear();
        }

        return (top, checkpoints);
    }

    private void DropContradictions()
    {
        foreach (ChainNode node in _nodes.Values.Where(node => node.Chunk is not null && node.Parent is not null).OrderBy(node => node.Block.Number).ToArray())
        {
            if (_nodes.ContainsKey(node.Block.Hash) && ContradictsWaiting(node.Chunk!.Slot, node.Block, node.Parent!))
            {
                Remove(node);
            }
        }
    }

    /// <summary>Whether a block cannot be in one chain with the checkpoint whose chunks are still to come.</summary>
    private bool ContradictsWaiting(ulong slot, BlockId block, ChainNode parent)
    {
        if (_waiting is not { } waiting || block.Number < waiting.Header.FirstBlock)
        {
            return false;
        }

        BlockId last = waiting.LastBlock;
        if (block.Number > last.Number)
        {
            for (ChainNode? node = parent; node is not null; node = node.Parent)
            {
                if (node.Block.Number == last.Number)
                {
                    return node.Block != last;
                }
            }

            return true;
        }

        return slot != waiting.Header.Slot || (block.Number == last.Number && block != last);
    }

    /// <summary>A block and its ancestors that are higher than another block, lowest first.</summary>
    private static List<ChainNode> PathTo(ChainNode node, ChainNode above)
    {
        List<ChainNode> path = [];
        for (ChainNode step = node; step.Block.Number > above.Block.Number; step = step.Parent!)
        {
            path.Add(step);
        }

        path.Reverse();
        return path;
    }

    private void RemoveChildrenBut(ChainNode node, ChainNode keep)
    {
        foreach (ChainNode child in node.Children.FindAll(child => child != keep))
        {
            Remove(child);
        }
    }

    private void Remove(ChainNode node)
    {
        node.Parent!.Children.Remove(node);
        Stack<ChainNode> stack = new([node]);
        while (stack.TryPop(out ChainNode? next))
        {
            Unindex(next);
            foreach (ChainNode child in next.Children)
            {
                stack.Push(child);
            }
        }
    }

    private void Unindex(ChainNode node)
    {
        _nodes.Remove(node.Block.Hash);
        if (node.Chunk is { } chunk && _byChunk.TryGetValue(chunk.Header.Hash, out ChainNode? indexed) && indexed == node)
        {
            _byChunk.Remove(chunk.Header.Hash);
        }
    }

    private void Report(List<ChainNode> chain, ulong attested, ulong locked, ulong checkpointed, ulong proven, BreakReason? reason)
    {
        List<ChainNode> before = _chain;
        TipSet tips = Tips;
        int common = 0;
        while (common < before.Count && common < chain.Count && before[common] == chain[common])
        {
            common++;
        }

        ulong fork = _root.Block.Number + (ulong)common;
        BlockId At(ulong number) => number > _root.Block.Number ? chain[(int)(number - _root.Block.Number) - 1].Block : _root.Block;
        (_chain, Bound) = (chain, At(locked));
        ChainNode? gap = chain.Find(node => node.Slot > (node.Parent!.Slot ?? _rootSlot ?? 0) + VotingRules.Patience);
        LastBeforeGap = gap?.Block.Number - 1 ?? ulong.MaxValue;
        _checkpointedSlot = checkpointed > _root.Block.Number ? chain[(int)(checkpointed - _root.Block.Number) - 1].Slot : _rootSlot;
        Tips = tips with
        {
            Proposed = chain.Count > 0 ? chain[^1].Block : _root.Block,
            Attested = At(attested),
            Locked = At(Math.Max(checkpointed, Math.Min(locked, LastBeforeGap))),
            Checkpointed = At(checkpointed),
            Proven = proven > _root.Block.Number ? At(proven) : ProvenBelow(proven),
        };

        HashSet<Hash256> kept = [];
        if (common < before.Count)
        {
            kept = [.. chain.Skip(common).SelectMany(node => node.Chunk!.Transactions)];
            foreach (IGrouping<ulong?, ChainNode> slot in before.Skip(common).GroupBy(node => node.Slot))
            {
                ImmutableArray<ChainChunk> chunks = [.. slot.Select(node => node.Chunk!)];
                _effects.Add(new ChainEffect.Pruned(slot.Key!.Value, chunks, ReasonFor(chunks, reason))
                {
                    // Only the lowest chunk keeps its parent.
                    Resealed = slot.First() == before[common]
                        ? CountResealed(chunks[0], chain.ElementAtOrDefault(common)?.Chunk)
                        : 0,
                });
            }
        }

        ReportFall(Tip.Attested, tips.Attested.Number, Tips.Attested.Number, ulong.MaxValue, fork, reason);
        ReportFall(Tip.Locked, tips.Locked.Number, Tips.Locked.Number, Tips.Attested.Number, fork, reason);
        ReportFall(Tip.Checkpointed, tips.Checkpointed.Number, Tips.Checkpointed.Number, Tips.Locked.Number, fork, reason);
        ReportFall(Tip.Proven, tips.Proven.Number, Tips.Proven.Number, Tips.Checkpointed.Number, fork, reason);
        ReportRise(Tip.Proposed, fork, Tips.Proposed.Number, []);
        ReportRise(Tip.Attested, Math.Min(fork, tips.Attested.Number), Tips.Attested.Number, []);

        // What gets to L1 before the votes are here was never told as locked.
        ReportRise(Tip.Locked, Math.Max(Math.Min(fork, tips.Locked.Number), Tips.Checkpointed.Number), Tips.Locked.Number, []);
        ReportRise(Tip.Checkpointed, Math.Min(fork, tips.Checkpointed.Number), Tips.Checkpointed.Number, _landed.All);
        ReportRise(Tip.Proven, Math.Min(fork, tips.Proven.Number), Tips.Proven.Number, _landed.All);
        for (Tip tip = Tip.Proposed; tip <= Tip.Proven; tip++)
        {
            if (tips[tip] != Tips[tip])
            {
                _effects.Add(new ChainEffect.TipMoved(tip, tips[tip], Tips[tip]));
            }
        }

        if (common < before.Count)
        {
            ImmutableArray<Hash256> lost = [.. before.Skip(common).SelectMany(node => node.Chunk!.Transactions).Where(transaction => !kept.Contains(transaction))];
            if (!lost.IsEmpty)
            {
                _effects.Add(new ChainEffect.Reinject(lost));
            }
        }
    }

    /// <summary>How many leading transactions of a chunk keep their place in another version of it.</summary>
    private int CountResealed(ChainChunk chunk, ChainChunk? successor)
    {
        if (successor is not null)
        {
            return (successor.Slot, successor.Index) == (chunk.Slot, chunk.Index)
                ? chunk.Transactions.AsSpan().CommonPrefixLength(successor.Transactions.AsSpan())
                : 0;
        }

        // The version that ends the slot's checkpoint decides about each of them, once it is executed.
        CheckpointHeader? header =
            _landed.All.LastOrDefault(landed => landed.Skipped is null && landed.Header.Slot == chunk.Slot)?.Header
            ?? FindLock(chunk.Slot)?.Checkpoint
            ?? Lineage(Views.Newest?.Proposal.Head ?? default).FirstOrDefault(one => one.Slot == chunk.Slot);
        return header is not null && LastBlockOf(header) == chunk.Block.Number && header.BlockHash != chunk.Block.Hash
            ? chunk.Transactions.Length
            : 0;
    }

    /// <summary>Without another reason, a certified proposal has passed the chunks.</summary>
    private BreakReason ReasonFor(ImmutableArray<ChainChunk> chunks, BreakReason? reason) =>
        reason ?? new BreakReason.CheckpointMissing(chunks[0].Slot, _timetable.Consensus.SyncedDeadline(chunks[0].Slot));

    /// <summary>Chunks that keep their place but lose a view, and are still in the view below it: those that lost that one too are reported there.</summary>
    private void ReportFall(Tip tip, ulong from, ulong to, ulong below, ulong fork, BreakReason? reason)
    {
        ImmutableArray<ChainChunk> chunks = Between(to, Math.Min(Math.Min(from, below), fork));
        if (!chunks.IsEmpty)
        {
            _effects.Add(new ChainEffect.FellBack(tip, chunks, ReasonFor(chunks, reason)));
        }
    }

    private void ReportRise(Tip tip, ulong from, ulong to, IReadOnlyList<LandedCheckpoint> landed)
    {
        ImmutableArray<ChainChunk> chunks = Between(from, to);
        if (chunks.IsEmpty)
        {
            return;
        }

        ImmutableArray<L1Proof>.Builder proofs = ImmutableArray.CreateBuilder<L1Proof>(0);
        foreach (LandedCheckpoint checkpoint in landed)
        {
            if (checkpoint.Skipped is null && checkpoint.LastBlock.Number > from && checkpoint.Header.FirstBlock <= to)
            {
                proofs.Add(tip >= Tip.Proven ? checkpoint.Landed with { Block = checkpoint.ProvenIn!.Value } : checkpoint.Landed);
            }
        }

        _effects.Add(new ChainEffect.Reached(tip, chunks, proofs.DrainToImmutable()));
    }

    /// <summary>Chunks of the chain in memory with numbers above one and up to another.</summary>
    private ImmutableArray<ChainChunk> Between(ulong from, ulong to)
    {
        if (to <= from || to <= _root.Block.Number)
        {
            return [];
        }

        int skip = from > _root.Block.Number ? (int)(from - _root.Block.Number) : 0;
        int take = (int)(to - _root.Block.Number) - skip;
        return [.. _chain.Skip(skip).Take(take).Select(node => node.Chunk!)];
    }

    /// <summary>The proven tip where it is at or below the block at which memory starts.</summary>
    private BlockId ProvenBelow(ulong number) =>
        number == _root.Block.Number ? _root.Block
        : number == _firm.Number ? _firm
        : number == _startProven.Number ? _startProven
        : _landed.All.First(checkpoint => checkpoint.LastBlock.Number == number).LastBlock;

    /// <summary>Hands the lowest checkpointed chunks over where memory is full.</summary>
    private void Shrink()
    {
        if (UnparkedCount <= _options.MaxChunks)
        {
            return;
        }

        foreach (LandedCheckpoint checkpoint in _landed.All)
        {
            if (checkpoint.LastBlock.Number > Tips.Checkpointed.Number)
            {
                break;
            }

            if (checkpoint.LastBlock.Number > _root.Block.Number)
            {
                SettleThrough(checkpoint.LastBlock.Number);
                if (UnparkedCount <= _options.MaxChunks)
                {
                    break;
                }
            }
        }
    }

    private void SettleThrough(ulong number)
    {
        int count = number > _root.Block.Number ? (int)(number - _root.Block.Number) : 0;
        if (count == 0)
        {
            return;
        }

        ImmutableArray<ChainChunk> chunks = [.. _chain.Take(count).Select(node => node.Chunk!)];
        ChainNode last = _chain[count - 1];
        ChainNode root = new(last.Block, null, null);
        foreach (ChainNode child in last.Children)
        {
            child.Parent = root;
            root.Children.Add(child);
        }

        Unindex(_root);
        foreach (ChainNode node in _chain.Take(count))
        {
            Unindex(node);
        }

        _nodes.Add(root.Block.Hash, root);
        _rootSlot = last.Slot;
        _root = root;
        _parked = _parked?.Block.Number > number ? _parked : null;
        LandedCheckpoint landed = _landed.All.First(checkpoint => checkpoint.LastBlock == root.Block);
        _settled = new ChainStart(root.Block, _rootSlot, landed.Number, landed.Block, CheckpointHash: landed.Header.Hash, InHash: landed.Header.InHash);
        _chain.RemoveRange(0, count);
        _effects.Add(new ChainEffect.Settled(chunks));
    }

    private Tip ViewOf(ulong number)
    {
        Tip view = Tip.Proposed;
        for (Tip tip = Tip.Attested; tip <= Tip.Finalized && number <= Tips[tip].Number; tip++)
        {
            view = tip;
        }

        return view;
    }

    /// <summary>Whether the slot has a checkpoint on L1, a lock or a certified proposal whose chunks are still to come.</summary>
    private bool IsAwaited(ulong slot) =>
        _awaited.Contains(slot)
        || (_waiting is { } waiting && _landed.All.Any(checkpoint => checkpoint.Skipped is null && checkpoint.Number >= waiting.Number && checkpoint.Header.Slot == slot));

    private ChainNode? LowestAbove(ulong number, Func<ChainChunk, bool> condition)
    {
        ChainNode? lowest = null;
        foreach (ChainNode node in _nodes.Values)
        {
            if (node.Chunk is { } chunk && node.Block.Number > number && (lowest is null || node.Block.Number < lowest.Block.Number) && condition(chunk))
            {
                lowest = node;
            }
        }

        return lowest;
    }
}
