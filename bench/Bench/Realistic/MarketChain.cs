using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Load.Age;
using Cloud.Settlement.Deployment;

namespace Cloud.Bench.Realistic;

/// <summary>Makes a proven chain whose state has a market. No genesis file could hold that.</summary>
internal sealed class MarketChain(Market market) : IPostBlockRules
{
    // A part leaves the history before many follow, so that free pages do not make the state look larger.
    private const int BlocksPerPart = 16;

    private static readonly ChainSize Size = new(Blocks: 6000, Checkpoints: 600, Accounts: 0, Deposits: 1);

    // The machine shall limit the rate, not the gas target.
    private static readonly RollupCapacity Capacity = new() { MegagasPerSecond = 1000 };

    public StateChanges Apply(IStateReader state, ChunkContext context) =>
        Math.DivRem((int)context.Number - 1, BlocksPerPart) is (< Market.Parts and var part, 0)
            ? market.Part(part)
            : new StateChanges();

    internal async Task<MadeChain> MakeAsync(string folder, CancellationToken token)
    {
        MadeChain chain = new(folder);
        await ChainMaker.MakeAsync(chain, Size, Capacity, this, token);
        AddressIndexMaker.Fill(chain, token);
        return chain;
    }
}
