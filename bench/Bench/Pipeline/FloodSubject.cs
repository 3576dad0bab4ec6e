using System.Text.Json;
using Cloud.Bench.Execution;
using Cloud.Execution.Evm;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Settlement.JsonRpc;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Traffic;

namespace Cloud.Bench.Pipeline;

/// <summary>Transfers at a node with the default limits, while others send more slow gas than it can run.</summary>
internal sealed class FloodSubject : ISubject
{
    private const int Committee = 4;
    private const int Users = 64;
    private const int Flooders = 32;
    private const int TransferRate = 100;
    private const int MostP99Ms = 250;
    private const string SlowestRow = "KZG_POINT_EVALUATION";

    // Each runs two million gas, so this is the default gas target. Senders wait for answers, and send fewer.
    private const int FloodRate = 75;

    // Above the accounts that a new chain has money for.
    private const int FirstAccount = 1_000;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Flood = TimeSpan.FromMinutes(1);
    private static readonly ulong ChainId = new RollupPlan().ChainId;

    // Transfers pay no higher tip than the flood.
    private static readonly TransactionFields Transfer = new()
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
        string row = bench.Cell is "" ? SlowestRow : bench.Cell;
        GasLoop loop = SlowGas.All().FirstOrDefault(one => one.Name.Contains(row, StringComparison.OrdinalIgnoreCase))
            ?? throw new GoalMissedException($"No row of ./bench.sh worst has '{row}' in its name.");
        LoadAccount[] accounts =
        [
            .. Enumerable.Range(FirstAccount, Users + Flooders)
                .Select(static number => new LoadAccount(Hex.Decode(TestAccount.Of(number).PrivateKey))),
        ];
        await using LocalChain chain = await LocalChain.StartAsync(bench.Node, Committee, cancellation);
        using HttpJsonRpc rpc = new(chain.RpcUrl, Flood, 1 << 20, TimeProvider.System);
        TransactionFields call = await SetUpAsync(rpc, accounts, loop, cancellation);

        await SendAsync(accounts[..Users], Transfer, TransferRate, WarmUp);
        LoadSender alone = await SendAsync(accounts[Users..], call, 1, TimeSpan.FromSeconds(3));
        double before = await ReadBaseFeeAsync();
        Task<LoadSender> flooding = SendAsync(accounts[Users..], call, FloodRate, Flood);
        LoadSender transfers = await SendAsync(accounts[..Users], Transfer, TransferRate, Flood);
        double rise = await ReadBaseFeeAsync() / before;
        double p99 = transfers.Shown.PercentileMs(0.99);
        await flooding;
        bench.AddLowerIsBetter($"one of {loop.Name} alone: receipt", "ms", alone.Shown.PercentileMs(0.5));
        bench.AddHigherIsBetter("base fee after a minute", "times", rise);
        bench.AddLowerIsBetter($"{TransferRate} transfers/s: receipt, p50", "ms", transfers.Shown.PercentileMs(0.5));
        bench.AddLowerIsBetter($"{TransferRate} transfers/s: receipt, p99", "ms", p99);
        GoalMissedException.ThrowUnless(
            (rise > 1, "a higher base fee"),
            (transfers.Shown.Count == TransferRate * Flood.TotalSeconds, "a receipt for each transfer"),
            (p99 < MostP99Ms, $"a p99 below {MostP99Ms} ms"));

        async Task<LoadSender> SendAsync(LoadAccount[] from, TransactionFields fields, int rate, TimeSpan duration)
        {
            LoadSender sender = new(new RpcTarget(rpc, waits: true), ChainId, from, null, TimeProvider.System);
            await sender.RunAsync(rate, duration, (_, _) => fields, cancellation);
            return sender;
        }

        async Task<double> ReadBaseFeeAsync() => Convert.ToUInt64(
            (await rpc.CallAsync("eth_getBlockByNumber", ["latest", false], cancellation)).Require()
                .GetProperty("baseFeePerGas").GetString(),
            16);
    }

    /// <summary>Funds the accounts, and deploys the loop.</summary>
    /// <returns>A call of the loop, which has succeeded once.</returns>
    private static async Task<TransactionFields> SetUpAsync(
        HttpJsonRpc rpc, LoadAccount[] accounts, GasLoop loop, CancellationToken token)
    {
        const int LoaderLength = 13;
        TestAccount rich = TestAccount.Of(0);
        ulong nonce = 0;
        foreach (LoadAccount account in accounts)
        {
            await RunAsync(Transfer with { To = account.Address, Value = 10_000_000_000_000_000_000 });
        }

        Opcode[] loader =
        [
            .. GasLoop.Push(loop.Code.Length), Opcode.Dup1, .. GasLoop.Push(LoaderLength), Opcode.Push0,
            Opcode.CodeCopy, Opcode.Push0, Opcode.Return,
        ];
        byte[] creation = [.. loader.Select(static opcode => (byte)opcode), .. loop.Code];
        TransactionFields call = Transfer with { GasLimit = 3_000_000, Data = loop.Input };
        JsonElement created = await RunAsync(call with { To = null, Data = creation });
        call = call with { To = Address.Parse(created.GetProperty("contractAddress").GetString()!) };
        await RunAsync(call);
        return call;

        async Task<JsonElement> RunAsync(TransactionFields fields)
        {
            string raw = $"{rich.Sign(fields with { Nonce = nonce++ }).Raw}";
            JsonElement receipt = (await rpc.CallAsync("eth_sendRawTransactionSync", [raw], token)).Require();
            return receipt.GetProperty("status").ValueEquals("0x1")
                ? receipt
                : throw new InvalidOperationException($"A transaction has failed: {receipt}");
        }
    }
}
