using System.CommandLine;
using System.Diagnostics;
using Cloud.Protocol.Batches;
using Cloud.Testing;
using Cloud.Traffic;
using static System.FormattableString;
using static Cloud.Load.DrillOptions;

namespace Cloud.Load.Operators;

/// <summary>Four operators share a rollup under load, while one after the other fails or misbehaves.</summary>
internal sealed class OperatorsDrill(
    SharedRollup rollup, OperatorsOptions options, Claims claims, CancellationToken token)
{
    internal const string Name = "operators";

    private const string NoFault = "none";
    private const int UsersOfMember = 25;

    /// <summary>The senders tick every few milliseconds, and stop between two ticks.</summary>
    private const double LeastShare = 0.99;

    private static readonly string[] FaultNames = ["kill", "cut", "wrong-root", "withhold", "sign-twice"];

    private readonly PromiseWatch _promises = new();

    internal static Command Create(Option<IngestMode> ingest)
    {
        Option<int?> seconds = Number(
            "--seconds",
            "Duration of the load; it goes on until the faults are over and each member has proposed (default: 600)",
            1,
            3_600);
        Option<int?> tps = Number("--tps", "Load in tx/s (default: 50)", 4, 1_000);
        Option<string[]> faults = new("--faults")
        {
            Description = "The faults, separated by spaces; they happen one at a time (default: all)",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => FaultNames,
        };
        faults.AcceptOnlyFromAmong([.. FaultNames, NoFault]);
        Option<int?> down = Number("--down", "Seconds until the killed proposer starts again (default: 30)", 0, 120);
        Option<int?> cutAt = Number(
            "--cut-at", "Second at which a member is cut off; its own slot lasts from 12 to 24 (default: 7)", 0, 23);
        Option<int?> cutFor = Number("--cut-for", "Seconds for which it is cut off (default: 35)", 1, 120);

        Option<bool> isShort = Short();

        // load.sh starts the driver when it sees this option.
        Option<bool> driven = new("--driven")
        {
            Description = "Run in driven time, where latency shows the protocol's rounds and hardly the CPU",
            Arity = ArgumentArity.Zero,
        };
        Command command = new(
            Name,
            "Four operators and a watchtower as processes, 40 ms apart, under load and faults: no attested promise "
                + "breaks, everything reaches L1, and a quorum takes at most 440 ms at p50 (850 with batches)")
        {
            seconds, tps, faults, down, cutAt, cutFor, ingest, isShort, driven,
        };
        command.Validators.Add(arguments =>
        {
            if (arguments.GetValue(driven) && Environment.GetEnvironmentVariable("DRIVEN_CLOCK") is null)
            {
                arguments.AddError("--driven needs the driver that ./load.sh starts.");
            }
        });
        command.SetAction((arguments, cancellation) =>
        {
            string[] chosen = arguments.GetRequiredValue(faults);
            OperatorsOptions options = new(
                TimeSpan.FromSeconds(arguments.GetValue(seconds) ?? 600),
                arguments.GetValue(tps) ?? 50,
                [.. Enum.GetValues<OperatorFault>().Where(one => chosen.Contains(FaultNames[(int)one]))],
                TimeSpan.FromSeconds(arguments.GetValue(down) ?? 30),
                TimeSpan.FromSeconds(arguments.GetValue(cutAt) ?? 7),
                TimeSpan.FromSeconds(arguments.GetValue(cutFor) ?? 35))
            {
                Ingest = arguments.GetValue(ingest),
                IsShort = arguments.GetValue(isShort),
            };
            return DrillChain.RunAsync(
                options.Duration + TimeSpan.FromMinutes(20), token => RunAsync(options, token), cancellation);
        });
        return command;
    }

    private static async Task RunAsync(OperatorsOptions options, CancellationToken token)
    {
        string folder = Directory.CreateTempSubdirectory("operators-").FullName;
        Claims claims = new(token);
        claims.Say($"folders and logs are in {folder}, and stay there if the drill fails");
        await using (DrillL1 l1 = await DrillL1.StartAsync(token))
        await using (SharedRollup rollup = new(folder, l1, claims, token))
        {
            await new OperatorsDrill(rollup, options, claims, token).RunAsync();
        }

        DrillChain.Check(claims.Failed == 0, claims.Failed == 0 ? "all claims hold" : $"see the logs in {folder}");
        Directory.Delete(folder, recursive: true);
    }

    private async Task RunAsync()
    {
        TestAccount[] users = [.. Enumerable.Range(0, UsersOfMember * rollup.Members.Length).Select(TestAccount.Of)];
        await rollup.DeployAsync(users, options.Ingest);
        using CancellationTokenSource over = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task[] watches =
        [
            rollup.L1.WatchAsync(rollup.Deployment, over.Token),
            .. rollup.Members.Select(node => _promises.ListenAsync(node, over.Token)),
        ];
        try
        {
            await rollup.StartAsync();
            await LoadAsync(users);
            await new FinalChecks(rollup, _promises, claims, token)
                .RunAsync(slashed: options.Faults.Contains(OperatorFault.SignTwice) ? 1 : 0, options.IsShort);
        }
        catch (HttpRequestException failure)
        {
            throw new InvalidOperationException($"a node does not answer: {failure.Message}", failure);
        }
        finally
        {
            await over.CancelAsync();
            await Task.WhenAll(watches).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (Task watch in watches.Where(static watch => watch.IsFaulted))
            {
                claims.Check(false, $"the drill has read all events: {watch.Exception}");
            }
        }
    }

    private async Task LoadAsync(TestAccount[] users)
    {
        Installation[] members = rollup.Members;
        MemberClients[] clients =
            [.. members.Select((_, i) => new MemberClients([.. members[i..], .. members[..i]], _promises))];
        ulong chainId = rollup.Deployment.Genesis.Chain.ChainId;
        LoadSender[] senders =
            [.. users.Chunk(UsersOfMember).Zip(clients, (own, target) => Transfers.Of(own, target, chainId, null))];
        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(token);
        Stopwatch clock = Stopwatch.StartNew();
        Task sending = Task.WhenAll(senders.Select(
            (sender, i) => sender.RunAsync((options.Tps + i) / senders.Length, null, Transfers.Next, stop.Token)));
        try
        {
            await RunFaultsAsync(clock);
        }
        finally
        {
            clock.Stop();
            await stop.CancelAsync();
            await sending;
            Array.ForEach(clients, static target => target.Dispose());
        }

        double rate = senders.Sum(static sender => sender.Accepted) / clock.Elapsed.TotalSeconds;

        // A short run may lack one second of its load, since each sender has only a few transactions in it.
        double least = options.Tps * LeastShare * (options.IsShort ? 1 - (1 / clock.Elapsed.TotalSeconds) : 1);
        claims.Check(
            rate > 0 && rate >= least && senders.All(static sender => sender.Refusals.IsEmpty),
            Invariant($"the members have accepted all of {rate:0.0} tx/s for {clock.Elapsed.TotalSeconds:0} s"));
    }

    /// <summary>Spreads the faults over the load's duration, and returns when the load may end.</summary>
    private async Task RunFaultsAsync(Stopwatch clock)
    {
        ulong first = rollup.BuildingSlot;
        claims.Say($"the load begins in slot {first}");
        FaultScript script = new(rollup, _promises, options, claims, token);
        foreach ((int i, OperatorFault fault) in options.Faults.Index())
        {
            await ReachAsync(options.Duration * (i + 1) / (options.Faults.Count + 2));
            await script.RunAsync(fault);
        }

        await ReachAsync(options.Duration);

        // L1 draws the proposers at random, so a short run may have to wait for one.
        while (!options.IsShort && rollup.Members
            .Except(rollup.L1.Checkpoints.Keys.Where(slot => slot > first).Select(rollup.ProposerOf)).Any())
        {
            await Task.Delay(rollup.Timetable.Timing.L1Slot, token);
        }

        Task ReachAsync(TimeSpan time) =>
            Task.Delay(TimeSpan.FromTicks(Math.Max(0, (time - clock.Elapsed).Ticks)), token);
    }
}
