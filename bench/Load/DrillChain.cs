using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Harness;
using Cloud.L1.JsonRpc;
using Cloud.Testing;

namespace Cloud.Load;

/// <summary>A chain in this process as its operator and a user meet it: by <c>cloud</c>, JSON-RPC and REST.</summary>
internal sealed class DrillChain(PreconfCloud cloud, CancellationToken cancellationToken) : IAsyncDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(200);

    private readonly HttpClient _http = new() { BaseAddress = cloud.Address };
    private readonly HttpJsonRpc _rpc = new(cloud.RpcUrl, TimeSpan.FromMinutes(1), 1 << 24, TimeProvider.System);

    public PreconfCloud Cloud => cloud;

    public IJsonRpc Rpc => _rpc;

    /// <summary>Runs a drill, and gives its exit code.</summary>
    public static async Task<int> RunAsync(TimeSpan limit, Func<CancellationToken, Task> drill, CancellationToken token)
    {
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(limit);
        try
        {
            await drill(timeout.Token);
            Console.WriteLine("passed");
            return 0;
        }
        catch (Exception exception)
            when (exception is InvalidOperationException or L1Exception or OperationCanceledException)
        {
            Console.Error.WriteLine($"failed: {exception.Message}");
            return 1;
        }
    }

    /// <summary>Prints a claim that holds, and ends the drill at one that does not.</summary>
    public static void Check(bool holds, string claim) =>
        Console.WriteLine(holds ? $"ok: {claim}" : throw new InvalidOperationException(claim));

    /// <summary>Runs <c>cloud</c> with the key of the deployer, who is the owner.</summary>
    public async Task<JsonElement> CliAsync(string command)
    {
        Launch launch = Launch.Cloud(
            [.. command.Split(' '), "--l1", $"{cloud.L1!.Address}", "--data", cloud.DataFolder, "--json"]);
        launch.Variables["PRECONF_L1_KEY"] = TestAccount.Of(0).PrivateKey;
        (int code, string output, string errors) = await launch.RunAsync(cancellationToken);
        await Console.Error.WriteAsync(errors);
        Check(code == 0, $"cloud {command}");
        return JsonElement.Parse(output);
    }

    public async Task<JsonElement> GetAsync(string resource) =>
        JsonElement.Parse(await _http.GetStringAsync($"/api/v1/{resource}", cancellationToken));

    public bool HasAlarm(string name) => cloud.Host.Alarms.Active.Any(alarm => alarm.Kind.Name == name);

    /// <summary>Sends a transaction that creates a contract.</summary>
    public async Task<Hash256> CreateAsync(TestAccount account, Bytes code)
    {
        JsonElement nonce = await _rpc.CallAsync(
            "eth_getTransactionCount", [account.Address.ToString(), "pending"], cancellationToken);
        Transaction transaction = account.Sign(new TransactionFields
        {
            ChainId = cloud.ChainId,
            Nonce = (ulong)UInt256.Parse(nonce.GetString()),
            MaxPriorityFeePerGas = 1_000_000,
            MaxFeePerGas = 10_000_000_000,
            GasLimit = 100_000,
            Data = code,
        });
        await _rpc.CallAsync("eth_sendRawTransaction", [transaction.Raw.ToString()], cancellationToken);
        return transaction.Hash;
    }

    public Task UntilAsync(string claim, Func<bool> holds) => UntilAsync(claim, () => Task.FromResult(holds()));

    public async Task UntilAsync(string claim, Func<Task<bool>> holds)
    {
        while (!await holds())
        {
            await Task.Delay(Poll, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (cancellationToken.IsCancellationRequested)
            {
                Check(false, claim);
            }
        }

        Check(true, claim);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        _rpc.Dispose();
        await cloud.DisposeAsync();
    }
}
