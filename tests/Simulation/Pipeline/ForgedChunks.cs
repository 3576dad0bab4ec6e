using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;

namespace Cloud.Simulation.Pipeline;

/// <summary>Chunks that a misbehaving proposer signs past its ledger.</summary>
internal static class ForgedChunks
{
    /// <summary>The first chunk of a slot without transactions, on the newest block of silo 0; right but for what is changed.</summary>
    internal static ChunkProposal OnHead(
        SimulatedPipeline pipeline, ulong slot, Func<BlockHeader, BlockHeader> change, Address? signer = null, uint index = 0, bool isLast = false) =>
        On(pipeline.Replica(0).View.Recent[^1], pipeline, slot, change, signer, index, isLast);

    /// <summary>The same on any block that is in memory.</summary>
    /// <remarks>It consumes no message from L1 if the running hash is that of its parent.</remarks>
    internal static ChunkProposal On(
        ExecutedBlock parent,
        SimulatedPipeline pipeline,
        ulong slot,
        Func<BlockHeader, BlockHeader> change,
        Address? signer = null,
        uint index = 0,
        bool isLast = false,
        Hash256 inHash = default)
    {
        Address producer = pipeline.ProposerOf(slot);
        BlockRules rules = new(pipeline.Genesis, pipeline.Timetable);

        // Executed, so that nothing but what is changed is wrong.
        using ChunkExecution execution = new(parent.State, rules.ContextOf(parent.Header, parent.Hash, slot, index, in producer, null));
        BlockHeader header = change(execution.Close().Header);
        ChunkHeader chunk = new(slot, producer, index, isLast, inHash, header, []);
        return new ChunkProposal(pipeline.Genesis.Context, chunk, pipeline.Sign(signer ?? producer, chunk.Statement), []);
    }

    /// <summary>A chunk's first flashblock without transactions, on the newest block of a silo.</summary>
    internal static Flashblock FirstFlashblock(
        SimulatedPipeline pipeline, int silo, ulong slot, Address feeRecipient, uint chunk = 0)
    {
        ExecutedBlock parent = pipeline.Replica(silo).View.Recent[^1];
        ChunkContext context = new BlockRules(pipeline.Genesis, pipeline.Timetable)
            .ContextOf(parent.Header, parent.Hash, slot, chunk, in feeRecipient, null);
        using ChunkExecution execution = new(parent.State, context);
        BlockHeader block = execution.Close().Header;
        FlashblockDiff diff = new(
            block.StateRoot, block.ReceiptsRoot, block.LogsBloom, 0, block.ComputeHash(), [], [],
            block.WithdrawalsRoot, block.BlobGasUsed);
        FlashblockPayload payload = new(
            slot, pipeline.ProposerOf(slot), chunk, 0, FlashblockPayload.PayloadIdOf(slot, chunk), block.Number, default,
            isLast: false, (ulong)pipeline.Now.ToUnixTimeMilliseconds(), context.ToBase(), diff);
        return new(pipeline.Genesis.Context, payload, pipeline.Sign(payload.Producer, payload.Statement));
    }

    /// <summary>A whole slot of one empty chunk, which leaves out every message from L1 that waits.</summary>
    /// <param name="parent">The last block of the checkpoint below.</param>
    /// <param name="below">That checkpoint; null for genesis.</param>
    /// <param name="pipeline">The cluster.</param>
    /// <param name="slot">The slot.</param>
    internal static (CheckpointHeader Header, ChunkProposal Chunk) SlotOn(
        ExecutedBlock parent, CheckpointHeader? below, SimulatedPipeline pipeline, ulong slot)
    {
        ChunkProposal chunk = On(
            parent, pipeline, slot, static header => header, isLast: true, inHash: below?.InHash ?? default);
        return SlotOf(chunk, below, pipeline);
    }

    /// <summary>A whole slot with the block of good flashblocks, under a false list or a false running hash.</summary>
    /// <param name="shown">The slot's first chunk, as far as its flashblocks go.</param>
    /// <param name="below">The checkpoint below.</param>
    /// <param name="pipeline">The cluster.</param>
    internal static (CheckpointHeader Header, ChunkProposal Chunk) Misdescribing(
        PendingBlock shown, CheckpointHeader below, SimulatedPipeline pipeline)
    {
        ImmutableArray<Bytes> bodies = [.. shown.Transactions.Select(static one => one.Raw)];
        Hash256 inHash = below.InHash;
        if (pipeline.Context.Random.Next(2) == 0)
        {
            inHash = Keccak256.Hash("no inbox has this"u8);
        }
        else
        {
            bodies = bodies.IsEmpty ? [SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, 0, 0)] : [];
        }

        Address producer = pipeline.ProposerOf(shown.Slot);
        ChunkHeader chunk = new(
            shown.Slot, producer, 0, true, inHash, shown.Header, [.. bodies.Select(raw => Keccak256.Hash(raw.Span))]);
        ChunkProposal signed = new(pipeline.Genesis.Context, chunk, pipeline.Sign(producer, chunk.Statement), bodies);
        return SlotOf(signed, below, pipeline);
    }

    private static (CheckpointHeader Header, ChunkProposal Chunk) SlotOf(
        ChunkProposal chunk, CheckpointHeader? below, SimulatedPipeline pipeline)
    {
        CheckpointHeader header = CheckpointAssembly.HeaderOf(
            pipeline.Timetable,
            below?.Hash ?? default,
            [new CandidateChunk(chunk.Header, chunk.Header.Block.ComputeHash())],
            Hash256.Zero);
        return (header, chunk);
    }
}
