using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Bench.Execution;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;
using Cloud.L1.JsonRpc;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Traffic;

namespace Cloud.Bench.Pipeline;

/// <summary>Transfers at a node with the default limits, while others send more slow gas than it can run.</summary>
internal sealed class FloodSubject : ISubject
{
    private const int Committee = 4;
    private const int Users = 256;
    private const int Flooders = 128;
    private const int TransferRate = 100;
    private const int MostP99Ms = 250;
    private const string SlowestRow = "KZG_POINT_EVALUATION";

    // The default gas target. Senders do not wait for receipts, so the mempool grows.
    private const int FloodGasPerSecond = 150_000_000;

    // Above the accounts that a new chain has money for.
    private const int FirstAccount = 1_000;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Flood = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);
    private static readonly ulong ChainId = new RollupPlan().ChainId;

    // EIP-7825 allows a transaction 16.8 million gas.
    private static readonly Kind[] Kinds =
    [
        new("mempool", 2_000_000),
        new("largest calls", 16_000_000),
        new("failing conditions", 16_000_000, IsUnpaid: true),
        new("certified batches", 2_000_000, Ingest: "certified"),
    ];

    // Transfers pay no higher tip than the flood.
    internal static TransactionFields Transfer { get; } = new()
    {
        ChainId = ChainId,
        GasLimit = 21_000,
        MaxFeePerGas = 100_000_000_000,
        MaxPriorityFeePerGas = 1_000_000,
        To = TestAccount.Of(0).Address,
    };

    public string Name => "flood";

    public string Summary => "the base fee and the latency of transfers during a minute of the slowest gas";

    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        Kind[] named = [.. Kinds.Where(one => one.Name.StartsWith(bench.Cell, StringComparison.Ordinal))];
        string row = named is [] ? bench.Cell : SlowestRow;
        GasLoop loop = SlowGas.All().FirstOrDefault(one => one.Name.Contains(row, StringComparison.OrdinalIgnoreCase))
            ?? throw new GoalMissedException($"No flood and no row of ./bench.sh worst has '{row}' in its name.");
        List<(bool, string)> goals = [];
        foreach (Kind kind in named is [] ? Kinds[..1] : named)
        {
            goals.AddRange(await MeasureAsync(bench, kind, loop, cancellation));
        }

        bench.Judge([.. goals]);
    }

    private static async Task<(bool IsMet, string Goal)[]> MeasureAsync(
        BenchRun bench, Kind kind, GasLoop loop, CancellationToken token)
    {
        LoadAccount[] accounts = AccountsOf(Users + Flooders);
        await using LocalChain chain =
            await LocalChain.StartAsync(bench.Node, Committee, token, "--ingest", kind.Ingest);
        using HttpJsonRpc rpc = new(chain.RpcUrl, Flood, 1 << 20, TimeProvider.System);
        TransactionFields call = await SetUpAsync(rpc, accounts, loop, kind.Gas, token);
        RpcTarget waiting = new(rpc, waits: true);
        ILoadTarget flooded = kind.IsUnpaid ? new FailingConditions(rpc) : new RpcTarget(rpc, waits: false);

        TimeSpan flood = bench.Size(Flood, Moment);
        await SendAsync(waiting, accounts[..Users], Transfer, TransferRate, bench.Size(WarmUp, Moment));
        (double fee, double first) = (await ReadAsync("latest", "baseFeePerGas"), await ReadAsync("latest", "number"));
        Task<LoadSender> flooding = SendAsync(flooded, accounts[Users..], call, FloodGasPerSecond / kind.Gas, flood);
        LatencyHistogram shown = (await SendAsync(waiting, accounts[..Users], Transfer, TransferRate, flood)).Shown;
        (double rise, double p99) = (await ReadAsync("latest", "baseFeePerGas") / fee, shown.PercentileMs(0.99));
        double landed = await ReadAsync("safe", "number") - first;
        double late = (TransferRate * flood.TotalSeconds) - shown.Count;
        bench.AddHigherIsBetter($"{kind.Name}: calls that the node accepted", "", (await flooding).Accepted);
        bench.AddHigherIsBetter($"{kind.Name}: base fee after a minute", "times", rise);
        bench.AddHigherIsBetter($"{kind.Name}: its blocks on L1 by then", "", landed);
        bench.AddLowerIsBetter($"{kind.Name}: transfers, p50", "ms", shown.PercentileMs(0.5));
        bench.AddLowerIsBetter($"{kind.Name}: transfers, p99", "ms", p99);
        bench.AddLowerIsBetter($"{kind.Name}: transfers without a receipt", "", late);
        return
        [
            (rise > 1 || kind.IsUnpaid, $"{kind.Name}, a higher base fee"),
            (landed > 0, $"{kind.Name}, blocks on L1"),
            (late == 0, $"{kind.Name}, a receipt for each transfer"),
            (p99 < MostP99Ms, $"{kind.Name}, a p99 below {MostP99Ms} ms"),
        ];

        async Task<LoadSender> SendAsync(
            ILoadTarget target, LoadAccount[] from, TransactionFields fields, int rate, TimeSpan duration)
        {
            LoadSender sender = new(target, ChainId, from, null, TimeProvider.System);
            await sender.RunAsync(rate, duration, (_, _) => fields, token);
            return sender;
        }

        Task<double> ReadAsync(string block, string field) => FloodSubject.ReadAsync(rpc, block, field, token);
    }

    internal static LoadAccount[] AccountsOf(int count) =>
    [
        .. Enumerable.Range(FirstAccount, count)
            .Select(static number => new LoadAccount(Hex.Decode(TestAccount.Of(number).PrivateKey))),
    ];

    /// <summary>Reads a number of a block's header.</summary>
    internal static async Task<double> ReadAsync(
        HttpJsonRpc rpc, string block, string field, CancellationToken token) => Convert.ToUInt64(
            (await rpc.CallAsync("eth_getBlockByNumber", [block, false], token)).GetProperty(field).GetString(), 16);

    /// <summary>Funds the accounts, and deploys the loop.</summary>
    /// <returns>A call of the loop, which has succeeded once.</returns>
    internal static async Task<TransactionFields> SetUpAsync(
        HttpJsonRpc rpc, LoadAccount[] accounts, GasLoop loop, int gas, CancellationToken token)
    {
        const int LoaderLength = 13;
        TestAccount rich = TestAccount.Of(0);
        ulong nonce = 0;
        foreach (LoadAccount[] some in accounts.Chunk(16))
        {
            await Task.WhenAll(
                some.Select(one => RunAsync(Transfer with { To = one.Address, Value = 10_000_000_000_000_000_000 })));
        }

        Opcode[] loader =
        [
            .. GasLoop.Push(loop.Code.Length), Opcode.Dup1, .. GasLoop.Push(LoaderLength), Opcode.Push0,
            Opcode.CodeCopy, Opcode.Push0, Opcode.Return,
        ];
        byte[] creation = [.. loader.Select(static opcode => (byte)opcode), .. loop.Spending(gas).Code];
        TransactionFields call = Transfer with { GasLimit = (ulong)gas + 750_000, Data = loop.Input };
        JsonElement created = await RunAsync(call with { To = null, Data = creation });
        call = call with { To = Address.Parse(created.GetProperty("contractAddress").GetString()!) };
        await RunAsync(call);
        return call;

        async Task<JsonElement> RunAsync(TransactionFields fields)
        {
            string raw = $"{rich.Sign(fields with { Nonce = nonce++ }).Raw}";
            JsonElement receipt = await rpc.CallAsync("eth_sendRawTransactionSync", [raw], token);
            return receipt.GetProperty("status").ValueEquals("0x1")
                ? receipt
                : throw new InvalidOperationException($"A transaction has failed: {receipt}");
        }
    }

    private sealed record Kind(string Name, int Gas, bool IsUnpaid = false, string Ingest = "leader");

    /// <summary>Adds a condition that fails only after the transaction has run: a tip of 18 ETH.</summary>
    private sealed class FailingConditions(HttpJsonRpc rpc) : ILoadTarget
    {
        public async Task<Submission> SubmitAsync(Transaction transaction)
        {
            JsonObject conditions = new() { ["paysCoinbase"] = "0xffffffffffffffff" };
            return await rpc.CallAsync("eth_sendRawTransactionConditional", [$"{transaction.Raw}", conditions])
                .FailureAsync() is { } failure
                ? new Submission.Refused(failure.Message)
                : new Submission.Accepted(IsShown: false);
        }

        public Task<ulong?> NextNonceAsync(Address account) => new RpcTarget(rpc, waits: false).NextNonceAsync(account);
    }
}
