using System.Collections.Frozen;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace Cloud.Gateway.Tests.Conformance;

/// <summary>What ethereum/execution-apis' tests ask gets their answers, but for what docs/reference/json-rpc.md names.</summary>
[Trait("Category", "Conformance")]
public sealed class ExecutionApisTests
{
    /// <summary>What depends on the block and on the rules of its fork, where their transactions are executed in blocks of this product.</summary>
    private static readonly FrozenSet<string> OfBlock = FrozenSet.ToFrozenSet(
    [
        "hash", "blockHash", "parentHash", "stateRoot", "receiptsRoot", "mixHash", "sha3Uncles", "uncles", "miner", "extraData", "size", "difficulty",
        "timestamp", "blockTimestamp", "gasLimit", "gasUsed", "cumulativeGasUsed", "baseFeePerGas", "gasPrice", "effectiveGasPrice",
        "blobGasUsed", "excessBlobGas", "withdrawals", "withdrawalsRoot", "parentBeaconBlockRoot", "requestsHash", "transactionsRoot", "logsBloom", "logIndex",
    ]);

    /// <summary>Fields of older and of newer forks than that of their block.</summary>
    private static readonly FrozenSet<string> OfOtherForks = FrozenSet.ToFrozenSet(
        ["root", "status", "baseFeePerGas", "withdrawals", "withdrawalsRoot", "blobGasUsed", "excessBlobGas", "parentBeaconBlockRoot", "requestsHash"]);

    /// <summary>Answers with the hashes of executed or simulated blocks inside a value.</summary>
    private static readonly FrozenSet<string> HoldHashes = FrozenSet.ToFrozenSet(
    [
        "debug_getRawBlock/get-block-n",
        "debug_getRawBlock/get-genesis",
        "debug_getRawHeader/get-block-n",
        "debug_getRawHeader/get-genesis",
        "debug_getRawReceipts/get-block-n",
        "eth_simulateV1/ethSimulate-blockhash-start-before-head",
    ]);

    /// <summary>Fields that the specification leaves to the client.</summary>
    private static readonly FrozenSet<string> Optional = FrozenSet.ToFrozenSet(["deleteStrategy"]);

    /// <summary>What has another answer here, by the reasons that docs/reference/json-rpc.md gives.</summary>
    private static readonly FrozenSet<string> Named = FrozenSet.ToFrozenSet(
    [
        // Blob transactions belong to L1.
        "eth_estimateGas/estimate-with-eip4844",
        "eth_getTransactionByHash/get-blob-tx",
        "eth_getTransactionReceipt/get-blob-tx",
        "eth_sendRawTransaction/send-blob-tx",
        "eth_simulateV1/ethSimulate-blobs",

        // System contracts and blob schedule are those of an L2.
        "eth_config/get-config",

        // Logs that a failed call takes back are not counted.
        "eth_simulateV1/ethSimulate-use-as-many-features-as-possible",

        // Only an engine API has it.
        "testing_buildBlockV1/build-block-empty-transactions",
        "testing_buildBlockV1/build-block-from-mempool#2",
        "testing_buildBlockV1/build-block-invalid-transaction",
        "testing_buildBlockV1/build-block-with-transactions",
    ]);

    [Fact]
    public async Task Every_exchange_of_execution_apis_is_right_or_named_in_the_docs()
    {
        ExecutionApis apis = ExecutionApis.Open();
        await using RecordedChain head = await RecordedChain.AtHeadAsync(apis);
        await using RecordedChain past = await RecordedChain.FromGenesisAsync(apis);
        Dictionary<string, string> wrong = [];
        foreach (Exchange exchange in apis.Exchanges)
        {
            bool isPast = past.Names(exchange);
            Exchange asked = isPast ? past.Translate(exchange) : exchange;

            bool isForm = exchange.IsSpecOnly || (isPast && HoldHashes.Contains(exchange.Name));
            AnswerComparison comparison = isPast ? new(!isForm, OfBlock, OfOtherForks) : new(!isForm, FrozenSet<string>.Empty, Optional);
            if (comparison.Compare(asked.Answer, await AskAsync((isPast ? past : head).Http, asked.Request)) is { } difference)
            {
                wrong.Add(exchange.Name, difference);
            }
        }

        string[] unnamed = [.. wrong.Where(exchange => !Named.Contains(exchange.Key)).Select(exchange => $"{exchange.Key}: {exchange.Value}")];
        Assert.True(unnamed.Length == 0, $"wrong, and not named in docs/reference/json-rpc.md:\n{string.Join('\n', unnamed)}");
        Assert.Empty(Named.Except(wrong.Keys));
    }

    private static async Task<JsonElement> AskAsync(HttpClient http, string request)
    {
        using StringContent content = new(request, Encoding.UTF8, new MediaTypeHeaderValue("application/json"));
        using HttpResponseMessage response = await http.PostAsync("/", content, TestContext.Current.CancellationToken);
        using JsonDocument answer = JsonDocument.Parse(await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        return answer.RootElement.Clone();
    }
}
