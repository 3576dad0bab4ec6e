using Cloud.Deployment.Fees;
using Cloud.Silo;

namespace Cloud.Host.Tests;

public sealed class DefaultFeeTests
{
    private const ulong Gwei = 1_000_000_000;

    /// <summary>The least gas of a byte of calldata that is not zero (EIP-7623).</summary>
    private const ulong GasPerByte = 40;

    [Fact]
    public void Users_pay_for_their_data_at_the_highest_prices_that_the_publisher_bids()
    {
        SiloOptions silo = new();
        L1Prices dearest = new(silo.CheckpointMaxGwei * Gwei, silo.CheckpointMaxBlobGwei * Gwei);

        Assert.InRange(FeeTerms.Default.FloorAt(dearest) * GasPerByte, (ulong)dearest.PerByte, ulong.MaxValue);
    }
}
