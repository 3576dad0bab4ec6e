using Cloud.Deployment.Fees;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Support;

/// <summary>A new rollup whose base fee rises by a sixteenth with every block, from 1 gwei in block 1.</summary>
internal sealed class RisingFeeChain : TestChain
{
    private RisingFeeChain()
        : base(null, Change)
    {
    }

    public static async Task<RisingFeeChain> StartAsync(
        Action<WebApplicationBuilder, TestChain>? configure = null, Address? feeRecipient = null)
    {
        RisingFeeChain chain = new() { FeeRecipient = feeRecipient };
        await OpenAsync(chain, builder =>
        {
            builder.Services.AddSingleton(chain.Time);
            configure?.Invoke(builder, chain);
        });
        chain.Node.Fees.Terms = static () => new FeeTerms(200, ulong.MaxValue, ulong.MaxValue);
        await chain.SealAsync();
        return chain;
    }

    public UInt256 BaseFeeOf(ulong block) => Node.View.FindHeader(block)!.BaseFeePerGas;

    /// <summary>Nothing is posted to L1 here, so all blocks are in one long slot.</summary>
    private static GenesisConfig Change(GenesisConfig genesis) => genesis with
    {
        Fees = FeeRules.ForNewRollup(1_066_666_666),
        Timing = Protocol.Time.ConsensusTiming.WithDefaults(
            genesis.Timing.Profile, genesis.Timing.Genesis, TimeSpan.FromMinutes(20), genesis.Timing.L1Slot,
            genesis.Timing.Chunk),
        SlotLimits = genesis.SlotLimits with { Gas = 36_000_000_000, DataBytes = 60_000_000 },
        Accounts = Predeploys.FillReserved([.. genesis.Accounts, .. Predeploys.Create(ChainId)]),
    };
}
