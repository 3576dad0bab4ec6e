using Cloud.Deployment.Folders;
using Cloud.Harness;
using static System.FormattableString;

namespace Cloud.Load.Chaos;

/// <summary>What happens to the operators' machines. One machine suffers at a time, beside any fault of L1.</summary>
internal sealed class Mishaps(Run run, Site site, CloudCommand cloud) : IDisposable
{
    /// <summary>A signature or an L1 transaction is written to one of these right before it is sent.</summary>
    private static readonly string[] Moments = ["/grains/", "/grains/", "/journal", "/publications/"];

    /// <summary>The node's stores. No repair can bring back keys or the rollup's files.</summary>
    private static readonly string[] Stores = ["replica", "publications", "watcher", "grains", "status"];

    private readonly SemaphoreSlim _turn = new(1, 1);

    public void Dispose() => _turn.Dispose();

    internal Task RunAsync(Item item, Random random) => item switch
    {
        Item.Kill => InTurnAsync(() => KillAsync(random)),
        Item.HostedValidator or Item.HostedFollower when run.Has(Item.Kill) =>
            InTurnAsync(() => KillAsync(random, site.GuestHost)),
        Item.Pause => InTurnAsync(() => PauseAsync(random)),
        Item.DamagedFile => InTurnAsync(() => DamageAsync(random)),
        Item.FullDisk => InTurnAsync(() => FillDiskAsync(random)),
        Item.Restore => InTurnAsync(() => RestoreAsync(random)),
        Item.OldCopy => InTurnAsync(() => StartOldCopyAsync(random)),
        Item.ArchiveAway => LastAsync(
            "an archive is away", random, site.Signers[random.Next(site.Signers.Count)].Archive!.SetAway),
        Item.Move => InTurnAsync(MoveAsync),
        Item.Partition => CutAsync(random),
        Item.SignerAway => LastAsync("the signer is away", random, isOn => site.Signer!.IsAway = isOn),
        Item.DatabaseAway => FreezeDatabaseAsync(random),
        Item.ProverAway => StopProverAsync(SlotsOf(random)),
        Item.ProverAwayPastWindow => StopProverAsync((Site.ShortProofWindow + 2) * Site.EpochSlots),
        _ => Task.CompletedTask,
    };

    /// <summary>Most faults last up to three slots. One in five outlasts a checkpoint's window by far.</summary>
    internal static double SlotsOf(Random random) =>
        random.Next(5) == 0 ? 11 + (random.NextDouble() * 2) : random.NextDouble() * 3;

    /// <summary>Switches a fault on, and off again after a random time.</summary>
    internal async Task LastAsync(string what, Random random, Action<bool> set)
    {
        double slots = SlotsOf(random);
        run.Say(Invariant($"{what} for {slots:0.0} slots"));
        set(true);
        await run.WaitAsync(slots);
        set(false);
    }

