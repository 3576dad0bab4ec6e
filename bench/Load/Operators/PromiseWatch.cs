using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.ServerSentEvents;
using System.Text.Json;

namespace Cloud.Load.Operators;

/// <summary>What users see: when a transaction is attested, and in which chunk any member has promised it.</summary>
internal sealed class PromiseWatch
{
    private static readonly TimeSpan Reconnect = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<Hash256, (long At, Installation To)> _sent = [];
    private readonly ConcurrentDictionary<Hash256, TimeSpan> _took = [];

    // The value says whether the whole chunk had a certificate, and not only a flashblock of it.
    private readonly ConcurrentDictionary<(Hash256 Transaction, ulong Slot, uint Chunk), bool> _attested = [];

    internal ICollection<Hash256> Sent => _sent.Keys;

    internal IReadOnlyDictionary<(Hash256 Transaction, ulong Slot, uint Chunk), bool> Attested => _attested;

    /// <summary>From sending to a quorum at the same node. What the node never showed counts until now.</summary>
    /// <remarks>Milliseconds, in the order of sending.</remarks>
    internal double[] Latencies =>
    [
        .. from sent in _sent
           orderby sent.Value.At
           select _took.GetValueOrDefault(sent.Key, Stopwatch.GetElapsedTime(sent.Value.At)).TotalMilliseconds,
    ];

    /// <summary>Whether a status is a quorum's promise, or beyond one.</summary>
    internal static bool HasQuorum(string? status) =>
        status is "attested" or "locked" or "checkpointed" or "proven" or "finalized";

    /// <summary>A transaction goes to a node. Its time runs from the first attempt.</summary>
    internal void OnSending(Hash256 transaction, Installation node) =>
        _sent.AddOrUpdate(transaction, (Stopwatch.GetTimestamp(), node), (_, first) => (first.At, node));

    internal int CountIn(ulong slot) => _attested.Keys.Count(promise => promise.Slot == slot);

    /// <summary>Reads a node's events until it is cancelled, also across the node's restart.</summary>
    internal async Task ListenAsync(Installation node, CancellationToken stopped)
    {
        for (Uri route = new("api/v1/events?types=transaction", UriKind.Relative); ;)
        {
            try
            {
                await using Stream stream = await node.Http.GetStreamAsync(route, stopped);
                await foreach (SseItem<JsonElement> item in SseParser
                    .Create(stream, static (_, data) => JsonElement.Parse(data)).EnumerateAsync(stopped))
                {
                    if (item.EventType == "transaction")
                    {
                        Take(node, item.Data);
                    }
                }
            }
            catch (Exception exception) when (exception is HttpRequestException or IOException)
            {
                // The node is down. Its list of broken promises covers the time without a stream.
            }

            await Task.Delay(Reconnect, stopped);
        }
    }

    private void Take(Installation node, JsonElement change)
    {
        string? status = change.GetProperty("state").GetString();
        Hash256 hash = Hash256.Parse(change.GetProperty("hash").GetString()!);
        if (!HasQuorum(status) || !_sent.TryGetValue(hash, out (long At, Installation To) sent))
        {
            return;
        }

        if (sent.To == node)
        {
            _took.TryAdd(hash, Stopwatch.GetElapsedTime(sent.At));
        }

        // A node that catches up from L1 can show a status before it knows the block's slot.
        if (status == "attested" && change.GetProperty("rung").GetProperty("detail") is var place
            && place.TryGetProperty("slot", out JsonElement slot))
        {
            bool isSealed = place.TryGetProperty("chunkHash", out _);
            _attested.AddOrUpdate(
                (hash, slot.GetUInt64(), place.GetProperty("chunk").GetUInt32()),
                isSealed,
                (_, was) => was || isSealed);
        }
    }
}
