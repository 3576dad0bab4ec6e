using System.Text.Json.Nodes;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing.Dev;
using Cloud.Testing.L1;

namespace Cloud.Host;

/// <summary>Serves a <see cref="DevChain"/> until the process is asked to end, and further ones on request.</summary>
/// <remarks>
/// It prints one line of JSON when a chain is ready. <c>startChain()</c> writes lines to its input: "start", or "stop"
/// and a chain's URL. Each gets one line in reply.
/// </remarks>
internal static class DevRun
{
    internal static async Task RunAsync(RunOptions options, CancellationToken stop)
    {
        RollupPlan plan = options.SecondProver ? LocalSecondProver.AddTo(DevChain.Plan) : DevChain.Plan;
        ReadyFolder ready = await ReadyFolder.DeployAsync(plan, stop);
        List<DevChain> chains = [];
        try
        {
            await OpenAsync(options.Listen);

            // A job in the background of a terminal would be stopped for reading it.
            using StreamReader input = new(Console.IsInputRedirected ? Console.OpenStandardInput() : Stream.Null);
            bool isOwned = false;
            while (await input.ReadLineAsync(stop).AsTask().WaitAsync(stop) is { } line)
            {
                if (line == "start")
                {
                    isOwned = true;
                    await OpenAsync(DevChain.AnyPort);
                }
                else if (chains.Find(chain => line == $"stop {UrlOf(chain)}") is { } ended)
                {
                    string reply = new JsonObject { ["url"] = UrlOf(ended) }.ToJsonString();
                    chains.Remove(ended);
                    await ended.DisposeAsync();
                    Console.WriteLine(reply);
                }
            }

            // The system closes the input also if the tests' process is killed. A container has none from the start.
            await (isOwned ? Task.CompletedTask : new TaskCompletionSource().Task.WaitAsync(stop));
        }
        finally
        {
            await Task.WhenAll(chains.Select(static chain => Task.Run(() => chain.DisposeAsync().AsTask())));
        }

        async Task OpenAsync(string listen)
        {
            chains.Add(new DevChain(ready, StartAsync));
            await chains[^1].OpenAsync(listen, stop);
            Console.WriteLine(Describe(chains[^1]).ToJsonString());
        }

        async Task<DevHost> StartAsync(RollupHostOptions start, CancellationToken token)
        {
            DevHost node = await DevHost.StartAsync(start, token);
            LocalL1 l1 = ((DevNetL1)start.OwnL1!).Chain;
            LocalSecondProver? prover = options.SecondProver
                ? await LocalSecondProver.StartAsync(
                    node.Host, l1, options with { Data = start.DataFolder }, Console.WriteLine, token)
                : null;
            return node with { Parts = prover is null ? node.Parts : [prover, .. node.Parts] };
        }
    }

    private static string UrlOf(DevChain chain) => chain.Address.ToString().TrimEnd('/');

    private static JsonObject Describe(DevChain chain)
    {
        string url = UrlOf(chain);
        Uri socket = new UriBuilder(chain.Address) { Scheme = Uri.UriSchemeWs, Path = "/ws" }.Uri;
        TimeSpan flashblock = chain.Host.Replica.Timetable.Budgets.FlashblockInterval;
        return new JsonObject
        {
            ["url"] = url,
            ["l1"] = $"{chain.L1Url}",
            ["rollup"] = $"{chain.Rollup}",
            ["operatorKey"] = chain.OperatorKey,
            ["keys"] = new JsonArray([.. chain.Accounts.Select(static account => (JsonNode)account.PrivateKey)]),
            ["chain"] = JsonNode.Parse(ChainDefinition.Of(chain.Host.Deployment, url, socket, null, flashblock)),
        };
    }
}
