using Cloud.Protocol.Committees;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.L1;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Watching;

public sealed class KeptCommitteesTests
{
    private static readonly L1Block Block = new(1, default, default, 0, default, 0, 0, 0);
    private static readonly L1Log Log = new(default, [], default, 1, default, default, 0);

    private RollupState _state = RollupState.Genesis(default);

    [Fact]
    public void Locked_checkpoints_find_their_committee_after_two_days_in_which_no_blob_has_landed()
    {
        Draw(0, 100);
        Prove(epochs: 30, slots: 1);
        Assert.Equal(65, _state.Committees.Count);

        // An hour of locks in epochs of eight slots, each posted by itself.
        Draw(100, 700);
        Prove(epochs: 7, slots: 8);
        Assert.Contains(93UL, _state.Committees.Keys);

        Prove(epochs: 300, slots: 1);
        Assert.Equal(65, _state.Committees.Count);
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

    private void Prove(int epochs, int slots)
    {
        for (int i = 1; i <= epochs * slots; i++)
        {
            Apply(new RollupEvent.CheckpointProposed(_state.Pending.Number + 1, CheckpointRecord.Genesis(default)));
            if (i % slots == 0)
            {
                Apply(new RollupEvent.EpochProven(_state.Proven.Number + 1, _state.Pending.Number, default));
            }
        }
    }

    private void Apply(RollupEvent read)
    {
        (_state, string? fault) = _state.Apply(Block, Log, read);
        Assert.Null(fault);
    }
}
