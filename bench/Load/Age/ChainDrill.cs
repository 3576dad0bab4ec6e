using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Testing.L1;
using Cloud.Traffic;

namespace Cloud.Load.Age;

/// <summary>Runs a copy of a made chain on its L1, and measures the node from outside.</summary>
/// <param name="chain">The chain.</param>
/// <param name="folder">A folder for the copy, the stores and the logs.</param>
/// <param name="anvil">The present part of L1.</param>
/// <param name="l1">All of L1.</param>
/// <param name="isShort">Whether to leave out the warm-up, and to restart only once.</param>
internal sealed class ChainDrill(MadeChain chain, string folder, AnvilProcess anvil, L1Proxy l1, bool isShort)
{
    internal const int Tps = 200;

    private const int Restarts = 3;
    private const int Receipts = 500;
    private const int LogQueries = 41;

    // What L1 still serves when a node starts from the snapshot.
    private const ulong UnexpiredBlocks = 2048;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(10);

    private readonly ChainSize _size = chain.Size!;

    private string Data => Path.Combine(folder, "data");

    private string Blobs => Path.Combine(folder, "blobs");

    private string CloudLog => Path.Combine(folder, "cloud.log");

    /// <param name="logBlocks">Blocks of a log query.</param>
    /// <param name="duration">How long the measured load lasts.</param>
    /// <param name="token">Ends the run.</param>
    internal async Task<AgeFigures> MeasureAsync(int logBlocks, TimeSpan duration, CancellationToken token)
    {
        AgeFigures figures;
        await using (NodeProcess node = new(Data, l1.Address, Blobs))
        {
            await node.ReadyAsync(await ReadL1HeadAsync(token), token);
            await PreconfirmAsync(node, token);
            _ = await LoadAsync(node, isShort ? TimeSpan.Zero : WarmUp, token);
            long loadedFrom = Stopwatch.GetTimestamp();
            Task<LoadSender> load = LoadAsync(node, duration, token);
            List<double> heaps = [];
            do
            {
                heaps.Add(await node.ReadHeapAsync(token) / (1 << 20));
            }
            while (await Task.WhenAny(load, Task.Delay(TimeSpan.FromSeconds(1), token)) != load);
            LatencyHistogram shown = (await load).Shown;
            TimeSpan loaded = Stopwatch.GetElapsedTime(loadedFrom);
            figures = new AgeFigures(
                0,
                0,
                Median(heaps),
                Math.Round(shown.PercentileMs(0.5), 3),
                await ReadReceiptsAsync(node, token),
                await ReadLogsAsync(node, logBlocks, token))
            {
                Tps = Math.Round(shown.Count / loaded.TotalSeconds),
            };
            await node.UntilAsync(
                "posting checkpoints",
                async () => await node.ReadTipAsync("checkpointed", token) > (ulong)_size.Blocks,
                token);
        }

        List<(double Seconds, double Requests)> starts = [];
        while (starts.Count < (isShort ? 1 : Restarts))
        {
            await anvil.AskAsync("evm_mine", [], token);
            (ulong head, int requests) = (await ReadL1HeadAsync(token), l1.Requests);
            long begin = Stopwatch.GetTimestamp();
            await using NodeProcess node = new(Data, l1.Address, Blobs);
            await node.ReadyAsync(head, token);
            starts.Add((Stopwatch.GetElapsedTime(begin).TotalSeconds, l1.Requests - requests));
        }

        return figures with
        {
            ReadySeconds = Median(starts.Select(static start => start.Seconds)),
            L1Requests = Median(starts.Select(static start => start.Requests)),
        };
    }

    /// <summary>Has <c>cloud withdraw</c> finish the made withdrawal, and returns whether L1 has paid it.</summary>
    internal async Task<bool> WithdrawAsync(CancellationToken token)
    {
        await using NodeProcess node = new(Data, l1.Address, Blobs);
        await node.ReadyAsync(await ReadL1HeadAsync(token), token);
        string hash = $"{chain.Withdrawal}";
        await NodeProcess.RunCloudAsync(
            CloudLog,
            ["withdraw", "--transaction", hash, "--wait", "--data", Data, "--url", node.Address, "--l1", l1.Address],
            token);
        return await anvil.Client.GetBalanceAsync(ChainTraffic.Receiver, BlockTag.Latest, token)
            == ChainTraffic.Amount;
    }

    /// <summary>Writes a snapshot, lets L1's history expire, and starts a node that has only the keys.</summary>
    /// <returns>Seconds for the snapshot, and for the node until it is ready and has preconfirmed a transfer.</returns>
    internal async Task<(double Create, double Ready)> StartFromSnapshotAsync(CancellationToken token)
    {
        (string backup, string empty) = (Path.Combine(folder, "keys.tar.gz"), Path.Combine(folder, "restored"));
        await NodeProcess.RunCloudAsync(CloudLog, ["backup", backup, "--data", Data], token);
        await NodeProcess.RunCloudAsync(CloudLog, ["restore", backup, "--data", empty], token);
        long begin = Stopwatch.GetTimestamp();
        await NodeProcess.RunCloudAsync(
            CloudLog, ["snapshot", "create", Blobs, "--data", Data, "--l1", l1.Address], token);
        double create = Stopwatch.GetElapsedTime(begin).TotalSeconds;
        ulong head = await ReadL1HeadAsync(token);
        l1.Oldest = head - Math.Min(head, UnexpiredBlocks);
        begin = Stopwatch.GetTimestamp();
        await using NodeProcess node = new(empty, l1.Address, Blobs);
        await node.ReadyAsync(head, token);
        await PreconfirmAsync(node, token);
        return (create, Stopwatch.GetElapsedTime(begin).TotalSeconds);
    }

