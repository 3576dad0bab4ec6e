using System.Collections.Concurrent;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;

namespace Cloud.Testing.Dev;

/// <summary>The JSON-RPC methods for tests: those of viem's test client and Hardhat's helpers, and our own.</summary>
internal sealed class DevMethods(DevChain chain)
{
    private const int InvalidParams = -32602;
    private const int CannotBeDone = -32000;

    private readonly ConcurrentDictionary<Address, bool> _impersonated = [];

    private delegate Task<JsonNode?> Method(JsonArray given, CancellationToken token);

    internal bool Answers(JsonNode? request) => Find(request) is not null;

    /// <summary>The reply to a request that it <see cref="Answers"/>.</summary>
    internal async Task<JsonNode> AnswerAsync(JsonNode request, CancellationToken token)
    {
        JsonObject reply = new() { ["jsonrpc"] = "2.0", ["id"] = request["id"]?.DeepClone() };
        try
        {
            reply["result"] = await Find(request)!(request["params"] as JsonArray ?? [], token);
        }
        catch (Exception wrong) when (wrong is ArgumentException or FormatException or OverflowException)
        {
            reply["error"] = new JsonObject { ["code"] = InvalidParams, ["message"] = wrong.Message };
        }
        catch (Exception failure) when (failure is InvalidOperationException or TimeoutException or IOException)
        {
            reply["error"] = new JsonObject { ["code"] = CannotBeDone, ["message"] = failure.Message };
        }

        return reply;
    }

    private static string Text(JsonNode? value) => value?.GetValueKind() is JsonValueKind.String or JsonValueKind.Number
        ? value.ToString()
        : throw new ArgumentException("A parameter is missing, or is neither a string nor a number.");

    private static string Text(JsonArray given, int at) => Text(given.ElementAtOrDefault(at));

    private static BigInteger Number(JsonNode? value) => (BigInteger)UInt256.Parse(Text(value));

    private static BigInteger Number(JsonArray given, int at) => Number(given.ElementAtOrDefault(at));

    private static DevStatus Status(JsonArray given, int at) => Enum.GetValues<DevStatus>().Cast<DevStatus?>()
        .FirstOrDefault(status => Text(given, at).Equals($"{status}", StringComparison.OrdinalIgnoreCase))
        ?? throw new ArgumentException($"{Text(given, at)} is no status that a test can ask for.");

    private static Method Do(Func<JsonArray, CancellationToken, Task> work) => async (given, token) =>
    {
        await work(given, token);
        return true;
    };

    private static Method Do(Action<JsonArray> work) => Do((given, _) =>
    {
        work(given);
        return Task.CompletedTask;
    });

    private Method? Find(JsonNode? request) => (request as JsonObject)?["method"]?.ToString().Split('_', 2) switch
    {
        // Hardhat's helpers refuse a node whose name begins otherwise.
        ["web3", "clientVersion"] => static (_, _) => Task.FromResult<JsonNode?>("anvil-compatible/preconf-cloud"),
        ["evm", "snapshot"] => async (_, token) => $"0x{(await chain.SnapshotAsync(token)).Id:x}",
        ["evm", "revert"] => Do((given, token) => chain.RevertAsync((int)Number(given, 0), token)),
        ["evm", "increaseTime"] =>
            Do((given, token) => chain.AdvanceTimeAsync(TimeSpan.FromSeconds((long)Number(given, 0)), token)),
        ["evm", "setNextBlockTimestamp"] => Do(SetTimeAsync),
        ["evm", "mine"] => Do(MineAtAsync),
        ["anvil" or "hardhat", var name] => FindCheat(name),
        ["eth", "sendTransaction"] => (given, token) => SendAsync(given, isAllowed: _impersonated.ContainsKey, token),
        ["eth", "sendUnsignedTransaction"] => (given, token) => SendAsync(given, static _ => true, token),
        ["preconf", "advanceTo"] => Do((given, token) => chain.AdvanceToAsync(Text(given, 0), Status(given, 1), token)),
        ["preconf", "breakNextPromise"] => Do((given, token) => chain.BreakNextPromiseAsync(Status(given, 0), token)),
        ["preconf", "silenceQuorum"] => Do(given => chain.SilenceQuorum(given is not [{ } flag] || (bool)flag)),
        ["preconf", "reorganiseL1"] => Do((given, token) => chain.ReorganiseL1Async((int)Number(given, 0), token)),
        _ => null,
    };

    private Method? FindCheat(string name) => name switch
    {
        "mine" => Do(MineAsync),
        "setBalance" => Do((given, token) => chain.SetBalanceAsync(Text(given, 0), Number(given, 1), token)),
        "setNonce" => Do((given, token) => chain.SetNonceAsync(Text(given, 0), Number(given, 1), token)),
        "setCode" => Do((given, token) => chain.SetCodeAsync(Text(given, 0), Text(given, 1), token)),
        "setStorageAt" =>
            Do((given, token) => chain.SetStorageAsync(Text(given, 0), Number(given, 1), Number(given, 2), token)),
        "impersonateAccount" => Do(given => _impersonated[Address.Parse(Text(given, 0))] = true),
        "stopImpersonatingAccount" => Do(given => _impersonated.TryRemove(Address.Parse(Text(given, 0)), out _)),
        _ => null,
    };

    private Task SetTimeAsync(JsonArray given, CancellationToken token) =>
        chain.SetNextBlockTimeAsync(DateTimeOffset.FromUnixTimeSeconds((long)Number(given, 0)), token);

    private async Task MineAtAsync(JsonArray given, CancellationToken token)
    {
        await (given is [not null] ? SetTimeAsync(given, token) : Task.CompletedTask);
        await chain.MineAsync(1, token);
    }

    private Task MineAsync(JsonArray given, CancellationToken token) => chain.MineAsync(
        (int)Number(given.ElementAtOrDefault(0) ?? 1),
        TimeSpan.FromSeconds((long)Number(given.ElementAtOrDefault(1) ?? 0)),
        token);

    private async Task<JsonNode?> SendAsync(JsonArray given, Func<Address, bool> isAllowed, CancellationToken token)
    {
        if (given is not [JsonObject call] || call["to"] is not { } to)
        {
            throw new ArgumentException("Give one transaction with a receiver. Only a signed one creates a contract.");
        }

        string from = Text(call["from"]);
        BigInteger wei = Number(call["value"] ?? 0);
        return isAllowed(Address.Parse(from))
            ? await chain.SendAsAsync(from, Text(to), wei, Text(call["data"] ?? call["input"] ?? "0x"), token)
            : throw new InvalidOperationException($"The node has no key for {from}. Sign it, or impersonate it.");
    }
}
