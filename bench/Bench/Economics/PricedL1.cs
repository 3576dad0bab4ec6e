using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Deployment.Fees;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Testing.L1;

namespace Cloud.Bench.Economics;

/// <summary>Anvil with given prices and driven time. It mines each transaction at once.</summary>
/// <remarks>
/// The base fee is set in the real blocks. Anvil has no method that sets the blob base fee, so this class reports the
/// given one, and charges the receipts' blob gas at it.
/// </remarks>
internal sealed class PricedL1(AnvilProcess anvil, L1Prices prices) : IJsonRpc
{
    /// <summary>Anvil suggests a tip of 1 gwei at any base fee. Here it is this part of the base fee.</summary>
    private const ulong TipDivisor = 20;

    private readonly List<(Hash256 Hash, UInt256 BlobPrice)> _sent = [];

    public L1Prices Prices { get; set; } = prices;

    public string Endpoint => anvil.Rpc.Endpoint;

    /// <summary>Makes a block at a time, or a second after the last one if that is later.</summary>
    public async Task<L1Block> MineAsync(ulong time, CancellationToken cancellation)
    {
        ulong last = (await ReadHeadAsync(cancellation)).Timestamp;
        await SetBaseFeeAsync(cancellation);
        await anvil.AskAsync("evm_setNextBlockTimestamp", [Math.Max(time, last + 1)], cancellation);
        await anvil.AskAsync("evm_mine", [], cancellation);
        return await ReadHeadAsync(cancellation);
    }

    public async Task<L1Block> ReadHeadAsync(CancellationToken cancellation) =>
        (await anvil.Client.GetBlockAsync(BlockTag.Latest, cancellation))!;

    public Task SetBalanceAsync(Address account, UInt256 wei, CancellationToken cancellation) =>
        anvil.AskAsync("anvil_setBalance", [account.ToString(), wei.ToQuantity()], cancellation);

    /// <summary>What the transactions since the last call have cost, oldest first.</summary>
    public async Task<List<L1Payment>> DrainAsync(CancellationToken cancellation)
    {
        List<L1Payment> payments = [];
        foreach ((Hash256 hash, UInt256 blobPrice) in _sent)
        {
            JsonElement sent = await anvil.AskAsync("eth_getTransactionReceipt", [hash.ToString()], cancellation);
            L1Receipt receipt = await anvil.Client.GetReceiptAsync(hash, cancellation)
                ?? throw new InvalidOperationException($"Transaction {hash} was not mined.");
            payments.Add(new L1Payment(Address.Parse(sent.GetProperty("from").GetString()!), receipt, blobPrice));
        }

        _sent.Clear();
        return payments;
    }

    public async Task<JsonElement> CallAsync(
        string method, JsonArray parameters, CancellationToken cancellationToken = default)
    {
        switch (method)
        {
            case "eth_config":
                throw new L1Exception(
                    new L1Failure.Refused(Endpoint, method, L1Failure.Refused.MethodNotFound, "not found", default));
            case "eth_blobBaseFee":
                return Quantity(Prices.BlobBaseFee);
            case "eth_maxPriorityFeePerGas":
                return Quantity(Prices.BaseFee / TipDivisor);
            case "eth_sendRawTransaction":
                return await SendAsync(method, parameters, cancellationToken);
            default:
                return await anvil.Rpc.CallAsync(method, parameters, cancellationToken);
        }

        static JsonElement Quantity(UInt256 wei) =>
            JsonSerializer.SerializeToElement(wei.ToQuantity());
    }

    private async Task<JsonElement> SendAsync(
        string method, JsonArray parameters, CancellationToken cancellation)
    {
        await SetBaseFeeAsync(cancellation);
        JsonElement result = await anvil.Rpc.CallAsync(method, parameters, cancellation);
        Hash256 hash = Hash256.Parse(result.GetString()!);

        // Anvil mines after it has answered, and the prices must not change before that.
        long sentAt = TimeProvider.System.GetTimestamp();
        while (await anvil.Client.GetReceiptAsync(hash, cancellation) is null)
        {
            if (TimeProvider.System.GetElapsedTime(sentAt) > TimeSpan.FromMinutes(1))
            {
                JsonElement waiting = await anvil.AskAsync("txpool_inspect", [], cancellation);
                throw new GoalMissedException($"Anvil has not mined {hash}. Its mempool has: {waiting}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(2), TimeProvider.System, cancellation);
        }

        _sent.Add((hash, Prices.BlobBaseFee));
        return result;
    }

    private Task<JsonElement> SetBaseFeeAsync(CancellationToken cancellation) =>
        anvil.AskAsync("anvil_setNextBlockBaseFeePerGas", [Prices.BaseFee.ToQuantity()], cancellation);
}
