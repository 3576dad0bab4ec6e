using Cloud.Deployment.Fees;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Replica.Tests.Node;

namespace Cloud.Replica.Tests.Fees;

public sealed class HonestTargetTests
{
    private const ulong Gwei = 1_000_000_000;

    private static readonly HonestTarget Target = new(
        new NodeRollup().Genesis with
        {
            Fees = FeeRules.ForNewRollup(Gwei),
            SlotLimits = new(1_000_000_000, 1_200_000, 65_536) { Blobs = 10 },
        },
        chunksPerSlot: 6);

    [Theory]
    [InlineData(3 * Gwei, Gwei, 100_000_000, false)]
    [InlineData(7, 1, 1_000_000, false)]
    [InlineData(0, 2_000 * Gwei, 100 * Gwei, false)]
    [InlineData(0, 2_001 * Gwei, 100 * Gwei, true)]
    public void The_floor_makes_40_gas_pay_twice_for_a_byte_within_its_bounds(
        ulong baseFee, ulong blobFee, ulong floor, bool isExceeded)
    {
        L1Prices prices = new(baseFee, blobFee);

        Assert.Equal((floor, isExceeded), (FeeTerms.Default.FloorAt(prices), FeeTerms.Default.IsExceededAt(prices)));
    }

    [Theory]
    [InlineData(false, 500, 2_000)]
    [InlineData(true, 4, 9)]
    public void One_proposer_of_four_outruns_the_others_for_an_hour_only_if_they_idle(bool lowers, int least, int most)
    {
        const ulong Floor = Gwei / 50;
        FeeRules rules = FeeRules.ForNewRollup(Floor);
        BlockHeader block = new() { GasLimit = 30_000_000, BaseFeePerGas = Floor };
        UInt256 peak = Floor;
        for (int slot = 0; slot < 50; slot++)
        {
            bool isHonest = slot % 4 != 0;
            for (int index = 0; index < 12; index++)
            {
                UInt256 fee = rules.BaseFeeAfter(block);
                if (isHonest && index > 0 && !(lowers && Target.IsFarAbove(Floor, fee)))
                {
                    break;
                }

                Bytes declared = FeeTarget.Encode(isHonest ? Target.For(Floor, fee, 0) : ulong.MaxValue);
                (block, peak) = (block with { BaseFeePerGas = fee, ExtraData = declared }, UInt256.Max(peak, fee));
            }
        }

        Assert.InRange((int)(ulong)(peak / Floor), least, most);
    }

    [Fact]
    public void Absurd_prices_and_terms_overflow_nothing()
    {
        L1Prices absurd = new(UInt256.MaxValue, UInt256.MaxValue);
        FeeTerms widest = new(uint.MaxValue, 0, ulong.MaxValue);

        Assert.Equal(100 * Gwei, FeeTerms.Default.FloorAt(absurd));
        Assert.Equal(ulong.MaxValue, widest.FloorAt(absurd));
        Assert.Equal(ulong.MaxValue, Target.WithBacklog(ulong.MaxValue, ulong.MaxValue, widest));
        Assert.Equal(ulong.MaxValue, Target.For(0, UInt256.MaxValue, long.MaxValue));
        Assert.Equal(5UL, new FeeTerms(0, 9, 5).FloorAt(absurd));
    }

    [Theory]
    [InlineData(0, 0, 15_000)]
    [InlineData(15_800, 0, 15_800)]
    [InlineData(0, 100_000, 16_000)]
    [InlineData(15_800, 200_000, 17_000)]
    [InlineData(90_000, 200_000, 90_000)]
    public void The_target_is_the_larger_of_the_floor_and_of_what_the_data_asks(ulong floor, long data, ulong target) =>
        Assert.Equal(target, Target.For(floor, 16_000, data));

    [Theory]
    [InlineData(Gwei / 100, 20, Gwei / 100)]
    [InlineData(Gwei / 100, 21, Gwei / 100 * 21 / 20)]
    [InlineData(Gwei / 100, 40, Gwei / 100 * 2)]
    [InlineData(Gwei / 100, 5_000, Gwei / 100 * 16)]
    [InlineData(20 * Gwei, 5_000, 100 * Gwei)]
    public void A_backlog_beyond_two_slots_raises_the_floor_with_each_blob_up_to_a_bound(
        ulong floor, ulong blobs, ulong raised) =>
        Assert.Equal(raised, Target.WithBacklog(floor, blobs, FeeTerms.Default));

    [Fact]
    public void Two_wild_blocks_move_no_price_and_three_do()
    {
        FeePolicy policy = new();
        Assert.Null(policy.Prices);
        List<ulong> seen = [];
        foreach (ulong fee in (ulong[])[30, 30, 30, ulong.MaxValue, ulong.MaxValue, 900, 60, 60, 60])
        {
            policy.Add(new L1Prices(fee, 1));
            seen.Add((ulong)policy.Prices!.Value.BaseFee);
        }

        Assert.Equal([30, 30, 30, 30, 30, 900, 900, 900, 60], seen);
    }
}
