using System.Text.Json.Nodes;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing.Dev;
using Cloud.Testing.L1;

namespace Cloud.Host;

/// <summary>Serves a <see cref="DevChain"/> until the process is asked to end.</summary>
internal static class DevRun
{
    /// <summary>Prints one line of JSON once the chain is ready. <c>startChain()</c> reads it.</summary>
    internal static async Task RunAsync(RunOptions options, CancellationToken stop)
    {
        RollupPlan plan = options.SecondProver ? LocalSecondProver.AddTo(DevChain.Plan) : DevChain.Plan;
        await using DevChain chain = new(plan, StartAsync);
        await chain.OpenAsync(options.Listen, stop);
        string url = chain.Address.ToString().TrimEnd('/');
        Uri socket = new UriBuilder(chain.Address) { Scheme = Uri.UriSchemeWs, Path = "/ws" }.Uri;
        TimeSpan flashblock = chain.Host.Replica.Timetable.Budgets.FlashblockInterval;
        Console.WriteLine(new JsonObject
        {
            ["url"] = url,
            ["l1"] = $"{chain.L1Url}",
            ["rollup"] = $"{chain.Rollup}",
            ["operatorKey"] = chain.OperatorKey,
            ["keys"] = new JsonArray([.. chain.Accounts.Select(static account => (JsonNode)account.PrivateKey)]),
            ["chain"] = JsonNode.Parse(ChainDefinition.Of(chain.Host.Deployment, url, socket, null, flashblock)),
        }.ToJsonString());
        await new TaskCompletionSource().Task.WaitAsync(stop);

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
}
