using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Addresses;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer;

/// <summary>Lists the tokens that an address has received. Clients read the balances from the tokens.</summary>
internal sealed class TokenMethods(ChainReader chain, AddressIndexer indexer)
{
    private const int Cost = 10;
    private const int PageSize = 25;

    /// <summary>The methods.</summary>
    public IEnumerable<RpcMethod> All() =>
        [new("preconf_getTokenContracts", 2, GetContracts) { Cost = Cost, Duration = RpcDuration.Call }];

    private ValueTask<RpcError?> GetContracts(RpcCall call)
    {
        Address holder = call.Parameters.Address(0);
        Address from = call.Parameters.Has(1) ? call.Parameters.Address(1) : Address.Zero;
        if (call.Parameters.Error is { } invalid)
        {
            return new(invalid);
        }

        AddressHistory history = new(indexer.Index, chain, call.Cancellation);
        if (history.FindTokens(holder, from, PageSize + 1, out Address[] tokens) is { } error)
        {
            return new(error);
        }

        Utf8JsonWriter writer = call.Result;
        writer.WriteStartObject();
        writer.WriteStartArray("tokens"u8);
        foreach (Address token in tokens.Take(PageSize))
        {
            writer.WriteAddress(in token);
        }

        writer.WriteEndArray();
        writer.WriteAddressOrNull("next"u8, tokens.Length > PageSize ? tokens[PageSize] : null);
        writer.WriteQuantity("fromBlock"u8, history.TokensSince);
        writer.WriteEndObject();
        return default;
    }
}
