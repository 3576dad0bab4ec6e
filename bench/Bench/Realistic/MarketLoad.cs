using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using System.Threading.Channels;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Traffic;

namespace Cloud.Bench.Realistic;

/// <summary>Sends a market's mix at an even rate. The holders take turns, and their addresses are random.</summary>
/// <remarks>Latency counts from when a transaction was due, so a stall counts for all that it has held up.</remarks>
internal sealed class MarketLoad(Market market, IJsonRpc node)
{
    private const int Connections = 512;

    private static readonly TimeSpan Bound = TimeSpan.FromMilliseconds(100);

    private readonly uint[] _nonces = new uint[market.Holders];

    // Their last transaction got no receipt, so only the node knows their nonce.
    private readonly ConcurrentDictionary<int, bool> _unsure = [];
    private long _sent;

    /// <summary>A transaction that reverts is cheaper, so no figure may count one.</summary>
    internal static void RequireSuccess(JsonElement receipt)
    {
        if (!receipt.GetProperty("status").ValueEquals("0x1") || receipt.GetProperty("logs").GetArrayLength() == 0)
        {
            throw new InvalidOperationException($"A transaction has moved no token: {receipt}");
        }
    }

    /// <summary>Sends until the time is over, or until it is cancelled, which is no error.</summary>
    /// <param name="rate">Transactions a second.</param>
    /// <param name="seconds">How long.</param>
    /// <param name="miss">Told as soon as the rate cannot hold any more, and why.</param>
    /// <param name="stop">Ends the sending. What was sent is answered first.</param>
    /// <returns>The latencies of the receipts.</returns>
    internal async Task<LatencyHistogram> SendAsync(int rate, int seconds, Action<string> miss, CancellationToken stop)
    {
        LatencyHistogram latencies = new();
        Channel<long> due = Channel.CreateUnbounded<long>();
        (int total, int late) = (rate * seconds, 0);
        Task[] senders = [.. Enumerable.Range(0, Connections).Select(_ => SendDueAsync())];
        await Task.Factory.StartNew(
            Pace, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await Task.WhenAll(senders);
        return latencies;

        // A thread sleeps more exactly than the runtime's timers.
        void Pace()
        {
            long begin = Stopwatch.GetTimestamp();
            for (long i = 0; i < total && !stop.IsCancellationRequested; i++)
            {
                long at = begin + (i * Stopwatch.Frequency / rate);
                while (Stopwatch.GetTimestamp() < at)
                {
                    Thread.Sleep(1);
                }

                due.Writer.TryWrite(at);
            }

            // A zero ends a sender.
            Array.ForEach(senders, _ => due.Writer.TryWrite(0));
        }

        async Task SendDueAsync()
        {
            while (await due.Reader.ReadAsync(CancellationToken.None) is > 0 and var at
                && !stop.IsCancellationRequested)
            {
                if (await SendNextAsync() is { } failure)
                {
                    miss($"no receipt: {failure.Message}");
                    continue;
                }

                TimeSpan latency = Stopwatch.GetElapsedTime(at);
                lock (latencies)
                {
                    latencies.Add(latency);
                }

                if (latency >= Bound && Interlocked.Increment(ref late) > total / 100)
                {
                    miss($"the p99 is not below {Bound.TotalMilliseconds} ms");
                }
            }
        }
    }

    /// <summary>Sends the mix from random holders behind gaps in their nonces, so that none of it ever pays.</summary>
    internal async Task SendUnpaidAsync(int rate, int seconds, CancellationToken token)
    {
        const int Gap = 8;
        List<Task<JsonElement>> answers = [];
        for (long begin = Stopwatch.GetTimestamp(); answers.Count < rate * seconds; await Task.Delay(1, token))
        {
            while (answers.Count < rate * Stopwatch.GetElapsedTime(begin).TotalSeconds)
            {
                int holder = Random.Shared.Next(market.Holders);
                string raw = $"{market.Sign(holder, _nonces[holder] + Gap).Raw}";
                answers.Add(node.CallAsync("eth_sendRawTransaction", [raw], token));
            }
        }

        // A full queue may refuse later ones. If it refused the first, nothing was measured.
        await Task.WhenAll(answers.Select(static answer => answer.FailureAsync()));
        _ = await answers[0];
    }

    private async Task<L1Failure?> SendNextAsync()
    {
        int holder = (int)(Interlocked.Increment(ref _sent) % market.Holders);
        if (_unsure.TryRemove(holder, out _))
        {
            _nonces[holder] = (uint)await new L1Client(node)
                .GetNonceAsync(market.AccountOf(holder).Address, BlockTag.Pending);
        }

        try
        {
            string raw = $"{market.Sign(holder, _nonces[holder]++).Raw}";
            RequireSuccess(await node.CallAsync("eth_sendRawTransactionSync", [raw]));
            return null;
        }
        catch (L1Exception exception)
        {
            _unsure[holder] = true;
            return exception.Failure;
        }
    }
}