    private static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return Math.Round(sorted[sorted.Length / 2], 3);
    }

    /// <summary>Waits until the node builds blocks. After a pause, L1 first has to draw a committee.</summary>
    internal static async Task PreconfirmAsync(NodeProcess node, CancellationToken token)
    {
        L1Client l2 = new(node.Rpc);
        Transaction transfer = ChainTraffic.User.Sign(new TransactionFields
        {
            Type = TransactionType.DynamicFee,
            GasLimit = 21_000,
            MaxFeePerGas = 10_000_000_000,
            To = ChainTraffic.User.Address,
            ChainId = ChainMaker.Plan.ChainId,
            Nonce = await l2.GetNonceAsync(ChainTraffic.User.Address, BlockTag.Pending, token),
        });
        _ = await node.AskAsync("eth_sendRawTransaction", [Hex.Encode(transfer.Raw.Span)], token);
        await node.UntilAsync(
            "building blocks",
            async () => await node.AskAsync("eth_getTransactionReceipt", [$"{transfer.Hash}"], token)
                is { ValueKind: JsonValueKind.Object },
            token);
    }

    private static async Task<LoadSender> LoadAsync(NodeProcess node, TimeSpan duration, CancellationToken token)
    {
        LoadSender sender =
            Transfers.Of(ChainTraffic.Crowd, new RpcTarget(node.Rpc, waits: true), ChainMaker.Plan.ChainId, null);
        await sender.RunAsync(Tps, duration, Transfers.Next, token);
        return sender.Refusals.IsEmpty
            ? sender
            : throw new InvalidOperationException($"the node rejects transfers: {string.Join(", ", sender.Refusals)}");
    }

    /// <summary>Times a request, and checks its result.</summary>
    private static async Task<double> TimeAsync(
        NodeProcess node, string method, JsonNode parameter, Func<JsonElement, bool> isRight, CancellationToken token)
    {
        long begin = Stopwatch.GetTimestamp();
        JsonElement result = await node.AskAsync(method, [parameter], token);
        double taken = Stopwatch.GetElapsedTime(begin).TotalMilliseconds;
        return isRight(result) ? taken : throw new InvalidOperationException($"{method} is wrong for {parameter}");
    }

    private async Task<ulong> ReadL1HeadAsync(CancellationToken token) =>
        (await anvil.Client.GetBlockAsync(BlockTag.Latest, token))!.Number;

    private async Task<double> ReadReceiptsAsync(NodeProcess node, CancellationToken token)
    {
        // All hashes first, so that no receipt's block is the one that the node has just read.
        List<(string Block, string Hash)> transactions = [];
        for (long i = 0; i < Receipts; i++)
        {
            string block = L1History.Quantity((ulong)(1 + (i * _size.Blocks / Receipts)));
            JsonElement found = await node.AskAsync("eth_getBlockByNumber", [block, false], token);
            transactions.Add((block, found.GetProperty("transactions")[0].GetString()!));
        }

        List<double> times = [];
        foreach ((string block, string hash) in transactions)
        {
            times.Add(await TimeAsync(
                node,
                "eth_getTransactionReceipt",
                hash,
                receipt => receipt is { ValueKind: JsonValueKind.Object }
                    && receipt.GetProperty("blockNumber").GetString() == block,
                token));
        }

        return Median(times);
    }

    private async Task<double> ReadLogsAsync(NodeProcess node, int blocks, CancellationToken token)
    {
        List<double> times = [];
        for (long i = 0; i < LogQueries; i++)
        {
            int first = (int)(1 + (i * (_size.Blocks - blocks) / (LogQueries - 1)));
            int expected = Enumerable.Range(first, blocks).Count(block => block % ChainTraffic.Topics == i);
            JsonObject filter = new()
            {
                ["address"] = $"{ChainTraffic.Logger}",
                ["topics"] = new JsonArray($"{L1History.Word((ulong)i)}"),
                ["fromBlock"] = L1History.Quantity((ulong)first),
                ["toBlock"] = L1History.Quantity((ulong)(first + blocks - 1)),
            };

            // The new chain has only one such range, so its pages are always in memory. The old one's must be too.
            _ = await node.AskAsync("eth_getLogs", [filter.DeepClone()], token);
            times.Add(await TimeAsync(node, "eth_getLogs", filter, logs => logs.GetArrayLength() == expected, token));
        }

        return Median(times);
    }
}
