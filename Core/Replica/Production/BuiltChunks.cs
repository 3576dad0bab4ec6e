using Cloud.Execution.Building;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Replica.Head;

namespace Cloud.Replica.Production;

/// <summary>Keeps the chunks that this process has built, until they are signed. Called in turns.</summary>
internal sealed class BuiltChunks(BlockTree tree, PendingChunks pending, BlockRules rules)
{
    private readonly Dictionary<Hash256, Built> _built = [];

    internal BuildOutcome Add(BuildRequest request, BuildPlan plan, BuiltChunk chunk)
    {
        // A resumed chunk may have been published whole. Later chunks then build on the state of its flashblocks, and
        // the state that was computed again is another fork.
        PendingSession? session = pending.Find(request.Slot, request.Index);
        IStateLayer computed = session is { IsBroken: false, Block: { IsComplete: true } shown }
            && shown.Hash == chunk.Block.Hash
            ? shown.State
            : chunk.State;
        if (tree.Seal(computed, chunk.Block.Header.Number) is not { } state)
        {
            return new BuildOutcome.ParentUnavailable(request.Parent);
        }

        ChunkHeader header = new(
            request.Slot,
            request.Producer,
            request.Index,
            request.IsLast,
            plan.InHash,
            chunk.Block.Header,
            [.. chunk.Block.Transactions.Select(transaction => transaction.Hash)]);
        ChunkLimits used = new(
            plan.UsedBelow.Gas + chunk.Used.Gas,
            plan.UsedBelow.Transactions + chunk.Used.Transactions,
            plan.UsedBelow.Data + chunk.Used.Data);
        _built[chunk.Block.Hash] = new Built(chunk, state, used);
        return new BuildOutcome.Sealed(header, chunk.Block.Hash, rules.In(request.Slot).IsSlotFull(in used));
    }

    /// <summary>A chunk that was built here, with its signature; null for another one.</summary>
    internal ExecutedBlock? Find(ChunkProposal proposal, in Hash256 blockHash)
    {
        if (!_built.TryGetValue(blockHash, out Built? built))
        {
            return null;
        }

        BuiltChunk chunk = built.Chunk;
        return new ExecutedBlock
        {
            Header = chunk.Block.Header,
            Hash = blockHash,
            Proposal = new ChunkProposal(
                proposal.Context,
                proposal.Header,
                proposal.Signature,
                [.. chunk.Block.Transactions.Select(static transaction => transaction.Raw)]),
            Transactions = chunk.Block.Transactions,
            Receipts = chunk.Receipts,
            State = built.State,
            Changes = chunk.Changes,
            Used = chunk.Used,
            UsedInSlot = built.UsedInSlot,
        };
    }

    internal void ForgetThrough(ulong number)
    {
        foreach (Hash256 old in _built.Keys.Where(hash => _built[hash].Chunk.Block.Header.Number <= number).ToArray())
        {
            _built.Remove(old);
        }
    }

    private sealed record Built(BuiltChunk Chunk, IStateLayer State, ChunkLimits UsedInSlot);
}