    internal async Task InTurnAsync(Func<Task> mishap)
    {
        await _turn.WaitAsync(run.Token);
        try
        {
            await mishap();
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>See <see cref="Scenario.QuickKills"/>.</summary>
    internal async Task KillQuicklyAsync()
    {
        (Machine victim, Random random) = (site.Signers[0], run.Scenario.RandomOf("kills"));
        for (int kills = run.Scenario.QuickKills; kills > 0; kills--)
        {
            await Task.Delay(random.Next(300, 6_000), run.Token);
            await (kills % 2 == 0 ? StrikeAsync(victim, UnixSignal.Kill, random) : Task.CompletedTask);
            victim.Kill();
            victim.Start();
            await run.RequireAsync(
                Check.Liveness, 1, $"{victim} is back",
                async () => await victim.Node.ReadTipAsync("attested", run.Token) > 0);
        }
    }

    /// <summary>Mostly a machine that signs.</summary>
    private Machine VictimOf(Random random)
    {
        Machine[] machines = random.Next(4) == 0 ? site.Nodes : [.. site.Signers];
        return machines[random.Next(machines.Length)];
    }

    /// <summary>Sends a signal at a chosen moment, or after a slot if the machine comes to none.</summary>
    private async Task StrikeAsync(Machine victim, UnixSignal signal, Random random)
    {
        string moment = Moments[random.Next(Moments.Length)];
        victim.SignalAfterSync(signal, moment);
        for (int i = 0; i < 120 && victim.IsArmed; i++)
        {
            await Task.Delay(Run.Slot / 120, run.Token);
        }

        run.Say($"{victim} gets signal {signal}{(victim.IsArmed ? "" : $" after a durable write to {moment}")}");
        victim.SignalAfterSync(UnixSignal.None, "");
        victim.Signal(signal);
    }

    private async Task KillAsync(Random random, Machine? chosen = null)
    {
        for (int kills = 1 + random.Next(2); kills > 0; kills--)
        {
            Machine victim = chosen ?? VictimOf(random);
            await StrikeAsync(victim, UnixSignal.Kill, random);
            site.SecondProver.Signal(UnixSignal.Kill);
            await LastAsync($"{victim} is down", random, isOn => (isOn ? (Action)victim.Kill : victim.Start)());
            await run.WaitAsync(random.NextDouble() * 2);
        }
    }

    private async Task PauseAsync(Random random)
    {
        Machine victim = VictimOf(random);
        await StrikeAsync(victim, UnixSignal.Stop, random);
        await LastAsync($"{victim} is paused", random, static _ => { });
        victim.Resume();
    }

    private Task FillDiskAsync(Random random)
    {
        Machine victim = VictimOf(random);
        return LastAsync($"the disk of {victim} is full", random, victim.SetDiskFull);
    }

    private Task CutAsync(Random random)
    {
        Machine victim = site.Signers[random.Next(site.Signers.Count)];
        return LastAsync($"{victim} is cut off", random, isOn => site.Links!.CutOff = isOn ? victim.Node : null);
    }

    private async Task DamageAsync(Random random)
    {
        Machine victim = VictimOf(random);
        await StrikeAsync(victim, UnixSignal.Kill, random);
        victim.Kill();
        FileInfo[] files =
        [
            .. from store in Stores
               let folder = new DirectoryInfo(Path.Combine(victim.Data, store))
               where folder.Exists
               from file in folder.GetFiles("*", SearchOption.AllDirectories)
               where file.Length > 0 && !file.Name.Contains("lock", StringComparison.Ordinal)
               orderby file.FullName
               select file,
        ];
        if (files.Length > 0)
        {
            victim.IsDamaged = true;
            Damage(files[random.Next(files.Length)], random);
        }

        victim.Start();
    }

    private void Damage(FileInfo file, Random random)
    {
        string name = Path.GetRelativePath(run.Folder, file.FullName);
        byte[] bytes = File.ReadAllBytes(file.FullName);

        // Journals and databases are longer than what they hold.
        int at = random.Next(Math.Max(1, bytes.AsSpan().LastIndexOfAnyExcept((byte)0)));
        bool isCut = random.Next(2) == 0;
        random.NextBytes(bytes.AsSpan(at, Math.Min(4096, bytes.Length - at)));
        File.WriteAllBytes(file.FullName, isCut ? bytes[..at] : bytes);
        run.Say($"{name} is {(isCut ? "cut off" : "overwritten")} at byte {at}");
    }

    private async Task RestoreAsync(Random random)
    {
        Machine victim = site.Signers[random.Next(site.Signers.Count)];
        string backup = run.PathOf("backup.tar.gz");
        await cloud.InsistAsync(CloudCommand.Owner, () => ["backup", backup, "--data", victim.Data]);

        // A restore is most exacting once the chain has a proof to start from.
        await run.UntilAsync(12, async () => await victim.Node.ReadTipAsync("proven", run.Token) > 0);
        await StrikeAsync(victim, UnixSignal.Kill, random);
        victim.Kill();
        victim.Disk++;
        Directory.Delete(victim.Data, recursive: true);
        run.Say($"{victim} has lost its disk");
        await cloud.InsistAsync(CloudCommand.Owner, () => ["restore", backup, "--data", victim.Data]);
        victim.Start();
    }

    /// <summary>Goes back to a snapshot of the disk, as a virtual machine can. No command tells the node.</summary>
    private async Task StartOldCopyAsync(Random random)
    {
        (Machine victim, string copy) = (site.Signers[random.Next(site.Signers.Count)], run.PathOf("old-copy"));
        victim.Kill();
        (int code, _, string errors) = await new Launch("cp", ["-a", victim.Data, copy]).RunAsync(run.Token);
        victim.Start();
        await run.WaitAsync(code == 0 ? 1 + SlotsOf(random) : throw new InvalidOperationException(errors));
        await StrikeAsync(victim, UnixSignal.Kill, random);
        victim.Kill();
        victim.Disk++;
        Directory.Delete(victim.Data, recursive: true);
        Directory.Move(copy, victim.Data);
        run.Say($"{victim} starts from an old copy");
        victim.Start();
    }

    /// <summary>A move that fails may have handed the rollup over. Its folder says which host has it.</summary>
    private async Task MoveAsync()
    {
        (Machine from, Machine to) = (site.Signers[0], site.NextHost!);
        while (!File.Exists(Path.Combine(to.Data, RollupKeys.FileName)))
        {
            string[] words = ["rollup", "move", Site.HostedName, "--url", $"{from.Node.Url}", "--to", $"{to.Node.Url}"];
            await run.WaitAsync(await cloud.TryAsync(CloudCommand.Owner, words) ? 0 : 3);
        }

        site.Signers[0] = to;
        site.Gateways = [to, .. site.Gateways.Skip(1)];
        from.Kill();
    }

    private async Task FreezeDatabaseAsync(Random random)
    {
        await site.Database!.FreezeAsync();
        await LastAsync("the database does not answer", random, static _ => { });
        await site.Database.ThawAsync();
    }

    private async Task StopProverAsync(double slots)
    {
        run.Say(Invariant($"the outside prover is away for {slots:0.0} slots"));
        site.Prover!.Kill();
        await run.WaitAsync(slots);
        site.Prover.Start();
    }
}
