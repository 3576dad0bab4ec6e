using System.Text.Json;
using Cloud.Gateway.Tests.Status;
using Cloud.Protocol.Deposits;

namespace Cloud.Gateway.Tests.Eth;

public sealed class DepositAliasTests
{
    // What viem's getL2TransactionHash gives for this deposit, with its event at index 4 of the block.
    private const string OfViem = "0xed1dba8030f3ae33db27a2be5d8b5c236a582b0da8b6951c0f14f65618718266";

    private static readonly Address Account = Address.Parse($"0x{new string('1', 40)}");

    private static readonly InboxMessage Message =
        new InboxMessage(1, Account, Account, 5, 30_000, new byte[] { 0xab })
            .QueuedAt(Hash256.Parse($"0x{new string('2', 64)}"), 5);

    [Fact]
    public async Task A_deposit_is_found_by_the_hash_that_viem_computes_and_keeps_its_own_in_the_block()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        chain.Inbox = Inbox.Empty.Add(Message);
        for (int i = 0; i < 3; i++)
        {
            await chain.L1BlockAsync();
        }

        await chain.SealAsync();

        string own = (Message with { Alias = null }).ToTransaction(chain.Inbox.InHash).Hash.ToString();
        JsonElement receipt = await chain.ResultAsync("eth_getTransactionReceipt", OfViem);
        JsonElement transaction = await chain.ResultAsync("eth_getTransactionByHash", OfViem);
        Assert.Equal(own, receipt.GetProperty("transactionHash").GetString());
        Assert.Equal(own, transaction.GetProperty("hash").GetString());
    }
}
