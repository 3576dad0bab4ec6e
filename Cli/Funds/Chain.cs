using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Cli.Funds;

/// <summary>Reads and simulates on L1 or the L2. Methods throw <see cref="ChainException"/> on I/O failures.</summary>
internal sealed class Chain
{
    // Several times what the costliest common token transfer takes.
    private const ulong SequenceCallGas = 2_000_000;

    private Chain(IJsonRpc rpc, bool isL1) => (Rpc, Client, IsL1) = (rpc, new L1Client(rpc), isL1);

    /// <summary>False for the L2.</summary>
    public bool IsL1 { get; }

    /// <summary>The chain's name in a sentence.</summary>
    public string Name => IsL1 ? "L1" : "the L2";

    /// <summary>Its JSON-RPC.</summary>
    public IJsonRpc Rpc { get; }

    /// <summary>Its typed client.</summary>
    public L1Client Client { get; }

    /// <summary>L1, behind an execution node.</summary>
    public static Chain L1(IJsonRpc rpc) => new(rpc, isL1: true);

    /// <summary>The L2, behind a gateway.</summary>
    public static Chain L2(IJsonRpc rpc) => new(rpc, isL1: false);

    /// <summary>Adapts a message of the JSON-RPC client, which takes every chain for L1, to the L2.</summary>
    public static string AboutL2(string message) => message
        .Replace("L1 endpoint", "the gateway", StringComparison.Ordinal)
        .Replace("--l1", "--url", StringComparison.Ordinal)
        .Replace("L1", "the L2", StringComparison.Ordinal);

    /// <summary>Adapts a message of the JSON-RPC client to this chain.</summary>
    public string About(string message) => IsL1 ? message : AboutL2(message);

    /// <summary>Awaits a request to this chain, so that its failure names the chain.</summary>
    public async Task<T> AskAsync<T>(Task<T> request)
    {
        try
        {
            return await request.ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            throw Unanswered(exception.Failure);
        }
    }

    /// <summary>The exception for a request that this chain did not answer.</summary>
    public ChainException Unanswered(L1Failure failure) => new(new Refusal(
        About(failure.Message), $"check {(IsL1 ? "--l1" : "--url")} and the node behind it, then try again"));

    /// <summary>An account's balance in wei.</summary>
    public async Task<UInt256> BalanceAsync(Address account, CancellationToken cancellationToken) =>
        await AskAsync(Client.GetBalanceAsync(account, BlockTag.Latest, cancellationToken)).ConfigureAwait(false);

    /// <summary>An account's code.</summary>
    public async Task<Bytes> CodeAsync(Address account, CancellationToken cancellationToken) =>
        await AskAsync(Client.GetCodeAsync(account, BlockTag.Latest, cancellationToken)).ConfigureAwait(false);

    /// <summary>The newest block.</summary>
    public async Task<L1Block> HeadAsync(CancellationToken cancellationToken) =>
        await AskAsync(Client.GetHeadAsync(cancellationToken)).ConfigureAwait(false);

    /// <summary>What a view returns; zeros where the call fails or there is no contract.</summary>
    public async Task<T> ReadAsync<T>(Address contract, ContractView<T> view, CancellationToken token)
        where T : struct => await TryReadAsync(contract, view, token).ConfigureAwait(false) ?? default;

    /// <summary>What a view returns; null where the call fails or its answer is malformed.</summary>
    public async Task<T?> TryReadAsync<T>(Address contract, ContractView<T> view, CancellationToken token)
        where T : struct =>
        await SimulateAsync(new L1Call(contract, view.Data), token).ConfigureAwait(false) is { Failure: null } answer
            ? view.Read(answer.Output)
            : null;

    /// <summary>Runs a call on the latest state.</summary>
    public Task<Simulation> SimulateAsync(L1Call call, CancellationToken cancellationToken) =>
        SimulateAsync(call, null, null, cancellationToken);

