using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Settlement.Costs;
using Cloud.Silo.Books;
using Cloud.Tenants;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests;

/// <summary>Which of the sent transactions the books get.</summary>
[Trait("Category", "EndToEnd")]
public sealed class FinalPaymentsTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_final_blocks_count_and_a_transaction_that_a_reorganisation_removed_costs_nothing()
    {
        await using AnvilProcess anvil = await AnvilProcess.StartAsync([], Token);
        MemoryTenantStore store = new(TimeProvider.System);
        SentTransactions sent = new();
        FinalPayments payments = new(anvil.Client, new L1CostReader(anvil.Client, default));
        UInt256 before = await BalanceAsync();

        L1Receipt removed = await SendAsync(bytes: 1);
        Assert.Empty(await ReadAsync(removed.BlockNumber - 1));
        await anvil.AskAsync("anvil_rollback", [1], Token);
        L1Receipt kept = await SendAsync(bytes: 1_000);
        UInt256 paid = before - await BalanceAsync();
        await SendAsync(bytes: 2);

        FinalPayment payment = Assert.Single(await ReadAsync(kept.BlockNumber));
        Assert.Equal(
            ($"{kept.TransactionHash}", 0UL, BookedValues.WeiOf(paid)),
            (payment.Transaction.Hash, payment.Transaction.Nonce, payment.Wei));

        async Task<UInt256> BalanceAsync() =>
            await anvil.Client.GetBalanceAsync(LocalL1.Rich.Address, BlockTag.Latest, Token);

        async Task<ImmutableArray<FinalPayment>> ReadAsync(ulong final)
        {
            await sent.StoreAsync(store, Token);
            RollupBooks books = (await ((ITenantStore)store).ReadAsync(RollupBooks.Part, Token)).As<RollupBooks>();
            return await payments.ReadAsync(books.Unbooked, final, Token);
        }

        async Task<L1Receipt> SendAsync(int bytes)
        {
            (TimeSpan timeout, TimeSpan poll) = (TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(5));
            L1Sender sender = new(anvil.Client, LocalL1.Rich, AnvilProcess.ChainId, timeout, poll, TimeProvider.System)
            {
                Sending = one => sent.Add(PayerRole.Keeper, one),
            };
            L1Request request = new(sender.Address, new byte[bytes]);
            return Assert.IsType<SenderOutcome.Mined>(await sender.SendAsync(request, Token)).Receipt;
        }
    }
}
