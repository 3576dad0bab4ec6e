using System.Collections.Immutable;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tests.Support;
using Cloud.Protocol.Voting;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Chain;

/// <summary>Drives <see cref="ChainTips"/> with whole slots and L1 blocks. After every step it checks what must always hold.</summary>
internal sealed class ChainDriver
{
    private readonly List<(L1BlockRef Id, DateTimeOffset At)> _l1 = [];
    private int _fork;

    internal ChainDriver(ChainOptions? options = null, int members = 4)
    {
        options ??= new ChainOptions { Late = ExpiresWithWindow };
        Rollup = new TestRollup(members);
        Tips = new ChainTips(Rollup.Timetable, new ChainStart(new BlockId(0, TestRollup.Digest("genesis block"))), options);
        Now = Rollup.Timetable.Consensus.FrameStart(0);
    }

    /// <summary>The newest contract's rules, with a lock that expires as its window of one slot ends.</summary>
    internal static LateInclusion ExpiresWithWindow { get; } = new(SlotsPerEpoch: 1, ProofWindow: 0);

    internal TestRollup Rollup { get; }

    internal ChainTips Tips { get; }

    internal DateTimeOffset Now { get; set; }

    internal List<ChainEffect> Effects { get; } = [];

    internal L1BlockRef L1Head => _l1[^1].Id;

    internal IEnumerable<ChainEffect.Pruned> Pruned => Effects.OfType<ChainEffect.Pruned>();

    internal static ImmutableArray<ChainChunk> Chain(ImmutableArray<ChunkHeader> headers) => [.. headers.Select(ChainChunk.Of)];

    internal ImmutableArray<ChainChunk> Slot(ulong slot, int chunks, ChainChunk? parent = null, string variant = "") =>
        Chain(Rollup.Chunks(slot, chunks, parent?.Header.Block, variant));

    /// <summary>Executes chunks while their slot runs.</summary>
    internal void Execute(params ReadOnlySpan<ChainChunk> chunks)
    {
        foreach (ChainChunk chunk in chunks)
        {
            Now = Max(Now, Rollup.During(chunk.Slot, chunk.Index));
            Assert.IsType<ChainOutcome.Accepted>(Apply(tips => tips.Executed(chunk)));
        }
    }

    internal void Certify(params ReadOnlySpan<ChainChunk> chunks)
    {
        foreach (ChainChunk chunk in chunks)
        {
            Assert.IsType<ChainOutcome.Accepted>(Apply(tips => tips.Certified(Rollup.Certify(chunk.Header))));
        }
    }

    internal void Lock(CheckpointHeader header) => Apply(tips => tips.Locked(Rollup.Lock(header)));

    internal CheckpointHeader Checkpoint(ReadOnlySpan<ChainChunk> chunks, Hash256 parent = default) =>
        Rollup.Checkpoint(chunks.ToArray().Select(static chunk => chunk.Header), parent);

    /// <summary>Makes the chunks final, with a proposal that ends their slot.</summary>
    internal CheckpointHeader Close(ReadOnlySpan<ChainChunk> chunks, Hash256 parent = default)
    {
        CheckpointHeader header = Checkpoint(chunks, parent);
        Agree(Proposal.Of(new ViewId(header.Slot, header.Chunks - 1), null, [header], isLast: true), isCommit: true);
        return header;
    }

    /// <summary>Ends a slot on a checkpoint, without the chunks above that.</summary>
    internal void Pass(ulong slot, Hash256 head = default, bool isCommit = true) =>
        Agree(Proposal.Empty(new ViewId(slot, 0), null, head), isCommit);

    internal void Agree(Proposal proposal, bool isCommit = false) =>
        Assert.IsType<ChainOutcome.Accepted>(Apply(tips => tips.Agreed(Rollup.Certify(proposal, isCommit))));

    /// <summary>Adds an L1 block at a time after genesis.</summary>
    internal L1BlockRef L1(double seconds, params ImmutableArray<RollupChange> changes)
    {
        DateTimeOffset at = TestRollup.Genesis.AddSeconds(seconds);
        Now = Max(Now, at);
        ulong number = _l1.Count == 0 ? 100 : L1Head.Number + 1;
        L1BlockRef id = new(number, TestRollup.Digest($"l1 {number} {_fork}"));
        Hash256 parent = _l1.Count == 0 ? TestRollup.Digest("l1 start") : L1Head.Hash;
        _l1.Add((id, at));
        Assert.IsType<ChainOutcome.Accepted>(Apply(tips => tips.Observe(new L1Update.Block(id, parent, at, changes))));
        return id;
    }

    internal void Reorg(int depth)
    {
        _l1.RemoveRange(_l1.Count - depth, depth);
        _fork++;
        Assert.IsType<ChainOutcome.Accepted>(Apply(tips => tips.Observe(new L1Update.Reorged(L1Head))));
    }

    internal static RollupChange Landed(ulong number, CheckpointHeader header, AttestationVerdict verdict = AttestationVerdict.Valid) =>
        new RollupChange.CheckpointLanded(number, header, verdict);

    internal ChainOutcome Apply(Func<ChainTips, ChainStep> input)
    {
        ChainStep step = input(Tips);
        Effects.AddRange(step.Effects);
        CheckInvariants();
        return step.Outcome;
    }

    internal void CheckInvariants()
    {
        TipSet tips = Tips.Tips;
        Assert.True(tips.Finalized.Number <= tips.Proven.Number, "finalized <= proven");
        Assert.True(tips.Proven.Number <= tips.Checkpointed.Number, "proven <= checkpointed");
        Assert.True(tips.Checkpointed.Number <= tips.Attested.Number, "checkpointed <= attested");
        Assert.True(tips.Attested.Number <= tips.Proposed.Number, "attested <= proposed");
        BlockId below = Tips.Floor;
        foreach (ChainChunk chunk in Tips.ChunksAbove(0))
        {
            Assert.Equal(below.Number + 1, chunk.Block.Number);
            Assert.Equal(below.Hash, chunk.Header.Block.ParentHash);
            below = chunk.Block;
        }

        Assert.Equal(below, tips.Proposed);
        foreach (Tip tip in Enum.GetValues<Tip>())
        {
            if (tips[tip].Number > Tips.Floor.Number)
            {
                Assert.Contains(Tips.ChunksAbove(0), chunk => chunk.Block == tips[tip]);
            }
        }
    }

    private static DateTimeOffset Max(DateTimeOffset left, DateTimeOffset right) => left > right ? left : right;
}
