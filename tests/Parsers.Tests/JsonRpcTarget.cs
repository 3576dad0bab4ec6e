using System.Text;
using System.Text.Json;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Parsers.Tests;

/// <summary>A gateway's methods on a chain that stands still. An internal error is a finding.</summary>
internal sealed class JsonRpcTarget : Target
{
    private readonly TestChain _chain = TestChain.StartAsync(configure: builder =>
    {
        builder.Configuration["Gateway:Rpc:DefaultSyncWait"] = "00:00:00.001";
        builder.Configuration["Gateway:Rpc:MaxSyncWait"] = "00:00:00.001";
    }).GetAwaiter().GetResult();

    private readonly Address _contract;

    public JsonRpcTarget()
    {
        _contract = _chain.DeployAsync(Contracts.Counter, 0, 0).GetAwaiter().GetResult();
        _chain.SealAsync().GetAwaiter().GetResult();
    }

    public override void Dispose()
    {
        _chain.DisposeAsync().AsTask().GetAwaiter().GetResult();
        base.Dispose();
    }

    internal override IEnumerable<byte[]> Seeds()
    {
        string to = $"\"{_contract}\"", hash = $"\"{_chain.Node.View.Latest.Hash}\"";
        string raw = $"\"{_chain.Transfer(1, 0).Raw}\"", bundled = $"\"{_chain.Transfer(2, 0).Raw}\"";
        string call = $$"""
            {"from":"{{_chain.User(0)}}","to":{{to}},"gas":"0x30000","value":"0x1","data":"0x01","nonce":"0x1",
            "maxFeePerGas":"0x3b9aca00","accessList":[{"address":{{to}},"storageKeys":[{{hash}}]}]}
            """;
        string state = $$"""
            { {{to}}:{"balance":"0x1","nonce":"0x1","code":"0x00","stateDiff":{ {{hash}}:{{hash}} } } }
            """;
        string block = """{"number":"0x9","time":"0x7fffffff","gasLimit":"0x1000000","baseFeePerGas":"0x1"}""";
        (string Method, string Parameters)[] requests =
        [
            ("eth_call", $"{call},\"latest\",{state},{block}"),
            ("eth_estimateGas", $$"""{{call}},{"blockHash":{{hash}},"requireCanonical":true}"""),
            ("eth_createAccessList", $"{call},\"pending\""),
            ("eth_simulateV1", $$"""
                {"blockStateCalls":[{"blockOverrides":{{block}},"stateOverrides":{{state}},"calls":[{{call}}]}],
                "traceTransfers":true,"validation":false},"latest"
                """),
            ("debug_traceCall",
                $$"""{{call}},"0x1",{"tracer":"callTracer","tracerConfig":{"withLog":true},"timeout":"1s"}"""),
            ("debug_traceBlockByNumber", """ "0x1",{"enableMemory":true,"limit":9}"""),
            ("trace_filter", $$"""{"fromBlock":"0x0","toBlock":"0x1","toAddress":[{{to}}],"after":0,"count":1}"""),
            ("eth_getLogs",
                $$"""{"fromBlock":"0x0","toBlock":"latest","address":[{{to}}],"topics":[null,[{{hash}}]]}"""),
            ("eth_getProof", $"{to},[\"0x5\"],\"0x1\""),
            ("eth_getBlockByNumber", "\"0x1\",true"),
            ("eth_feeHistory", "\"0x2\",\"latest\",[10,50.5]"),
            ("eth_sendRawTransactionConditional",
                $$"""{{raw}},{"knownAccounts":{ {{to}}:{"0x7":"0x0"} },"blockNumberMax":"0x9","timestampMin":"0x1"}"""),
            ("eth_sendBundle",
                $$"""{"txs":[{{bundled}}],"blockNumber":"0x9","revertingTxHashes":[],"minTimestamp":9}"""),
        ];
        string[] texts =
        [
            .. requests.Select(one =>
                $$"""{"jsonrpc":"2.0","id":1,"method":"{{one.Method}}","params":[{{one.Parameters}}]}"""),
        ];
        return texts.Append($"[{texts[^3]},{texts[^4]}]").Select(Encoding.UTF8.GetBytes);
    }

    internal override bool Accepts(byte[] input)
    {
        using PooledBuffer output = new(int.MaxValue);
        RpcSession session = new(ClientId.Of(null));
        _chain.Services.GetRequiredService<JsonRpcServer>().HandleAsync(input, session, output, CancellationToken.None)
            .AsTask().GetAwaiter().GetResult();
        if (output.Length == 0)
        {
            return false;
        }

        using JsonDocument answer = JsonDocument.Parse(output.Written, new JsonDocumentOptions { MaxDepth = 4096 });
        JsonElement root = answer.RootElement;
        JsonElement[] replies = root.ValueKind == JsonValueKind.Array ? [.. root.EnumerateArray()] : [root];
        int[] codes =
        [
            .. replies.Select(reply =>
                reply.TryGetProperty("error", out JsonElement error) ? error.GetProperty("code").GetInt32() : 0),
        ];
        Assert.DoesNotContain(RpcErrorCode.Internal, codes);
        return codes.Contains(0);
    }
}
