using System.Collections.Immutable;
using System.Diagnostics;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Testing;

namespace Cloud.Bench.Clients;

/// <summary>Transactions that are sent as fast as a chain takes them. All senders then have the same nonce.</summary>
internal sealed record Round(ImmutableArray<TestAccount> Senders, ImmutableArray<string> Requests, ulong NextNonce)
{
    internal const int Connections = 64;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    internal static string RequestOf(Transaction transaction) =>
        $$"""{"jsonrpc":"2.0","id":1,"method":"eth_sendRawTransaction","params":["{{transaction.Raw}}"]}""";

    /// <summary>Seconds from the first request until every sender's last transaction is in a block.</summary>
    internal async Task<double> SendAsync(Uri server, CancellationToken token)
    {
        RpcLoad load = await RpcClients.RunAsync(server, Requests, Math.Min(Connections, Senders.Length), null, token);
        return load.Refused > 0
            ? throw new InvalidOperationException($"{load.Refused} transactions were refused: {load.Refusal}")
            : load.Seconds + await WaitAsync(server, BlockTag.Latest, token);
    }

    /// <summary>Seconds until a block has all.</summary>
    internal async Task<double> WaitAsync(Uri server, BlockTag tag, CancellationToken token)
    {
        long begin = Stopwatch.GetTimestamp();
        using HttpJsonRpc rpc = new(server, Patience, 1 << 20, TimeProvider.System);
        L1Client client = new(rpc);
        foreach (TestAccount sender in Senders)
        {
            while (await client.GetNonceAsync(sender.Address, tag, token) < NextNonce)
            {
                if (Stopwatch.GetElapsedTime(begin) > Patience)
                {
                    throw new TimeoutException($"Transactions of {sender.Address} are in no block.");
                }

                await Task.Delay(Poll, token);
            }
        }

        return Stopwatch.GetElapsedTime(begin).TotalSeconds;
    }
}
