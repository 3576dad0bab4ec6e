using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.Replica.Blocks;
using Cloud.Settlement.Watching;

namespace Cloud.Load.Chaos;

/// <summary>The checks with which every seed ends. No operator does anything from here on.</summary>
internal sealed class Verdict(Run run, PublicL1 l1, Site site, Users users, Promises promises)
{
    /// <summary>
    /// Slots from the end of the faults to a new transaction's proof. Without any fault that takes up to 15: a
    /// checkpoint waits 4 slots for its batch, and one proof of a quiet chain covers 8.
    /// </summary>
    internal const int ProofSlots = 30;

    private const int CatchUpSlots = 10;

    /// <summary>Waits for a new transaction's proof.</summary>
    internal async Task ProveAsync()
    {
        DateTimeOffset begin = DateTimeOffset.UtcNow;
        Wallet wallet = users.Latecomer;
        if (await wallet.ReachAsync(Users.Transfer(wallet.Account.Address, 1), "proven", ProofSlots) is null)
        {
            string said = string.Join(". ", await Task.WhenAll(site.Nodes.Select(DescribeAsync)));
            throw new SeedEndedException(
                Check.Liveness, $"no new transaction is proven {ProofSlots} slots after the faults. {said}");
        }

        run.Say($"a new transaction is proven after {(int)((DateTimeOffset.UtcNow - begin) / Run.Slot)} slots");
    }

    /// <summary>Holds every node, its promises and another EVM against what L1 alone gives.</summary>
    internal async Task<string> JudgeAsync()
    {
        JsonNode proven = (await site.Gateways[0].Node.GetAsync("tips", run.Token))["proven"]!;
        foreach (Machine node in site.Nodes)
        {
            if (!await run.UntilAsync(CatchUpSlots, () => HasAsync(node, proven)))
            {
                throw new SeedEndedException(Check.Liveness, $"no proven block at {await DescribeAsync(node)}");
            }

            Accuse((await node.Node.ListAsync("evidence", run.Token))
                .Where(evidence => !IsOfPlantedBug(evidence))
                .Select(evidence => (Address.Parse($"{evidence["offender"]}"), $"{node} has {evidence["offence"]}")));
        }

        Machine stranger = await site.AddStrangerAsync();
        stranger.Start();
        await run.RequireAsync(
            Check.Derivation, CatchUpSlots, "a node with only L1 has the same block", () => HasAsync(stranger, proven));
        ulong height = (ulong)proven["number"]!;
        (Dictionary<Hash256, (ulong, uint)> places, ulong slot) = await ReadPlacesAsync(stranger, height);
        int broken = await promises.JudgeAsync(places, slot - 1);
        await ReadPunishmentsAsync();
        if (run.Scenario.IsHarmless)
        {
            await RequireNoHarmAsync(site.Gateways[0], height);
        }

        Array.ForEach(site.Nodes, static node => node.Kill());
        await ReplayAsync(stranger, height);
        return $"{slot} slots, {places.Count} transactions, {broken} of {promises.Count} promises broken and reported";
    }

    private async Task<bool> HasAsync(Machine node, JsonNode block) =>
        await node.Node.ReadTipAsync("checkpointed", run.Token) >= (ulong)block["number"]!
        && JsonNode.DeepEquals((await node.Node.GetAsync($"blocks/{block["number"]}", run.Token))["block"], block);

    private async Task<string> DescribeAsync(Machine node)
    {
        try
        {
            JsonNode health = await node.Node.GetAsync("health", run.Token);
            JsonNode tips = await node.Node.GetAsync("tips", run.Token);
            IEnumerable<string> faults = health["checks"]!.AsArray()
                .Where(static check => $"{check!["status"]}" != "ok").Select(static check => $"{check!["name"]}");
            run.Say($"{node}: {health["checks"]!.ToJsonString()}");
            IEnumerable<string> heights = ((string[])["attested", "locked", "checkpointed", "proven"])
                .Select(tip => $"{tip} {tips[tip]!["number"]}");
            return $"{node}: {string.Join(", ", heights.Concat(faults))}";
        }
        catch (Exception exception) when (Run.IsSilence(exception))
        {
            return $"{node}: {exception.Message}";
        }
    }

