using Cloud.Deployment.Genesis;
using Cloud.Deployment.Plans;
using Cloud.Execution.Processing;
using Cloud.L1.Blobs;
using Cloud.Protocol.Time;

namespace Cloud.Settlement.Tests.Deployment;

public sealed class RollupCapacityTests
{
    [Theory]
    [InlineData(12, 2, 2, 54)]
    [InlineData(24, 12, 2, 18)]
    [InlineData(72, 12, 6, 54)]
    public void The_room_of_a_slot_follows_its_length_and_the_blocks_of_L1(int slot, int l1Slot, int chunk, int blobs)
    {
        GenesisConfig genesis = new RollupCapacity().ApplyTo(Genesis(slot, l1Slot, chunk));
        Assert.Empty(genesis.Validate());
        Assert.Equal(blobs, genesis.SlotLimits.Blobs);
        Assert.Equal(300_000_000UL * (ulong)slot, genesis.SlotLimits.Gas);
        Assert.Equal(300_000_000UL * (ulong)chunk, genesis.GasLimit);
        Assert.InRange((double)genesis.SlotLimits.DataBytes / BlobFrame.Capacity(blobs, 0), 0.97, 1);
    }

    [Fact]
    public void Gas_data_and_blobs_are_set_each_by_itself()
    {
        RollupCapacity usual = new();
        GenesisConfig genesis = Genesis(12, 2, 2);
        Assert.Equal(20_000_000UL, usual.With(5, null, null).ApplyTo(genesis).GasLimit);
        Assert.Equal(120_000UL, usual.With(null, 10, null).ApplyTo(genesis).SlotLimits.DataBytes);
        Assert.Equal(6, usual.With(null, null, 6).ApplyTo(genesis).SlotLimits.Blobs);
        Assert.Contains("Blobs is 97", Assert.Single(usual.With(null, null, 97).Check()), StringComparison.Ordinal);
    }

    private static GenesisConfig Genesis(int slot, int l1Slot, int chunk) => new()
    {
        Chain = new ChainConfig { ChainId = 901 },
        Rollup = Address.Parse("0x00000000000000000000000000000000000000c0", null),
        Timing = ConsensusTiming.WithDefaults(
            TimingProfile.Continuous, DateTimeOffset.UnixEpoch.AddDays(20_000), TimeSpan.FromSeconds(slot), TimeSpan.FromSeconds(l1Slot), TimeSpan.FromSeconds(chunk)),
    };
}
