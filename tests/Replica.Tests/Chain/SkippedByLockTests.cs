using System.Collections.Immutable;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Chain;

/// <summary>Slot 3 is locked on genesis, and L1 gets the whole checkpoint of slot 1 all the same.</summary>
public sealed class SkippedByLockTests
{
    // Seconds after genesis, in slots of 36 s.
    private const double InWindow = 60;
    private const double AfterWindow = 120;

    private readonly ChainDriver _d = new(new ChainOptions { Late = new LateInclusion(64, 1), SettleDepth = 2 });
    private readonly ImmutableArray<ChainChunk> _one;
    private readonly ImmutableArray<ChainChunk> _three;
    private readonly CheckpointHeader _skipped;
    private readonly CheckpointHeader _locked;
    private double _seconds;

    public SkippedByLockTests()
    {
        (_one, _three) = (_d.Slot(1, 2), _d.Slot(3, 1));
        (_skipped, _locked) = (_d.Checkpoint(_one.AsSpan()), _d.Checkpoint(_three.AsSpan()));
        _d.L1(36);
        _d.L1(96);
        _d.Execute(_three.AsSpan());
    }

    [Theory]
    [InlineData(false, InWindow)]
    [InlineData(true, InWindow)]
    [InlineData(true, AfterWindow)]
    public void The_checkpoint_settles_and_rules_out_the_lock(bool namesBlobs, double at)
    {
        Lock(namesBlobs);
        Land(at);
        _d.Execute(_one.AsSpan());
        Sink();

        Assert.Equal(_one[1].Block, _d.Tips.Floor);
        Assert.True(_d.Tips.Checkpoints.IsRuledOut(_locked.Hash));
        Assert.Empty(_d.Tips.Backlog);
    }

    [Fact]
    public void A_proof_of_the_checkpoint_wins_over_the_lock()
    {
        Lock(namesBlobs: true);
        Land(InWindow);
        _d.L1(_seconds++, new RollupChange.EpochProven(1));
        _d.Execute(_one.AsSpan());

        Assert.Equal(_one[1].Block, _d.Tips.Tips.Proven);
        Assert.IsType<BreakReason.L1Mismatch>(Assert.Single(_d.Pruned).Reason);
    }

    private void Lock(bool namesBlobs)
    {
        LockCertificate held = _d.Rollup.Lock(_locked);
        DataCertificate? data = namesBlobs ? new(new LockedBlobs([_locked.Hash]), held.Signers) : null;
        _d.Apply(tips => tips.Locked(held with { Data = data }));
    }

    private void Land(double at)
    {
        _d.Reorg(1);
        _d.L1(at, ChainDriver.Landed(1, _skipped));
        _seconds = at + 1;
    }

    private void Sink()
    {
        for (int i = 0; i < 4; i++)
        {
            _d.L1(_seconds++);
        }
    }
}