    private async Task<(Dictionary<Hash256, (ulong, uint)>, ulong LastSlot)> ReadPlacesAsync(Machine node, ulong height)
    {
        Dictionary<Hash256, (ulong, uint)> places = [];
        ulong slot = 0;
        for (ulong number = 1; number <= height; number++)
        {
            JsonNode block = await node.Node.GetAsync($"blocks/{number}", run.Token);
            slot = (ulong)block["slot"]!;
            foreach (JsonNode? hash in block["transactionHashes"]!.AsArray())
            {
                places[Hash256.Parse($"{hash}")] = (slot, (uint)block["index"]!);
            }
        }

        return (places, slot);
    }

    private async Task RequireNoHarmAsync(Machine node, ulong proven)
    {
        if (await node.Node.ListAsync("broken-promises", run.Token) is [var first, ..])
        {
            run.Fail(Check.Promises, $"{node} has broken a promise: {first.ToJsonString()}");
        }

        await run.RequireAsync(
            Check.Liveness, CatchUpSlots, "the proven block is final",
            async () => await node.Node.ReadTipAsync("finalized", run.Token) >= proven);
        if ($"{(await node.Node.GetAsync("health", run.Token))["status"]}" != "ok")
        {
            run.Fail(Check.Health, $"an alarm stays at {await DescribeAsync(node)}");
        }

        // The event of a checkpoint inside a batch has a hash of blobs that begins with 12 zero bytes.
        JsonArray proposed = [$"{ContractArtifact.Rollup.Topic("CheckpointProposed")}"];
        JsonObject filter = new() { ["fromBlock"] = "0x0", ["topics"] = proposed };
        if (run.Has(Item.PostingBatches) && (await l1.AskAsync("eth_getLogs", filter)).EnumerateArray()
            .All(static log => Hex.Decode($"{log.GetProperty("data")}").AsSpan(0, 12).ContainsAnyExcept((byte)0)))
        {
            run.Fail(Check.Errands, "L1 has no batch");
        }
    }

    private async Task ReadPunishmentsAsync()
    {
        RollupWatcher watcher = new(l1.Client, RebuiltRollup.WatcherOptionsOf(site.Deployment));
        do
        {
            await watcher.PollAsync(run.Token);
        }
        while (watcher.Behind > 0);

        Accuse(watcher.State.Punishments.Select(static it => (it.Validator, $"L1 has taken {it.Amount} wei")));
    }

    /// <summary>A mended node rightly finds such a chunk invalid. L1 takes no stake for it.</summary>
    private bool IsOfPlantedBug(JsonNode evidence) => $"{evidence["offence"]}" == "invalid-chunk-proposal"
        && run.WrongSlots.Exists(wrong => (long)evidence["slot"]! is var at && wrong.First <= at && at <= wrong.Last);

    private void Accuse(IEnumerable<(Address Validator, string What)> charges)
    {
        foreach ((Address validator, string what) in charges.Where(charge => charge.Validator != site.Faulty))
        {
            run.Fail(Check.Slashing, $"{what} against the honest {validator}");
        }
    }

    private async Task ReplayAsync(Machine node, ulong height)
    {
        string[] arguments =
        [
            "--import", "tsx", "replay.ts", Path.Combine(site.Origin, "genesis.json"), $"{node.Node.Api}rpc",
            $"{height}", $"{l1.Direct}", $"{site.Deployment.Portal}",
        ];
        (int code, _, string complaint) =
            await new Launch("node", arguments) { Folder = Checkout.PathOf("tests/replay") }.RunAsync(run.Token);
        if (code != 0)
        {
            run.Fail(Check.Replay, complaint.Trim());
        }
    }
}
