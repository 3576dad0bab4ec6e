using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;

namespace Cloud.Replica.ForkChoice;

/// <summary>Collects the effects of one input. Most are the difference between the chain before and after it.</summary>
internal sealed class ChainEffects(
    ChunkTree tree, KnownCheckpoints checkpoints, L1View l1, ConsensusTimetable timetable)
{
    private readonly ImmutableArray<ChainEffect>.Builder _effects = ImmutableArray.CreateBuilder<ChainEffect>();

    internal void Add(ChainEffect effect) => _effects.Add(effect);

    internal ImmutableArray<ChainEffect> Drain() => _effects.DrainToImmutable();

    /// <summary>Reports what the tree's chain has lost and won.</summary>
    /// <param name="before">The chain as it was.</param>
    /// <param name="from">Its tips.</param>
    /// <param name="to">The tips now.</param>
    /// <param name="reason">Why chunks are lost; null if a certified proposal has passed them.</param>
    internal void AddDifference(List<ChainNode> before, TipSet from, TipSet to, BreakReason? reason)
    {
        List<ChainNode> chain = tree.Chain;
        int common = 0;
        while (common < before.Count && common < chain.Count && before[common] == chain[common])
        {
            common++;
        }

        foreach (IGrouping<ulong?, ChainNode> slot in before.Skip(common).GroupBy(static node => node.Slot))
        {
            ImmutableArray<ChainChunk> chunks = [.. slot.Select(static node => node.Chunk!)];
            Add(new ChainEffect.Pruned(slot.Key!.Value, chunks, ReasonFor(chunks, reason))
            {
                // Only the lowest chunk keeps its parent.
                Resealed = slot.First() == before[common]
                    ? CountResealed(chunks[0], chain.ElementAtOrDefault(common)?.Chunk)
                    : 0,
            });
        }

        ulong fork = tree.Root.Block.Number + (ulong)common;
        for (Tip tip = Tip.Attested; tip <= Tip.Proven; tip++)
        {
            // Chunks that keep their place but lose a view. Those that lost the view below too are reported there.
            ulong below = Math.Min(fork, to[tip - 1].Number);
            if (tree.Between(to[tip].Number, Math.Min(from[tip].Number, below)) is { IsEmpty: false } chunks)
            {
                Add(new ChainEffect.FellBack(tip, chunks, ReasonFor(chunks, reason)));
            }
        }

        AddRise(Tip.Proposed, fork, to.Proposed.Number);
        AddRise(Tip.Attested, Math.Min(fork, from.Attested.Number), to.Attested.Number);

        // What gets to L1 before the votes are here was never told as locked.
        AddRise(Tip.Locked, Math.Max(Math.Min(fork, from.Locked.Number), to.Checkpointed.Number), to.Locked.Number);
        AddRise(Tip.Checkpointed, Math.Min(fork, from.Checkpointed.Number), to.Checkpointed.Number);
        AddRise(Tip.Proven, Math.Min(fork, from.Proven.Number), to.Proven.Number);
        for (Tip tip = Tip.Proposed; tip <= Tip.Proven; tip++)
        {
            if (from[tip] != to[tip])
            {
                Add(new ChainEffect.TipMoved(tip, from[tip], to[tip]));
            }
        }

        if (common < before.Count)
        {
            HashSet<Hash256> kept = [.. chain.Skip(common).SelectMany(static node => node.Chunk!.Transactions)];
            ImmutableArray<Hash256> lost =
                [.. before.Skip(common).SelectMany(node => node.Chunk!.Transactions).Where(one => !kept.Contains(one))];
            if (!lost.IsEmpty)
            {
                Add(new ChainEffect.Reinject(lost));
            }
        }
    }

    /// <summary>Reports the chunks that have reached a view, with L1's evidence where that view is L1's.</summary>
    internal void AddRise(Tip tip, ulong from, ulong to)
    {
        if (tree.Between(from, to) is { IsEmpty: false } chunks)
        {
            IEnumerable<L1Proof> proofs = (tip >= Tip.Checkpointed ? l1.Sound : [])
                .Where(one => one.LastBlock.Number > from && one.Header.FirstBlock <= to)
                .Select(one => tip >= Tip.Proven ? one.Landed with { Block = one.ProvenIn!.Value } : one.Landed);
            Add(new ChainEffect.Reached(tip, chunks, [.. proofs]));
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
        CheckpointHeader? header = checkpoints.FindOfSlot(chunk.Slot);
        return header?.LastBlock == chunk.Block.Number && header.BlockHash != chunk.Block.Hash
            ? chunk.Transactions.Length
            : 0;
    }

    private BreakReason ReasonFor(ImmutableArray<ChainChunk> chunks, BreakReason? reason) =>
        reason ?? new BreakReason.CheckpointMissing(chunks[0].Slot, timetable.SyncedDeadline(chunks[0].Slot));
}
