using System.Text.Json;
using Cloud.Bench.Clients;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.Load.Age;
using Cloud.Testing.L1;

namespace Cloud.Bench.Realistic;

/// <summary>The mix on anvil at its best: a small state, transactions signed before, and no bound on latency.</summary>
internal static class AnvilMarket
{
    private const int Holders = 1024;
    private const int WarmUpOfHolder = 4;

    /// <returns>Transactions a second, from JSON-RPC into blocks.</returns>
    internal static async Task<double> MeasureAsync(int transactionsOfHolder, CancellationToken token)
    {
        Market market = new(Market.DeriveHolders(Holders, token));
        await using AnvilProcess anvil = await AnvilProcess.StartAsync(
            ["--chain-id", $"{Market.ChainId}", "--block-time", "1", "--gas-limit", "10000000000"], token);
        for (int part = 0; part < Market.Parts; part++)
        {
            await PutAsync(anvil, market.Part(part), token);
        }

        _ = await SendAsync(0, WarmUpOfHolder);
        return await SendAsync(WarmUpOfHolder, transactionsOfHolder);

        async Task<double> SendAsync(int nonce, int each)
        {
            Transaction[] signed = new Transaction[Holders * each];
            Parallel.For(0, signed.Length, i => signed[i] = market.Sign(i % Holders, (ulong)(nonce + (i / Holders))));
            Round round = new(
                [.. Enumerable.Range(0, Holders).Select(market.AccountOf)],
                [.. signed.Select(Round.RequestOf)],
                (ulong)(nonce + each));
            double seconds = await round.SendAsync(anvil.Address, token);
            foreach (Transaction transaction in signed.TakeLast(2 * Market.SwapEvery))
            {
                JsonElement receipt = await anvil.AskAsync("eth_getTransactionReceipt", [$"{transaction.Hash}"], token);
                MarketLoad.RequireSuccess(receipt);
            }

            return signed.Length / seconds;
        }
    }

    private static async Task PutAsync(AnvilProcess anvil, StateChanges changes, CancellationToken token)
    {
        foreach ((Address address, AccountChange change) in changes.Accounts)
        {
            Account account = change.After.GetValueOrDefault();
            await anvil.AskAsync("anvil_setBalance", [$"{address}", account.Balance.ToQuantity()], token);
            if (changes.Code.TryGetValue(account.CodeHash, out ReadOnlyMemory<byte> code))
            {
                await anvil.AskAsync("anvil_setCode", [$"{address}", Hex.Encode(code.Span)], token);
            }

            foreach ((UInt256 slot, UInt256 value) in change.Storage ?? [])
            {
                await anvil.AskAsync(
                    "anvil_setStorageAt", [$"{address}", slot.ToQuantity(), $"{L1History.Word(value)}"], token);
            }
        }
    }
}
