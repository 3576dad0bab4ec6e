using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.Testing;

namespace Cloud.Load.Chaos;

/// <summary>Requires that the second prover disagrees exactly while a bug is planted, and applies the remedy.</summary>
internal sealed class Disputes(Run run, PublicL1 l1, Site site, CloudCommand cloud, Users users)
{
    /// <summary>The file that switches a bug on, see tests/bugs/plant.mjs.</summary>
    internal const string OrderFile = "planted";

    private const int NamingSlots = 2;

    private volatile bool _isPlanted;

    private Machine Gateway => site.Gateways[0];

    /// <summary>Runs until the seed ends.</summary>
    internal async Task WatchAsync()
    {
        for (JsonNode? found = null; ; await run.WaitAsync(1))
        {
            if (await run.UntilAsync(0, async () => (found = await FindAsync()) is not null) && !_isPlanted)
            {
                run.Fail(Check.Agreement, $"the second prover disagrees: {found!.ToJsonString()}");
            }
        }
    }

    /// <param name="bug">The bug.</param>
    /// <param name="mendsFirst">Whether the mended nodes start before the roll-back, or after it.</param>
    /// <param name="prove">Waits for a new transaction's proof.</param>
    internal async Task PlantAsync(Bug bug, bool mendsFirst, Func<Task> prove)
    {
        // Blocks that exist must give their old result when they are executed again.
        _isPlanted = true;
        string order = run.PathOf(OrderFile);
        long from = (DateTimeOffset.UtcNow + (Run.Slot / 2)).ToUnixTimeSeconds();
        await File.WriteAllTextAsync($"{order}.new", $"{bug.Name} {from}");
        File.Move($"{order}.new", order);
        await run.WaitAsync(1);

        JsonNode found = await TriggerAsync(bug);
        await RequireStopAsync((ulong)found["block"]!);
        if (bug.NamesTransaction)
        {
            JsonNode disputed = await Gateway.Node.GetAsync($"transactions/{found["transaction"]}", run.Token);
            Require((bool?)disputed["isUnderVeto"] == true, "the status of the transaction shows the dispute");
        }

        if (bug.IsInNode)
        {
            // A slot is built before it begins.
            JsonNode wrong = await Gateway.Node.GetAsync($"blocks/{found["block"]}", run.Token);
            long present = (long)((DateTimeOffset.UtcNow - site.Deployment.Genesis.Timing.Genesis) / Run.Slot);
            run.WrongSlots.Add(((long)wrong["slot"]!, present + 2));
        }

        await MendAsync(bug, mendsFirst);
        await prove();

        JsonNode block = await Gateway.Node.GetAsync($"blocks/{found["block"]}", run.Token);
        Require(JsonNode.DeepEquals(block["block"]!["hash"], found["hash"]) != bug.IsInNode, "the right block stays");
        List<JsonNode> broken = await Gateway.Node.ListAsync("broken-promises", run.Token);
        bool isReported = broken.Exists(promise => JsonNode.DeepEquals(promise["transaction"], found["transaction"]));
        Require(!bug.NamesTransaction || isReported == bug.IsInNode, "a promise is reported exactly if it is lost");
        _isPlanted = false;
        Console.WriteLine($"  {bug.Name}: named in block {found["block"]} by {found["field"]}, not proven, mended");
    }

    private static void Require(bool holds, string claim)
    {
        if (!holds)
        {
            throw new SeedEndedException(Check.Agreement, $"it does not hold that {claim}");
        }
    }

    private async Task<JsonArray> ReadRosterAsync() =>
        (await Gateway.Node.GetAsync("proving", run.Token))["roster"]!.AsArray();

    private async Task<JsonNode?> FindAsync() => (await ReadRosterAsync()).LastOrDefault()?["report"]?["disagreement"];

    private async Task<JsonNode> TriggerAsync(Bug bug)
    {
        Hash256? sent = bug.Trigger is { } code
            ? await users.Latecomer.SendAsync(Gateway, [new() { Data = Hex.Decode(code), GasLimit = 200_000 }])
            : await new L1Account(l1, TestAccount.Of(2)).SendAsync(
                site.Rollup, RollupCalls.Deposit(users.Traveller.Account.Address, 100_000, []), L1Account.Ether);
        JsonNode? found = null;
        await run.RequireAsync(
            Check.Agreement, 8, $"the bug {bug.Name} is named", async () => (found = await FindAsync()) is not null);
        run.Say(found!.ToJsonString());

        JsonNode block = (await Wallet.AskAsync(Gateway, "eth_getBlockByHash", $"{found["hash"]}", false))!;
        long age = DateTimeOffset.UtcNow.ToUnixTimeSeconds() - Convert.ToInt64($"{block["timestamp"]}", 16);
        Require(age <= NamingSlots * Run.Slot.TotalSeconds, $"{age} s are at most {NamingSlots} slots");
        Require($"{found["field"]}".Contains(bug.Field, StringComparison.OrdinalIgnoreCase), $"it names {bug.Field}");
        string culprit = !bug.NamesTransaction ? "" : bug.Trigger is null ? $"{block["transactions"]![0]}" : $"{sent}";
        Require($"{found["transaction"]}" == culprit, $"it names the transaction '{culprit}'");
        return found;
    }

    /// <summary>Ends when the node's own prover has endorsed the block in vain.</summary>
    private async Task RequireStopAsync(ulong block)
    {
        Wallet user = users.Latecomer;
        Require(await user.SendAsync(Gateway, Users.Transfer(user.Account.Address, 1)) is null, "admission stops");
        await run.RequireAsync(Check.Agreement, 1, "the node raises provers-disagree", async () =>
            $"{await Gateway.Node.GetAsync("health", run.Token)}"
                .Contains("provers-disagree", StringComparison.Ordinal));
        await run.RequireAsync(
            Check.Agreement, Verdict.ProofSlots, "one prover endorses what the other objects to", async () =>
                await ReadRosterAsync() is [{ } first, .., { } second]
                && (ulong?)first["endorsed"] >= (ulong?)second["objected"]);
        await run.WaitAsync(1);
        Require(await Gateway.Node.ReadTipAsync("proven", run.Token) < block, $"block {block} is not proven");
    }

    /// <summary>A restart without the order stands for the mended release.</summary>
    private async Task MendAsync(Bug bug, bool mendsFirst)
    {
        Machine[] nodes = site.Prover is { } outside ? [.. site.Nodes, outside] : site.Nodes;
        Machine[] faulty = bug.IsInNode ? nodes : [site.SecondProver];
        Array.ForEach(faulty, static machine => machine.Kill());
        File.Delete(run.PathOf(OrderFile));

        // A roll-back takes several rebuilds, and a node gives up after five in an hour. Real bugs are further apart.
        foreach (string repairs in faulty.Select(one => Path.Combine(one.Data, "set-aside")).Where(Directory.Exists))
        {
            Directory.Delete(repairs, recursive: true);
        }

        if (bug.IsInNode && !mendsFirst)
        {
            await RollBackAsync();
        }

        Array.ForEach(faulty, static machine => machine.Start());
        if (bug.IsInNode && mendsFirst)
        {
            await run.WaitAsync(1);
            await RollBackAsync();
        }

        async Task RollBackAsync() => Require(
            await cloud.TryAsync(CloudCommand.Owner, "rollback", "--data", site.Origin), "cloud rollback succeeds");
    }
}