    /// <summary>Runs a call on the latest state.</summary>
    /// <param name="call">The call.</param>
    /// <param name="gas">Its gas limit as a transaction; null for the node's maximum.</param>
    /// <param name="balance">Wei that the caller is to have; null for what it has.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<Simulation> SimulateAsync(
        L1Call call, ulong? gas, UInt256? balance, CancellationToken cancellationToken)
    {
        try
        {
            JsonElement output = await Rpc.CallAsync("eth_call", Parameters(call, gas, balance), cancellationToken)
                .ConfigureAwait(false);
            return output.ValueKind == JsonValueKind.String && Hex.TryDecode(output.GetString(), out byte[] bytes)
                ? new Simulation(bytes, null)
                : throw Unanswered(new L1Failure.BadReply(Rpc.Endpoint, "eth_call", "the result is not hex"));
        }
        catch (L1Exception exception)
        {
            return ExecutionFailures.In(exception.Failure) is { } failed
            ? new Simulation(failed.Data, FailureReason.Of(failed.Data, failed.Reason))
                : throw Unanswered(exception.Failure);
        }
    }

    /// <summary>Runs calls one after the other, each on the state that the one before leaves.</summary>
    /// <returns>What each would do; null where the node does not offer <c>eth_simulateV1</c>.</returns>
    public async Task<Simulation[]?> SimulateSequenceAsync(L1Call[] calls, CancellationToken cancellationToken)
    {
        JsonArray list = [.. calls.Select(call => ToJson(call, SequenceCallGas))];
        JsonObject request = new() { ["blockStateCalls"] = new JsonArray(new JsonObject { ["calls"] = list }) };
        JsonElement blocks = await Rpc.CallAsync("eth_simulateV1", [request, "latest"], cancellationToken)
            .OrDefaultAsync().ConfigureAwait(false);
        return blocks.ValueKind == JsonValueKind.Array && blocks.GetArrayLength() == 1
            && blocks[0].Field("calls") is { ValueKind: JsonValueKind.Array } results
            && results.GetArrayLength() == calls.Length
                ? [.. results.EnumerateArray().Select(Read)]
                : null;

        static Simulation Read(JsonElement call)
        {
            JsonElement error = call.Field("error");
            Bytes output = call.Data("returnData") is { IsEmpty: false } returned ? returned : error.Data("data");
            return new Simulation(
                output,
                call.Text("status") == "0x1" ? null : FailureReason.Of(output, error.Text("message") ?? "it fails"));
        }
    }

    /// <summary>The gas limit that a call needs as a transaction.</summary>
    /// <param name="call">The call.</param>
    /// <param name="balance">Wei that the caller is to have; null for what it has.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Gas, or why the call fails with any limit.</returns>
    public async Task<(ulong Gas, string? Failure)> EstimateAsync(
        L1Call call, UInt256? balance, CancellationToken cancellationToken)
    {
        const string Method = "eth_estimateGas";
        try
        {
            JsonElement gas =
                await Rpc.CallAsync(Method, Parameters(call, null, balance), cancellationToken).ConfigureAwait(false);
            return gas.ValueKind == JsonValueKind.String && UInt256.TryParse(gas.GetString(), out UInt256 number)
                && number <= uint.MaxValue
                    ? ((ulong)number, null)
                    : throw Unanswered(new L1Failure.BadReply(Rpc.Endpoint, Method, "the result is no amount of gas"));
        }
        catch (L1Exception exception)
        {
            return ExecutionFailures.In(exception.Failure) is { } failed
            ? (0UL, FailureReason.Of(failed.Data, failed.Reason))
                : throw Unanswered(exception.Failure);
        }
    }

    private static JsonArray Parameters(L1Call call, ulong? gas, UInt256? balance)
    {
        JsonArray parameters = [ToJson(call, gas), BlockTag.Latest.Text];
        if (balance is { } wei)
        {
            JsonObject account = new() { ["balance"] = wei.ToQuantity() };
            parameters.Add(new JsonObject { [call.From.ToString()] = account });
        }

        return parameters;
    }

    private static JsonObject ToJson(L1Call call, ulong? gas)
    {
        JsonObject json = new()
        {
            ["from"] = call.From.ToString(),
            ["to"] = call.To.ToString(),
            ["data"] = call.Data.ToString(),
            ["value"] = call.Value.ToQuantity(),
        };
        if (gas is { } limit)
        {
            json["gas"] = ((UInt256)limit).ToQuantity();
        }

        return json;
    }
}
