using System.Diagnostics;
using Cloud.Deployment.Folders;
using Cloud.Harness;
using Cloud.Load.Age;
using Cloud.Testing.L1;

namespace Cloud.Bench.Interfaces;

/// <summary>Times the lines of requests.txt at a node with an old chain, and at anvil with the newest blocks.</summary>
internal sealed class InterfacesSubject : ISubject
{
    // Anvil's chain is short, so these inputs are not the same there.
    private static readonly string[] OfOldBlocks = ["eth_feeHistory", "eth_getLogs", "eth_getProof"];

    // Anvil's time for these grows with the square of a block's transactions, to minutes for the large block.
    private static readonly string[] Quadratic = ["debug_traceBlockByHash", "debug_traceBlockByNumber"];

    public string Name => "interfaces";

    public string Summary => "each JSON-RPC method, status route and command on an old chain, beside anvil";

    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        DirectoryInfo scratch = Directory.CreateTempSubdirectory("preconf-interfaces-");
        try
        {
            await RunAsync(bench, scratch.FullName, cancellation);
        }
        finally
        {
            scratch.Delete(recursive: true);
        }
    }

    private static async Task RunAsync(BenchRun bench, string scratch, CancellationToken token)
    {
        ChainSize size = bench.Size(new ChainSize(50_000, 5_000, 500_000, 1_000), new(1_000, 100, 1_000, 10));
        await Console.Error.WriteLineAsync($"== making a chain of {size}".AsMemory(), token);
        MadeChain chain = new(scratch);
        await ChainMaker.MakeAsync(chain, size, token);
        AddressIndexMaker.Fill(chain, token);
        L1History history = chain.ReadHistory();
        await using AnvilProcess present = await AgedL1.StartAsync(chain, history, token);
        await using L1Proxy l1 = await L1Proxy.StartAsync(history, present.Address, token);
        Launch program = new("dotnet", [bench.Node]) { Variables = { ["Gateway__Limits__AddressPerSecond"] = "0" } };
        await using NodeProcess node = new(chain.Data, l1.Address, Path.Combine(scratch, "blobs"), program);
        await node.ReadyAsync(history.End, token);
        await ChainDrill.PreconfirmAsync(node, token);
        await using AnvilProcess anvil = await AnvilProcess.StartAsync(
            ["--chain-id", $"{ChainMaker.Plan.ChainId}", "--no-mining", "--order", "fifo"], token);
        using Endpoint ours = new(new Uri($"{node.Address}/rpc"));
        using Endpoint theirs = new(anvil.Address);
        await new TwinChains(ours, theirs, token).FillAsync(size.Blocks, bench.Size(10, 1));
        foreach (Endpoint endpoint in (Endpoint[])[ours, theirs])
        {
            await endpoint.WarmUpAsync(bench.Size(5_000, 1), token);
        }

        ours.Values["$validator"] = () => $"{RollupDeployment.Load(chain.Data)!.Genesis.Validators[0]}";
        (ours.Values["$url"], ours.Values["$data"]) = (() => node.Address, () => chain.Data);
        ours.Values["$scratch"] = () => scratch;
        foreach (Request request in
            Request.ReadAll().Where(one => one.Title.Contains(bench.Cell, StringComparison.Ordinal)))
        {
            if (request.Name == "eth_sendRawTransactionSync")
            {
                await theirs.AskAsync("evm_setAutomine", "[true]", token);
            }

            string[] inputs = request.IsOfBlock ? ["small", "large", "old"] : [request.IsLarge ? "large" : ""];
            foreach (string input in inputs)
            {
                bench.AddLowerIsBetter(
                    $"{request.Title}{(input == "" ? "" : $", {input}")}{(request.IsOfBlock ? " block" : "")}",
                    "ms",
                    request.Name == "cloud"
                        ? await TimeCommandAsync(ours.Fill(request, input), l1.Address, token)
                        : await ours.TimeAsync(request, input, bench.Budget / 5, token),
                    await TimePeerAsync(request, input));
            }
        }

        double[] ratios = [.. bench.Measurements.Select(static one => one.Ratio).OfType<double>()];
        double mean = Math.Exp(ratios.DefaultIfEmpty(1).Average(Math.Log));
        bench.AddHigherIsBetter("all that anvil has too, geometric mean", "times", mean);

        async Task<double?> TimePeerAsync(Request request, string input)
        {
            try
            {
                return request.Name is "GET" or "cloud" || input == "old"
                    || (request.IsLarge && OfOldBlocks.Contains(request.Name))
                    || (input == "large" && Quadratic.Contains(request.Name))
                    ? null
                    : await theirs.TimeAsync(request, input, bench.Budget / 5, token);
            }
            catch (InvalidOperationException)
            {
                // Anvil lacks the method.
                return null;
            }
        }
    }

    /// <returns>The milliseconds of one run, with the start of its process.</returns>
    private static async Task<double> TimeCommandAsync(string words, string l1, CancellationToken token)
    {
        Launch cloud = Launch.Cloud(words.Split(' '))
            .With([("PRECONF_L1", l1), ("PRECONF_L1_KEY", ChainTraffic.User.PrivateKey)]);
        long begin = Stopwatch.GetTimestamp();
        (int code, _, string errors) = await cloud.RunAsync(token);

        // With 1 a check has run and found something, as doctor does on a made chain.
        return code <= 1
            ? Stopwatch.GetElapsedTime(begin).TotalMilliseconds
            : throw new InvalidOperationException($"cloud {words} has failed: {errors}");
    }
}
