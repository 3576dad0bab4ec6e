using System.Collections.Concurrent;
using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Cloud.Load.Chaos;

/// <summary>What the nodes have told their users, to be held against the chain that L1 has in the end.</summary>
internal sealed class Promises(Run run, Site site)
{
    // With whether it was locked.
    private readonly ConcurrentDictionary<Word, bool> _given = [];
    private readonly ConcurrentDictionary<(string Producer, string Position), string> _signed = [];
    private readonly ConcurrentDictionary<(Machine Node, string Chunk), bool> _isSigned = [];

    // A node's own reports go with its disk.
    private readonly ConcurrentDictionary<(Machine Node, Hash256 Transaction), bool> _heardBroken = [];

    internal int Count => _given.Keys.Count(static word => word.Place is not null);

    /// <summary>Records that a node has accepted a transaction.</summary>
    internal void Accepted(Machine node, Hash256 transaction) =>
        _given.TryAdd(new(node, node.Disk, transaction, null), false);

    /// <summary>Reads a node's events until it is cancelled, also across the node's restarts.</summary>
    internal async Task ListenAsync(Machine node, CancellationToken token)
    {
        for (Uri route = new("api/v1/events?types=transaction", UriKind.Relative); ; await Task.Delay(500, token))
        {
            try
            {
                await using Stream stream = await node.Node.Http.GetStreamAsync(route, token);
                node.IsHeard = true;
                int disk = node.Disk;
                await foreach (SseItem<JsonElement> item in SseParser
                    .Create(stream, static (_, data) => JsonElement.Parse(data)).EnumerateAsync(token))
                {
                    if (item.EventType == "transaction")
                    {
                        await RecordAsync(node, disk, JsonObject.Create(item.Data)!);
                    }
                }
            }
            catch (Exception exception) when (Run.IsSilence(exception))
            {
                // What a node promises while nobody listens is not checked.
            }
        }
    }

    /// <summary>Asks each node about each of its promises that the chain has not kept.</summary>
    /// <param name="places">The slot and chunk of each transaction on L1.</param>
    /// <param name="lastSlot">The newest slot on L1. Later promises may still be kept.</param>
    /// <returns>How many were broken and reported.</returns>
    internal async Task<int> JudgeAsync(IReadOnlyDictionary<Hash256, (ulong Slot, uint Chunk)> places, ulong lastSlot)
    {
        if (!_signed.Keys.Any(static key => key.Position.StartsWith("chunk", StringComparison.Ordinal)))
        {
            run.Fail(Check.Promises, "no node has shown a signed chunk in its events");
        }

        int reported = 0;
        foreach (IGrouping<Machine, Word> words in _given.Keys
            .Where(word => word.Disk == word.Node.Disk
                || (_given[word] && !_heardBroken.ContainsKey((word.Node, word.Transaction))))
            .Where(word => !(word.Place?.Slot > lastSlot))
            .Where(word => !places.TryGetValue(word.Transaction, out var place) || (word.Place ?? place) != place)
            .GroupBy(word => site.Gateways.Contains(word.Node) ? word.Node : site.NextHost!))
        {
            HashSet<string> broken = [.. (await words.Key.Node.ListAsync("broken-promises", run.Token))
                .Select(static promise => $"{promise["transaction"]}")];
            foreach (Word word in words)
            {
                if (word.Place is not { } place)
                {
                    await RequireKnownAsync(words.Key, word.Transaction);
                }
                else if (broken.Contains($"{word.Transaction}"))
                {
                    reported++;
                }
                else
                {
                    string now = places.TryGetValue(word.Transaction, out var other) ? $"in {other}" : "nowhere";
                    run.Say($"silently broken: {word.Transaction} by {word.Node} in {place}, now {now}");
                    run.Fail(
                        Check.Promises,
                        $"{word.Node} promised {word.Transaction} in slot and chunk {place}. It is {now}, and no "
                            + "broken promise is reported");
                }
            }
        }

        return reported;
    }

    private async Task RequireKnownAsync(Machine node, Hash256 transaction)
    {
        Uri route = new($"api/v1/transactions/{transaction}", UriKind.Relative);
        using HttpResponseMessage answer = await node.Node.Http.GetAsync(route, run.Token);
        if (!answer.IsSuccessStatusCode && answer.StatusCode != HttpStatusCode.Gone)
        {
            run.Say($"forgotten: {transaction} by {node}");
            run.Fail(Check.Promises, $"{node} accepted {transaction}, and now answers {(int)answer.StatusCode}");
        }
    }

    private async Task RecordAsync(Machine node, int disk, JsonObject change)
    {
        (string state, Hash256 transaction) = ($"{change["state"]}", Hash256.Parse($"{change["hash"]}"));
        if (change["broken"] is not null)
        {
            _heardBroken[(node, transaction)] = true;
        }

        if (state is not ("preconfirmed" or "proposed" or "attested" or "locked")
            || change["rung"]?["detail"] is not JsonObject detail || detail["chunk"] is not { } chunk)
        {
            return;
        }

        (ulong Slot, uint Chunk) place = ((ulong)detail["slot"]!, (uint)chunk);
        Word word = new(node, disk, transaction, place);
        _given[word] = state == "locked" || _given.GetValueOrDefault(word);
        (string position, JsonNode? hash) = state == "preconfirmed"
            ? ($"flashblock {detail["flashblock"]} of {place}", detail["payloadHash"])
            : ($"chunk {place}", detail["chunkHash"]);
        string producer = $"{detail["producer"]}";
        string shown = $"{hash} as {state} at {node} (block {detail["block"]?["hash"]})";
        if (hash is not null && (state == "preconfirmed" || await IsSignedAsync(node, place, $"{hash}"))
            && _signed.GetOrAdd((producer, position), shown) is var first
            && !first.StartsWith($"{hash}", StringComparison.Ordinal) && Address.Parse(producer) != site.Faulty)
        {
            run.Fail(Check.Slashing, $"{producer} has signed two payloads for {position}: {first}, and {shown}");
        }
    }

    /// <summary>Members also seal and attest a silent proposer's open chunk, which then lacks its signature.</summary>
    private async Task<bool> IsSignedAsync(Machine node, (ulong Slot, uint Chunk) place, string chunk)
    {
        if (_isSigned.TryGetValue((node, chunk), out bool known))
        {
            return known;
        }

        try
        {
            JsonNode all = await node.Node.GetAsync($"slots/{place.Slot}/chunks/{place.Chunk}/signatures", run.Token);
            return _isSigned[(node, chunk)] = all["items"]!.AsArray()
                .Any(one => $"{one!["message"]}" == "chunk-proposal" && $"{one["payloadHash"]}" == chunk);
        }
        catch (Exception exception) when (Run.IsSilence(exception))
        {
            // The events that have arrived must still be read. The chunk's next one asks again.
            return false;
        }
    }

    /// <summary>A node's promise of a place; without one, only that it has accepted the transaction.</summary>
    private sealed record Word(Machine Node, int Disk, Hash256 Transaction, (ulong Slot, uint Chunk)? Place);
}
