using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Replica.ForkChoice;

/// <summary>The executed chunks above the settled block, with their certificates, and the chosen branch.</summary>
/// <remarks>
/// The lowest blocks of a long backlog are parked: they are on disk, and the tree keeps only their headers, without
/// side branches.
/// </remarks>
internal sealed class ChunkTree
{
    private readonly Dictionary<Hash256, ChainNode> _nodes = [];
    private readonly Dictionary<Hash256, ChainNode> _byChunk = [];
    private readonly Dictionary<Hash256, ChunkCertificate> _earlyCertificates = [];
    private readonly Queue<Hash256> _earlyOrder = [];
    private readonly int _maxEarlyCertificates;

    internal ChunkTree(ChainStart start, int maxEarlyCertificates)
    {
        _maxEarlyCertificates = maxEarlyCertificates;
        Root = new ChainNode(start.Block, start.Slot);
        _nodes.Add(start.Block.Hash, Root);
    }

    /// <summary>The block at which memory starts.</summary>
    internal ChainNode Root { get; private set; }

    /// <summary>The chosen branch above the root, lowest first.</summary>
    internal List<ChainNode> Chain { get; set; } = [];

    internal ChainNode Head => Chain.Count > 0 ? Chain[^1] : Root;

    /// <summary>The last block of the newest parked checkpoint; null once that is settled.</summary>
    internal ChainNode? Parked { get; private set; }

    /// <summary>The newest block that is settled or parked.</summary>
    internal ChainNode Ground => Parked ?? Root;

    /// <summary>How many chunks are in memory, side branches included.</summary>
    internal int Count => _nodes.Count - 1;

    internal int UnparkedCount => Count - (int)(Ground.Block.Number - Root.Block.Number);

    /// <summary>Certificates of chunks that are not executed yet.</summary>
    internal IEnumerable<ChunkCertificate> EarlyCertificates => _earlyCertificates.Values;

    internal ChainNode? Find(in Hash256 block) => _nodes.GetValueOrDefault(block);

    /// <summary>A block of the chosen branch; null for another.</summary>
    internal ChainNode? FindInChain(in Hash256 block) => Find(block) is { } node && IsIn(Chain, node) ? node : null;

    /// <summary>The block of the chosen branch with a number; the root for any number up to its own.</summary>
    internal ChainNode At(ulong number) =>
        number > Root.Block.Number ? Chain[(int)(number - Root.Block.Number) - 1] : Root;

    /// <summary>The block with a number in a branch above the root; null for none.</summary>
    internal ChainNode? FindAt(List<ChainNode> branch, ulong number) =>
        branch.ElementAtOrDefault((int)(number - Root.Block.Number) - 1);

    internal bool IsIn(List<ChainNode> branch, ChainNode node) => FindAt(branch, node.Block.Number) == node;

    /// <summary>Whether a block stands on another, or is it. False also where one of them is not here.</summary>
    internal bool IsAncestor(in Hash256 ancestor, in Hash256 descendant) =>
        Find(ancestor) is { } lower && Find(descendant)?.FindAncestor(lower.Block.Number) == lower;

    /// <summary>Chunks of the chosen branch with numbers above one and up to another.</summary>
    internal ImmutableArray<ChainChunk> Between(ulong from, ulong to)
    {
        if (to <= from || to <= Root.Block.Number)
        {
            return [];
        }

        int skip = from > Root.Block.Number ? (int)(from - Root.Block.Number) : 0;
        int take = (int)(to - Root.Block.Number) - skip;
        return [.. Chain.Skip(skip).Take(take).Select(static node => node.Chunk!)];
    }

    /// <summary>The lowest chunk of any branch above a block number that meets a condition; null for none.</summary>
    internal ChainNode? FindLowestAbove(ulong number, Func<ChainChunk, bool> condition) => _nodes.Values
        .Where(node => node.Chunk is { } chunk && node.Block.Number > number && condition(chunk))
        .MinBy(static node => node.Block.Number);

    /// <summary>The branch through a block. Above it, the first child that votes have not passed wins.</summary>
    internal List<ChainNode> BranchThrough(ChainNode block)
    {
        List<ChainNode> branch = block.PathAbove(Root);
        for (ChainNode node = block; node.Children.Find(static child => !child.IsPassed) is { } next; node = next)
        {
            branch.Add(next);
        }

        return branch;
    }

