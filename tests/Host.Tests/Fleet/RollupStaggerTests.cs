using Cloud.Consensus.Settings;
using Cloud.Protocol.Time;
using Cloud.Silo.Rollups;

namespace Cloud.Host.Tests.Fleet;

public sealed class RollupStaggerTests
{
    [Theory]
    [InlineData(4, 1, 1)]
    [InlineData(12, 2, 2)]
    [InlineData(72, 12, 6)]
    public void Rollups_end_their_slots_at_different_times_that_all_fit_the_timetable(int slot, int l1Slot, int chunk)
    {
        ConsensusTiming timing = ConsensusTiming.WithDefaults(
            TimingProfile.Continuous, DateTimeOffset.UnixEpoch.AddYears(50), TimeSpan.FromSeconds(slot), TimeSpan.FromSeconds(l1Slot), TimeSpan.FromSeconds(chunk));
        RollupStagger[] all = [.. Enumerable.Range(0, 256).Select(static part => new RollupStagger(part / 256.0))];

        Assert.Distinct(all.Select(stagger => Timetable.Create(timing, stagger.Apply(LocalBudgets.ClusterFor(timing, null))).OrThrow().Deadlines(1).Start));
        Assert.All(all, stagger => Assert.InRange(stagger.Apply(new PipelineOptions(), timing).Stagger, TimeSpan.Zero, timing.L1Slot / 2));
    }
}
