using Cloud.Deployment.Fees;

namespace Cloud.Bench.Economics;

/// <summary>L1's prices in each block. A blob's gas costs a sixteenth of the base fee (EIP-7918).</summary>
/// <param name="Name">For the report.</param>
/// <param name="Usual">The base fee outside a spike, in wei.</param>
/// <param name="Spike">The peak as a multiple of that; 1 for none.</param>
/// <param name="IsOfBlobs">Whether only the blob base fee has the spike.</param>
internal sealed record PriceScenario(string Name, ulong Usual, double Spike = 1, bool IsOfBlobs = false)
{
    private const int CalmBlocks = 6;
    private const int PeakBlocks = 3;

    // Full blocks, then empty ones: the fastest that Ethereum's base fee moves.
    private const double Rise = 1.125;
    private const double Fall = 0.875;

    /// <summary>The block from which on the price is the usual one for good.</summary>
    public int End => Spike > 1 ? FallsFrom + (int)Math.Ceiling(-Math.Log(Spike, Fall)) : 0;

    private int FallsFrom => CalmBlocks + (int)Math.Ceiling(Math.Log(Spike, Rise)) + PeakBlocks;

    public L1Prices In(int block)
    {
        double factor =
            block < FallsFrom ? Math.Pow(Rise, block - CalmBlocks) : Spike * Math.Pow(Fall, block - FallsFrom);
        L1Prices prices = L1Prices.AtReserve((ulong)(Usual * Math.Clamp(factor, 1, Spike)));
        return IsOfBlobs ? prices with { BaseFee = Usual } : prices;
    }
}
