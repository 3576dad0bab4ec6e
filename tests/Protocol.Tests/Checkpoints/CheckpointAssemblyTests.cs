using System.Collections.Immutable;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tests.Support;
using Cloud.Protocol.Time;

namespace Cloud.Protocol.Tests.Checkpoints;

public sealed class CheckpointAssemblyTests
{
    private static readonly Hash256 Parent = TestRollup.Digest("parent");

    private readonly TestRollup _rollup = new();

    private ConsensusTimetable Timetable => _rollup.Timetable.Consensus;

    [Fact]
    public void The_header_names_first_and_last_chunk_sums_the_gas_and_starts_with_the_slot()
    {
        ImmutableArray<ChunkHeader> chunks = _rollup.Chunks(5, 4);
        CheckpointHeader header = _rollup.Checkpoint(chunks, Parent);
        Assert.Equal((5UL, Parent, 1UL, 4U), (header.Slot, header.Parent, header.FirstBlock, header.Chunks));
        Assert.Equal(chunks[3].Block.ComputeHash(), header.BlockHash);
        Assert.Equal(chunks[3].Block.StateRoot, header.StateRoot);
        Assert.Equal(4UL * 42_000, header.GasUsed);
        Assert.Equal((ulong)_rollup.Timetable.Consensus.SlotStart(5).ToUnixTimeSeconds(), header.Timestamp);
        Assert.Equal(CheckpointHeader.HashOfChunks([.. chunks.Select(chunk => chunk.Hash)]), header.ChunksHash);
    }

    [Fact]
    public void Case_41_each_field_of_a_proposed_header_is_compared()
    {
        ImmutableArray<ChunkHeader> chunks = _rollup.Chunks(5, 3);
        CandidateChunk[] candidates = Candidates(chunks);
        CheckpointHeader good = CheckpointAssembly.HeaderOf(Timetable, Parent, candidates, Hash256.Zero);
        CheckpointFault? Check(CheckpointHeader header) => CheckpointAssembly.Check(Timetable, header, Parent, candidates, Hash256.Zero, SlotLimits.None);
        CheckpointHeader With(
            Hash256? parent = null, ulong? firstBlock = null, uint? count = null, Hash256? chunksHash = null, Hash256? blockHash = null, Hash256? stateRoot = null,
            Hash256? inHash = null, Hash256? outHash = null, ulong? timestamp = null, Address? recipient = null, ulong? gas = null) => new(
                good.Slot, parent ?? good.Parent, firstBlock ?? good.FirstBlock, count ?? good.Chunks, chunksHash ?? good.ChunksHash, blockHash ?? good.BlockHash,
                stateRoot ?? good.StateRoot, inHash ?? good.InHash, outHash ?? good.OutHash, timestamp ?? good.Timestamp, recipient ?? good.FeeRecipient, gas ?? good.GasUsed);
        Hash256 wrong = TestRollup.Digest("wrong");

        Assert.Null(Check(good));
        Assert.Equal(CheckpointFault.WrongParent, Check(With(parent: wrong)));
        Assert.Equal(CheckpointFault.FirstBlockMismatch, Check(With(firstBlock: 2)));
        Assert.Equal(CheckpointFault.LastChunkMismatch, Check(With(count: 2)));
        Assert.Equal(CheckpointFault.TooManyChunks, Check(With(count: 7)));
        Assert.Equal(CheckpointFault.LastChunkMismatch, Check(With(blockHash: wrong)));
        Assert.Equal(CheckpointFault.ChunksMismatch, Check(With(chunksHash: wrong)));
        Assert.Equal(CheckpointFault.StateRootMismatch, Check(With(stateRoot: wrong)));
        Assert.Equal(CheckpointFault.InHashMismatch, Check(With(inHash: wrong)));
        Assert.Equal(CheckpointFault.OutHashMismatch, Check(With(outHash: wrong)));
        Assert.Equal(CheckpointFault.TimestampMismatch, Check(With(timestamp: 1)));
        Assert.Equal(CheckpointFault.FeeRecipientMismatch, Check(With(recipient: TestRollup.NumberedAddress(9))));
        Assert.Equal(CheckpointFault.GasMismatch, Check(With(gas: 1)));
        Assert.Equal(
            CheckpointFault.LimitExceeded, CheckpointAssembly.Check(Timetable, good, Parent, candidates, Hash256.Zero, new SlotLimits(good.GasUsed - 1, 0, 100)));
        Assert.Equal(
            CheckpointFault.LimitExceeded, CheckpointAssembly.Check(Timetable, good, Parent, candidates, Hash256.Zero, new SlotLimits(good.GasUsed, 0, 5)));
    }

    [Fact]
    public void A_header_of_the_first_chunks_is_valid_while_its_slot_goes_on()
    {
        ImmutableArray<ChunkHeader> chunks = _rollup.Chunks(5, 3);
        CheckpointHeader shorter = _rollup.Checkpoint(chunks[..2], Parent);
        Assert.Null(
            CheckpointAssembly.Check(Timetable, shorter, Parent, Candidates(chunks), Hash256.Zero, SlotLimits.None));
    }

    private static CandidateChunk[] Candidates(ImmutableArray<ChunkHeader> chunks) =>
        [.. chunks.Select(static chunk => new CandidateChunk(chunk, chunk.Block.ComputeHash()))];
}
