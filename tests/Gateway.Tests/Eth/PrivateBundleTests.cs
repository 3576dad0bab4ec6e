using System.Text.Json;
using Cloud.Gateway.Tests.Status;
using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>Whoever had a waiting transaction of a bundle could send it alone.</summary>
public sealed class PrivateBundleTests
{
    [Fact]
    public async Task A_transaction_with_conditions_is_shown_to_nobody_until_it_has_run()
    {
        await using TestChain chain = await TestChain.StartAsync();
        await using TestSocket socket = await TestSocket.OpenAsync(chain.Address);
        string subscription = await socket.SubscribeAsync("newPendingTransactions");
        string?[] filters =
        [
            (await chain.ResultAsync("eth_newPendingTransactionFilter")).GetString(),
            (await chain.ResultAsync("eth_newPendingTransactionFilter", true)).GetString(),
        ];
        (Transaction bundled, Transaction queued, Transaction plain) =
            (chain.Transfer(0, 0), chain.Transfer(0, 5), chain.Transfer(1, 0));
        await chain.ResultAsync("eth_sendBundle", new { txs = (string[])[$"{bundled.Raw}"] });
        await chain.ResultAsync("eth_sendRawTransactionConditional", $"{queued.Raw}", new { blockNumberMax = "0x99" });
        await chain.SendAsync(plain);

        Assert.Equal($"{plain.Hash}", (await socket.NextAsync(subscription)).GetString());
        foreach (string? filter in filters)
        {
            Assert.Equal(1, (await chain.ResultAsync("eth_getFilterChanges", filter)).GetArrayLength());
        }

        foreach (string method in (string[])["txpool_content", "txpool_inspect"])
        {
            string content = $"{await chain.ResultAsync(method)}";
            Assert.Contains($"{chain.User(1)}", content, StringComparison.OrdinalIgnoreCase);
            Assert.DoesNotContain($"\"{chain.User(0)}\":", content, StringComparison.OrdinalIgnoreCase);
        }

        Assert.Equal(
            """{"pending":{},"queued":{}}""", $"{await chain.ResultAsync("txpool_contentFrom", $"{chain.User(0)}")}");
        Assert.Equal(JsonValueKind.Null, (await FindAsync("eth_getTransactionByHash")).ValueKind);
        Assert.Equal("0x", (await FindAsync("eth_getRawTransactionByHash")).GetString());
        Assert.Equal("0x0", $"{await chain.ResultAsync("eth_getTransactionCount", $"{chain.User(0)}", "pending")}");

        await chain.SealAsync();
        Assert.Equal($"{bundled.Raw}", (await FindAsync("eth_getRawTransactionByHash")).GetString());

        Task<JsonElement> FindAsync(string method) => chain.ResultAsync(method, $"{bundled.Hash}");
    }

    [Fact]
    public async Task The_stream_of_all_transactions_names_a_bundle_only_once_it_has_run()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        await using EventStreamTests.EventReader events =
            await EventStreamTests.EventReader.OpenAsync(chain, "?types=transaction");
        Transaction failing = chain.Transfer(1, 0, gas: 100_000, data: [0xfe], creates: true);
        Transaction bundled = chain.Transfer(0, 0);
        await chain.ResultAsync("eth_sendBundle", new { txs = (string[])[$"{failing.Raw}"] });
        await chain.SealAsync();
        await chain.GetUntilAsync(
            $"/api/v1/transactions/{failing.Hash}", one => $"{one.GetProperty("state")}" == "dropped");
        await chain.ResultAsync("eth_sendBundle", new { txs = (string[])[$"{bundled.Raw}"] });
        await chain.SealAsync();

        (string name, JsonElement first) = ("", default);
        while (name != "transaction")
        {
            (_, name, first) = await events.NextAsync();
        }

        Assert.Equal($"{bundled.Hash}", $"{first.GetProperty("hash")}");
        Assert.NotEqual("pending", $"{first.GetProperty("state")}");
    }

    [Fact]
    public async Task A_waiting_bundle_shows_no_reason_to_wait_and_takes_no_place_in_its_senders_list()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        (Transaction open, Transaction bundled) = (chain.Transfer(0, 0), chain.Transfer(0, 5));
        await chain.SendAsync(open);
        await chain.ResultAsync("eth_sendBundle", new { txs = (string[])[$"{bundled.Raw}"] });
        JsonElement status = await chain.GetUntilAsync(
            $"/api/v1/transactions/{bundled.Hash}", one => $"{one.GetProperty("state")}" == "pending");
        Assert.DoesNotContain("nonce-gap", $"{status}", StringComparison.Ordinal);
        string account = $"{await chain.GetAsync($"/api/v1/addresses/{chain.User(0)}?limit=1")}";
        Assert.Contains($"{open.Hash}", account, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_Status_API_gives_only_the_status_of_a_bundle_that_waits_or_was_dropped()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        (Transaction dropped, Transaction bundled) = (chain.Transfer(1, 0, gas: 22_000), chain.Transfer(0, 0));
        Transaction failing = chain.Transfer(1, 1, gas: 100_000, data: [0xfe], creates: true);
        await chain.ResultAsync("eth_sendBundle", new { txs = (string[])[$"{dropped.Raw}", $"{failing.Raw}"] });
        await chain.ResultAsync("eth_sendBundle", new { txs = (string[])[$"{bundled.Raw}"] });
        await AssertShownAsync(bundled, 0, "pending", isShown: false);

        await chain.SealAsync();
        await AssertShownAsync(bundled, 0, "proposed", isShown: true);
        await AssertShownAsync(dropped, 1, "dropped", isShown: false);

        async Task AssertShownAsync(Transaction transaction, int sender, string state, bool isShown)
        {
            JsonElement status = await chain.GetUntilAsync(
                $"/api/v1/transactions/{transaction.Hash}", one => $"{one.GetProperty("state")}" == state);
            Assert.All(
                ["from", "to", "value", "nonce"],
                key => Assert.Equal(isShown, status.GetProperty(key).ValueKind != JsonValueKind.Null));
            string account = $"{await chain.GetAsync($"/api/v1/addresses/{chain.User(sender)}")}";
            Assert.Equal(isShown, account.Contains($"{transaction.Hash}", StringComparison.Ordinal));
        }
    }
}