    internal void Add(ChainChunk chunk, ChainNode parent, bool isPassed)
    {
        ChainNode node = new(chunk.Block, chunk.Slot) { Chunk = chunk, Parent = parent, IsPassed = isPassed };
        parent.Children.Add(node);
        _nodes.Add(chunk.Block.Hash, node);
        _byChunk.TryAdd(chunk.Header.Hash, node);
        if (_earlyCertificates.Remove(chunk.Header.Hash, out ChunkCertificate? certificate))
        {
            node.Certify(certificate);
        }
    }

    /// <summary>Gives a certificate to its chunk, or keeps it until that comes.</summary>
    /// <param name="certificate">The certificate.</param>
    /// <param name="isEarly">Whether the chunk is not here.</param>
    /// <returns>False if the chunk had one.</returns>
    internal bool TryCertify(ChunkCertificate certificate, out bool isEarly)
    {
        ChainNode? node = _byChunk.GetValueOrDefault(certificate.ChunkHash);
        isEarly = node is null;
        if (node is { Certificate: null })
        {
            node.Certify(certificate);
            return true;
        }

        if (!isEarly || !_earlyCertificates.TryAdd(certificate.ChunkHash, certificate))
        {
            return false;
        }

        _earlyOrder.Enqueue(certificate.ChunkHash);
        if (_earlyOrder.Count > _maxEarlyCertificates)
        {
            _earlyCertificates.Remove(_earlyOrder.Dequeue());
        }

        return true;
    }

    /// <summary>Removes a chunk with all that stands on it.</summary>
    internal void Remove(ChainNode node)
    {
        node.Parent!.Children.Remove(node);
        Stack<ChainNode> stack = new([node]);
        while (stack.TryPop(out ChainNode? next))
        {
            Unindex(next);
            next.Children.ForEach(stack.Push);
        }
    }

    /// <summary>Removes the chunks that meet a condition, lowest first.</summary>
    internal void RemoveWhere(Func<ChainNode, bool> condition)
    {
        ChainNode[] chunks = [.. _nodes.Values.Where(node => node != Root).OrderBy(static node => node.Block.Number)];
        foreach (ChainNode node in chunks)
        {
            if (_nodes.ContainsKey(node.Block.Hash) && condition(node))
            {
                Remove(node);
            }
        }
    }

    /// <summary>Removes the side branches between two blocks.</summary>
    /// <returns>The blocks that stay above the lower one.</returns>
    internal List<ChainNode> RemoveRivals(ChainNode below, ChainNode last)
    {
        List<ChainNode> path = last.PathAbove(below);
        foreach (ChainNode step in path)
        {
            below.Children.FindAll(child => child != step).ForEach(Remove);
            below = step;
        }

        return path;
    }

    /// <summary>Parks the chosen branch up to a block.</summary>
    /// <returns>The chunks that were not parked before.</returns>
    internal ImmutableArray<ChainChunk> Park(ChainNode last)
    {
        ImmutableArray<ChainChunk> chunks = Between(Ground.Block.Number, last.Block.Number);
        RemoveRivals(Ground, last);
        Parked = last;
        return chunks;
    }

    /// <summary>Forgets the transactions of a parked chunk that is on disk.</summary>
    /// <param name="outline">The chunk without them, which later effects carry.</param>
    /// <returns>The chunk's certificate; null if it never came.</returns>
    internal ChunkCertificate? Release(ChainChunk outline)
    {
        if (Find(outline.Block.Hash) is not { } node)
        {
            return null;
        }

        _byChunk.Remove(node.Chunk!.Header.Hash);
        node.Chunk = outline;
        return node.Certificate;
    }

    /// <summary>Makes a block of the chosen branch the root.</summary>
    /// <returns>The chunks that leave memory; none if the root is that high already.</returns>
    internal ImmutableArray<ChainChunk> Settle(ulong number)
    {
        ImmutableArray<ChainChunk> chunks = Between(0, number);
        if (chunks.IsEmpty)
        {
            return [];
        }

        ChainNode last = At(number);
        Unindex(Root);
        Chain[..chunks.Length].ForEach(Unindex);
        Chain.RemoveRange(0, chunks.Length);
        Root = new ChainNode(last.Block, last.Slot);
        Root.Children.AddRange(last.Children);
        Root.Children.ForEach(child => child.Parent = Root);
        _nodes.Add(Root.Block.Hash, Root);
        Parked = Parked?.Block.Number > number ? Parked : null;
        return chunks;
    }

    private void Unindex(ChainNode node)
    {
        _nodes.Remove(node.Block.Hash);
        if (node.Chunk is { } chunk && _byChunk.GetValueOrDefault(chunk.Header.Hash) == node)
        {
            _byChunk.Remove(chunk.Header.Hash);
        }
    }
}
