using System.Diagnostics;
using Cloud.Deployment.Plans;
using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Load.Age;

namespace Cloud.Bench.Realistic;

/// <summary>Makes a proven chain whose state has a market. No genesis file could hold that.</summary>
internal sealed class MarketChain(Market market) : IPostBlockRules
{
    // A part leaves the history before many follow, so that free pages do not make the state look larger.
    private const int BlocksPerPart = 16;

    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestRest = TimeSpan.FromMinutes(30);
    private static readonly ChainSize Size = new(Blocks: 6000, Checkpoints: 600, Accounts: 0, Deposits: 1);

    // The machine shall limit the rate, not the gas target.
    private static readonly RollupCapacity Capacity = new() { MegagasPerSecond = 1000 };

    public StateChanges Apply(IStateReader state, ChunkContext context) =>
        Math.DivRem((int)context.Number - 1, BlocksPerPart) is (< Market.Parts and var part, 0)
            ? market.Part(part)
            : new StateChanges();

    /// <summary>Lets the states finish the merges that the making has left, which no running chain has.</summary>
    /// <remarks>The address index is a RocksDB store too, but opening it as a state would add columns to it.</remarks>
    internal static async Task RestAsync(MadeChain chain, CancellationToken token)
    {
        string index = AddressIndexMaker.FolderOf(chain);
        await Task.WhenAll(Directory.GetFiles(chain.Data, "CURRENT", SearchOption.AllDirectories)
            .Select(static file => Path.GetDirectoryName(file)!).Where(folder => folder != index).Select(RestAsync));

        async Task RestAsync(string folder)
        {
            using WorldState state = WorldState.Open(folder, new WorldStateOptions());
            long start = Stopwatch.GetTimestamp();
            do
            {
                if (Stopwatch.GetElapsedTime(start) > LongestRest)
                {
                    throw new TimeoutException($"{folder} still changes after {LongestRest.TotalMinutes} minutes.");
                }

                await Task.Delay(Quiet, token);
            }
            while (new DirectoryInfo(folder).GetFiles().Any(file => file.LastWriteTimeUtc + Quiet > DateTime.UtcNow));
        }
    }

    /// <summary>Finds the chain in a folder of made ones, or makes it there.</summary>
    internal static async Task<(MadeChain Chain, Market Market)> OpenAsync(
        string made, int holders, CancellationToken token)
    {
        string folder = Path.Combine(made, $"market-of-{holders}");
        string addresses = Path.Combine(folder, "holders");
        MadeChain chain = new(folder);
        if (File.Exists(addresses))
        {
            byte[] stored = await File.ReadAllBytesAsync(addresses, token);
            return (chain, new Market([.. stored.Chunk(Address.Length).Select(static bytes => new Address(bytes))]));
        }

        // An interrupted run leaves a part.
        Directory.CreateDirectory(folder).Delete(recursive: true);
        Address[] derived = Market.DeriveHolders(holders, token);
        Market market = new(derived);
        await ChainMaker.MakeAsync(chain, Size, Capacity, new MarketChain(market), token);
        AddressIndexMaker.Fill(chain, token);
        await File.WriteAllBytesAsync($"{addresses}.new", [.. derived.SelectMany(static one => one.ToArray())], token);
        File.Move($"{addresses}.new", addresses);
        return (chain, market);
    }
}
