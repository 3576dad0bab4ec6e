namespace Cloud.Load.Chaos;

/// <summary>One seed from its deployment to its verdict.</summary>
internal sealed class Seed : IAsyncDisposable
{
    /// <summary>Each fault begins within so many slots.</summary>
    private const int FaultSlots = 8;

    /// <summary>A move or a restore that has not ended after so many slots never will.</summary>
    private const int LongestFaults = 100;

    /// <summary>More than all waits of a seed together. It ends a command that hangs, or never succeeds.</summary>
    private const int LongestSeed = 400;

    private readonly Run _run;
    private readonly PublicL1 _l1 = new();
    private readonly Site _site;
    private readonly Promises _promises;
    private readonly Users _users;
    private readonly Mishaps _mishaps;
    private readonly Errands _errands;
    private readonly CapacityForks _forks;
    private readonly Disputes _disputes;
    private readonly List<Task> _actors = [];

    private Seed(Run run)
    {
        CloudCommand cloud = new(run, _l1);
        (_run, _site) = (run, new Site(run, _l1, cloud));
        _promises = new Promises(run, _site);
        _users = new Users(run, _site, _promises);
        _mishaps = new Mishaps(run, _site, cloud);
        _errands = new Errands(run, _l1, _site, cloud, _users, _mishaps);
        _forks = new CapacityForks(run, _site);
        _disputes = new Disputes(run, _l1, _site, cloud, _users);
    }

    public async ValueTask DisposeAsync()
    {
        await _site.DisposeAsync();
        await _l1.DisposeAsync();
        _mishaps.Dispose();
    }

    /// <summary>Runs a seed, and ends its processes. An exception is a fault of the drill itself.</summary>
    /// <returns>The run with its findings, and what its chain held.</returns>
    internal static async Task<(Run Run, string Summary)> RunAsync(
        Scenario scenario, string programs, bool isVerbose, CancellationToken token)
    {
        using CancellationTokenSource over = CancellationTokenSource.CreateLinkedTokenSource(token);
        long longest = (LongestSeed * (1 + scenario.Bugs.Length)) + scenario.Blocks + (3 * scenario.QuickKills);
        over.CancelAfter(Run.Slot * longest);
        Run run = new(scenario, programs, isVerbose, over.Token);
        await using Seed seed = new(run);
        try
        {
            return (run, await seed.PlayAsync());
        }
        catch (SeedEndedException ended)
        {
            run.Fail(ended.Check, ended.Message);
            return (run, "");
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested && !token.IsCancellationRequested)
        {
            run.Fail(Check.Errands, $"the seed has not ended in {longest} slots; drill.log has its last step");
            return (run, "");
        }
        finally
        {
            await over.CancelAsync();
            await Task.WhenAll(seed._actors).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            foreach (Task actor in seed._actors.Where(static actor => actor.IsFaulted))
            {
                try
                {
                    // Any other failure of an actor would look like a fault of the product.
                    await actor;
                }
                catch (SeedEndedException ended)
                {
                    run.Fail(ended.Check, ended.Message);
                }
            }
        }
    }

    private Task Begin(Task actor)
    {
        _actors.Add(actor);
        return actor;
    }

    private async Task<string> PlayAsync()
    {
        await _l1.StartAsync(_run);
        _ = Begin(_l1.MineAsync(_run.Token));
        await _site.DeployAsync();
        await _forks.ScheduleAsync();
        await _errands.PrepareAsync();
        await _forks.ApproachAsync();
        await _site.StartAsync();
        _ = Begin(_site.SuperviseAsync(_run.Token));
        StallWatch stalls = new(_run, _users);
        foreach (Machine node in _site.Gateways.Append(_site.NextHost).OfType<Machine>())
        {
            _ = Begin(_promises.ListenAsync(node, _run.Token));
            _ = Begin(stalls.WatchAsync(node, _run.Token));
        }

        _ = Begin(_disputes.WatchAsync());
        await _users.FundAsync(new L1Account(_l1, Testing.TestAccount.Of(2)));
        await new Outsider(_run, _l1, _site).StartAsync();
        (Item Item, Task Done)[] errands =
            [.. _run.Scenario.Items.Select(item => (item, Begin(_errands.RunAsync(item))))];
        await SufferAsync();

        Verdict verdict = new(_run, _l1, _site, _users, _promises);
        await verdict.ProveAsync();
        await _errands.AwaitDrawAsync();
        if (!await _run.UntilAsync(Verdict.ProofSlots, () => Task.FromResult(errands.All(one => one.Done.IsCompleted))))
        {
            IEnumerable<Item> open = errands.Where(one => !one.Done.IsCompleted).Select(one => one.Item);
            _run.Fail(Check.Errands, $"not done: {string.Join(", ", open.Select(Scenario.NameOf))}");
        }

        foreach ((int turn, Bug bug) in _run.Scenario.Bugs.Index())
        {
            await _disputes.PlantAsync(bug, mendsFirst: turn % 2 == 0, verdict.ProveAsync);
        }

        return await verdict.JudgeAsync();
    }

    /// <summary>Lets the faults happen under traffic, and returns when the last one has ended.</summary>
    private async Task SufferAsync()
    {
        using CancellationTokenSource calm = CancellationTokenSource.CreateLinkedTokenSource(_run.Token);
        Task traffic = Begin(_users.SendAsync(calm.Token));
        L1Faults l1Faults = new(_run, _l1, _site, _mishaps);
        Task faults = Begin(Task.WhenAll(_run.Scenario.Items.Select(async item =>
        {
            Random random = _run.Scenario.RandomOf($"{item}");
            await _run.WaitAsync(1 + (random.NextDouble() * (FaultSlots - 1)));
            await Task.WhenAll(_mishaps.RunAsync(item, random), l1Faults.RunAsync(item, random));
        }).Append(_forks.PassAsync())));
        try
        {
            await _mishaps.KillQuicklyAsync();
            await _run.RequireAsync(
                Check.Errands, LongestFaults, "the faults are over", () => Task.FromResult(faults.IsCompleted));
            if (_run.Scenario.Blocks is > 0 and var blocks)
            {
                await _run.RequireAsync(
                    Check.Liveness, blocks, $"the chain has {blocks} blocks",
                    async () => await _site.Gateways[0].Node.ReadTipAsync("locked", _run.Token) >= blocks);
            }
        }
        finally
        {
            await calm.CancelAsync();
            await traffic.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
