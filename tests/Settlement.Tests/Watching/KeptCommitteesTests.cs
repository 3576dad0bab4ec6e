using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Committees;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Watching;

public sealed class KeptCommitteesTests
{
    private const ulong EpochSlots = 8;

    private static readonly L1Block Block = new(1, default, default, 0, default, 0, 0, 0);
    private static readonly L1Log Log = new(default, [], default, 1, default, default, 0);

    private RollupState _state = RollupState.Genesis(default);

    [Fact]
    public void Locked_checkpoints_find_their_committee_after_two_days_in_which_no_blob_has_landed()
    {
        Draw(0, 100);
        Prove(0, 93, slots: 1);
        Assert.Equal(65, _state.Committees.Count);

        // An hour of locks in epochs of eight slots, each posted by itself.
        Draw(100, 700);
        Prove(93, 100, slots: 8);
        Assert.Contains(99UL, _state.Committees.Keys);

        Prove(698, 699, slots: 1);
        Assert.Equal(65, _state.Committees.Count);
    }

    [Fact]
    public void Provers_that_catch_up_take_no_committee_from_a_backlog_that_has_waited_as_long()
    {
        Draw(0, 205);
        Prove(65, 135, slots: 1);
        Assert.Equal(134UL, _state.Committees.Keys.First());
    }

    [Fact]
    public void A_chain_that_stands_for_ever_keeps_a_bounded_number()
    {
        Draw(0, 1100);
        Assert.Equal((1024, 1099UL), (_state.Committees.Count, _state.Committees.Keys.Last()));
    }

    private void Draw(ulong from, ulong to)
    {
        for (ulong epoch = from; epoch < to; epoch++)
        {
            Committee drawn =
                Assert.IsType<CommitteeResult.Formed>(Committee.Of(epoch, [Anvil.Rich], default(Hash256))).Committee;
            Apply(new RollupEvent.CommitteeDrawn(epoch, default, new CommitteeTree(drawn).Commitment, drawn.Members));
        }
    }

    private void Prove(ulong from, ulong to, ulong slots)
    {
        for (ulong epoch = from; epoch < to; epoch++)
        {
            for (ulong slot = epoch * EpochSlots; slot < (epoch * EpochSlots) + slots; slot++)
            {
                Apply(new RollupEvent.CheckpointProposed(_state.Pending.Number + 1, new(default, default, slot, 0)));
            }

            Apply(new RollupEvent.EpochProven(_state.Proven.Number + 1, _state.Pending.Number, default));
        }
    }

    /// <summary>Each event is followed by a block without any.</summary>
    private void Apply(RollupEvent read)
    {
        (RollupState after, string? fault) = _state.Apply(Block, Log, read);
        Assert.Null(fault);
        _state = WatchedBlock.Of(Block, [], after, EpochSlots).Block.After;
    }
}
