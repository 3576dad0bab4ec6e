using System.Text.Json.Nodes;
using static System.FormattableString;

namespace Cloud.Load.Operators;

/// <summary>Compares what users were promised with the chain on L1, once the load has ended.</summary>
internal sealed class FinalChecks(SharedRollup rollup, PromiseWatch promises, Claims claims, CancellationToken token)
{
    private const int RoundTrips = 3;
    private const int Parts = 20;

    /// <summary>Members attest a chunk under construction at this interval, see docs/internals/protocol.md.</summary>
    private static readonly TimeSpan AttestationInterval = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<Hash256, (ulong Slot, uint Chunk)> _places = [];
    private readonly Dictionary<Address, int> _built = [];
    private JsonNode? _newest;
    private ulong _height;

    internal async Task RunAsync(int slashed, bool isShort)
    {
        ICollection<Hash256> sent = promises.Sent;
        await claims.UntilAsync($"all {sent.Count} transactions are on L1", async () =>
        {
            await ReadBlocksAsync();
            return sent.All(_places.ContainsKey)
                && rollup.L1.State.Find(Hash256.Parse($"{_newest!["checkpoint"]!["hash"]}")) is not null;
        });
        await claims.UntilAsync(
            $"all nodes have the same block {_height} from L1",
            () => rollup.AllAsync(async node => await node.ReadTipAsync("checkpointed", token) >= _height
                && JsonNode.DeepEquals((await node.GetAsync($"blocks/{_height}", token))["block"], _newest!["block"])));
        await CheckPromisesAsync();
        claims.Check(rollup.L1.State.Punishments.Count == slashed, "L1 has slashed nobody who did not sign twice");
        if (isShort)
        {
            return;
        }

        int[] built = [.. rollup.Members.Select(member => _built.GetValueOrDefault(member.Keys.Signers[0].Address))];
        claims.Check(!built.Contains(0), $"each member has proposed; their transactions: {string.Join(", ", built)}");

        double[] times = promises.Latencies;
        IEnumerable<double> medians = times.Chunk((times.Length / Parts) + 1).Select(part => Percentiles.Of(part).P50);
        claims.Say($"p50 in {Parts} parts of the run, ms: {string.Join(' ', medians.Select(ms => (int)ms))}");
        Percentiles took = Percentiles.Of(times);

        // A transaction first waits for its producer's round, and for the quorums of its batch and its list.
        TimeSpan ordering = rollup.Deployment.Genesis.Batches?.Interval + (LinkProxy.Delay * 2 * 2) ?? TimeSpan.Zero;
        double limit = (ordering + AttestationInterval + (LinkProxy.Delay * 2 * RoundTrips)).TotalMilliseconds;
        claims.Check(
            took.P50 <= limit,
            Invariant($"from sending to attested: p50 {took.P50} ms, at most {limit}; p99 {took.P99}, max {took.Max}"));
        await CheckCommitsAsync();
    }

    /// <summary>From a chunk's seal until each member shows it as committed. All nodes share one clock.</summary>
    private async Task CheckCommitsAsync()
    {
        List<JsonNode> chunks = [];
        foreach (Installation node in rollup.Members)
        {
            List<JsonNode> slots = await node.ListAsync("slots", token);
            foreach (JsonNode slot in slots.Where(static one => (int)one["chunks"]! > 0))
            {
                chunks.AddRange((await node.GetAsync($"slots/{slot["slot"]}", token))["items"]!.AsArray()
                    .OfType<JsonNode>().Where(static chunk => chunk["committed"] is not null));
            }
        }

        // A member that missed the last flashblock takes the chunk's arrival for its seal.
        double[] times =
        [
            .. from chunk in chunks
               group chunk by $"{chunk["block"]!["hash"]}" into copies
               let sealedAt = copies.Min(static one => (DateTimeOffset)one["sealedAt"]!)
               from copy in copies
               select ((DateTimeOffset)copy["committed"]!["at"]! - sealedAt).TotalMilliseconds,
        ];
        Percentiles took = Percentiles.Of(times);
        double trips = took.P50 / (LinkProxy.Delay * 2).TotalMilliseconds;
        claims.Check(
            times.Length > 0 && trips <= RoundTrips,
            Invariant($"from seal to committed: p50 {trips:0.0} round trips, at most {RoundTrips}; ")
                + Invariant($"p50 {took.P50} ms, p99 {took.P99}, of {times.Length} times"));
    }

    /// <summary>The watchtower has checked each block against L1's blobs.</summary>
    private async Task ReadBlocksAsync()
    {
        for (ulong tip = await rollup.Tower.ReadTipAsync("checkpointed", token); _height < tip;)
        {
            _newest = await rollup.Tower.GetAsync($"blocks/{++_height}", token);
            Address producer = Address.Parse($"{_newest["producer"]}");
            foreach (JsonNode? hash in _newest["transactionHashes"]!.AsArray())
            {
                _places.Add(Hash256.Parse($"{hash}"), ((ulong)_newest["slot"]!, (uint)_newest["index"]!));
                _built[producer] = _built.GetValueOrDefault(producer) + 1;
            }
        }
    }

    private async Task CheckPromisesAsync()
    {
        string[] moved =
        [
            .. promises.Attested.Where(one => _places[one.Key.Transaction] != (one.Key.Slot, one.Key.Chunk))
                .CountBy(static one => $"{(one.Value ? "" : "open ")}chunk {one.Key.Chunk} of slot {one.Key.Slot}")
                .Select(static place => $"; not {place.Value} of the {place.Key}"),
        ];
        claims.Check(
            moved is [],
            $"all {promises.Attested.Count} attested promises name their chunk on L1{string.Concat(moved)}");
        foreach (Installation node in rollup.Nodes)
        {
            List<JsonNode> broken = await node.ListAsync("broken-promises", token);
            IEnumerable<string> kinds = broken
                .CountBy(static one => $"{one["lost"]} by {one["reason"]!["code"]} in slot {one["reason"]!["slot"]}")
                .Select(static kind => $"; {kind.Value} lost {kind.Key}");
            claims.Check(
                !broken.Exists(static one => PromiseWatch.HasQuorum((string?)one["lost"])),
                $"{node} reports no attested promise as broken{string.Concat(kinds)}");
        }
    }
}
