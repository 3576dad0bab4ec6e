using System.CommandLine;
using Cloud.Bench;
using Cloud.Cli.CommandLine;
using Cloud.Host;
using Cloud.Legacy;
using Cloud.Load;
using Cloud.Load.Age;
using Cloud.Load.Chaos;
using Cloud.Load.Operators;
using Cloud.Protocol.Batches;
using Cloud.Silo.Runtime;
using Cloud.Testing.BlobStores;
using Microsoft.Extensions.Configuration;

OlderContracts.Register();
Option<int> validators = new("--validators") { Description = "Size of the committee; all of it in this process", DefaultValueFactory = _ => 48 };
Option<int> tps = new("--tps") { Description = "Transfers a second", DefaultValueFactory = _ => 500 };
Option<int> seconds = new("--seconds") { Description = "How long the load lasts", DefaultValueFactory = _ => 60 };
Option<int> warmUp = new("--warm-up") { Description = "Seconds of the same load before measuring: a warm-up that fills the caches (default: the first slot, with at most 50 transfers a second)" };
Option<int> chunk = new("--chunk") { Description = "Seconds of a chunk", DefaultValueFactory = _ => 2 };
Option<int> slot = new("--slot") { Description = "Seconds of a slot", DefaultValueFactory = _ => 12 };
Option<int?> l1Block = new("--l1-block") { Description = "Seconds between L1's blocks (default: 2, or a chunk where that is shorter)" };
Option<int?> maxData = CapacityOptions.MaxData();
Option<int> flashblock = new("--flashblock") { Description = "Milliseconds between flashblocks", DefaultValueFactory = _ => 200 };
Option<FileInfo?> json = new("--json") { Description = "File for the figures" };
Option<FileInfo?> trace = new("--trace") { Description = "File for a timeline of flashblocks, chunks, tips, GC pauses and late threads" };
Option<bool> goals = new("--goals") { Description = "Fail and report each missed goal: latencies, the gap between slots, memory that grows (from 540 seconds on)" };
Option<bool> log = new("--log") { Description = "Log what the grains do" };
Command load = new("pipeline", "A committee in one process, on a real L1, under load in real time") { validators, tps, seconds, warmUp, chunk, slot, l1Block, maxData, flashblock, json, trace, goals, log };
load.Add(new Option<bool>("--driven")
{
    Description = "Run in driven time, where a slow machine writes as much to disk as a fast one",
    Arity = ArgumentArity.Zero,
});
load.SetAction((arguments, cancellation) => LoadRun.RunAsync(
    new LoadOptions(
        arguments.GetValue(validators), arguments.GetValue(tps), arguments.GetValue(seconds), arguments.GetValue(slot), arguments.GetValue(chunk), arguments.GetValue(flashblock)) { Logs = arguments.GetValue(log), WarmUp = arguments.GetValue(warmUp), L1Block = arguments.GetValue(l1Block), MaxData = arguments.GetValue(maxData) },
    arguments.GetValue(json),
    arguments.GetValue(trace),
    arguments.GetValue(goals),
    cancellation));

Option<int> members = new("--validators") { Description = "Size of the committee", DefaultValueFactory = _ => 4 };
Option<FileInfo> program = new("--program") { Description = "Another preconf-cloud.dll than this checkout's", DefaultValueFactory = _ => new FileInfo(Path.Combine(AppContext.BaseDirectory, "preconf-cloud.dll")) };
Option<string> database = new("--database") { Description = "Connection string of a PostgreSQL database; missing cluster tables are created (default: the variable PRECONF_DATABASE)", DefaultValueFactory = _ => Environment.GetEnvironmentVariable("PRECONF_DATABASE") ?? "" };
Option<int> processes = new("--silos") { Description = "Processes with validators, beside the gateway", DefaultValueFactory = _ => 3 };
Option<int> every = new("--every") { Description = "Seconds from when all silos are ready to the next fault", DefaultValueFactory = _ => 60 };
Option<int> down = new("--down") { Description = "Seconds until a killed silo is started again", DefaultValueFactory = _ => 3 };
Option<int> port = new("--port") { Description = "Port of the gateway; the 210 above it are used too", DefaultValueFactory = _ => 8700 };
Option<int> times = new("--kills") { Description = "How often a silo is killed", DefaultValueFactory = _ => 10 };
Option<int> before = new("--seconds") { Description = "How long the load lasts before the first fault" };
Option<int> unmeasured = new("--warm-up") { Description = "Seconds of warm-up load before that, which are not measured" };
Option<int> freezes = new("--freezes") { Description = "How often a silo is paused for --frozen seconds, after the kills" };
Option<int> frozen = new("--frozen") { Description = "Duration of each pause in seconds", DefaultValueFactory = _ => 10 };
Option<int> restarts = new("--restarts") { Description = "How often a silo is shut down gracefully and restarted, after that; with the number of silos it is a rolling restart" };
Option<bool> upgrade = new("--upgrade") { Description = "Stop all processes without a drain and start them again, before the kills" };
Option<FileInfo?> nextProgram = new("--next-program") { Description = "The same, but start this preconf-cloud.dll in the place of --program" };
Option<int> failovers = new("--failovers") { Description = "How often the primary is paused and its synchronous standby promoted, after the restarts; the drill starts both servers" };
Option<bool> restore = new("--restore") { Description = "After that, replace the primary with a copy that is 5 s old; the drill starts both servers" };
Option<bool> azurite = new("--azurite") { Description = "Use Azurite, which the drill starts, instead of PostgreSQL" };
Option<bool> gapGoals = new("--goals") { Description = "Fail if no flashblock comes for 1 s after a silo's fault, or for 3 s after a promotion" };
Option<int?> joinAt = new("--join-at") { Description = "After that, when this many checkpoints are on L1, start a new silo and a new gateway with empty folders, and report their time to readiness" };
Option<TimeSpan?> outage = new("--database-outage") { Description = "After the kills, stop the database for this long, such as 20s; needs the two commands below", CustomParser = OptionValues.Duration };
Option<string?> stopDatabase = new("--stop-database") { Description = "Command that stops the database server" };
Option<string?> startDatabase = new("--start-database") { Description = "Command that starts it again, and returns when it is ready" };
Option<int> tpsOfSilos = new("--tps") { Description = "Transfers a second", DefaultValueFactory = _ => 300 };
Option<IngestMode> ingest = new("--ingest") { Description = "Who accepts transactions: the proposer or every validator (default: leader)" };
Command silos = new("silos", "Silos and a gateway as processes on Orleans and PostgreSQL; a silo is killed with -9 again and again under load: what was published must be in the chain, and nothing may be signed twice")
{
    program, database, processes, members, tpsOfSilos, before, unmeasured, times, every, down, freezes, frozen, restarts, upgrade, nextProgram, failovers, restore, azurite, gapGoals, joinAt, ingest, slot, chunk, outage, stopDatabase, startDatabase, port, log,
};
silos.SetAction(async (arguments, cancellation) =>
{
    bool hasStandby = arguments.GetValue(failovers) > 0 || arguments.GetValue(restore);
    bool isAzure = arguments.GetValue(azurite);
    if ((hasStandby && isAzure) || ((hasStandby || isAzure) && (arguments.GetResult(database) is { Implicit: false } || arguments.GetValue(outage) is not null)))
    {
        Console.Error.WriteLine("error: more than one store is named\n       give --database, or --azurite, or --failovers and --restore");
        return 2;
    }

    if (!hasStandby && !isAzure && arguments.GetRequiredValue(database).Length == 0)
    {
        Console.Error.WriteLine("error: no database is named\n       give --database, or set PRECONF_DATABASE, such as 'Host=127.0.0.1;Username=preconf;Password=...;Database=preconf'");
        return 2;
    }

    if (Array.Find([arguments.GetRequiredValue(program), arguments.GetValue(nextProgram)], file => file is { Exists: false }) is { } missing)
    {
        Console.Error.WriteLine($"error: there is no program {missing.FullName}\n       build it with: dotnet publish Host -c Release");
        return 2;
    }

    if (arguments.GetValue(outage) is not null && (arguments.GetValue(stopDatabase) is null || arguments.GetValue(startDatabase) is null))
    {
        Console.Error.WriteLine("error: --database-outage needs --stop-database and --start-database\n       such as 'pg_ctl -D FOLDER stop -m immediate' and 'pg_ctl -D FOLDER -w start'");
        return 2;
    }

    await using DrillDatabase? servers = hasStandby ? await DrillDatabase.StartAsync() : null;
    if (hasStandby && servers is null)
    {
        Console.Error.WriteLine("error: PostgreSQL is not installed\n       the drill looks for its programs in /usr/lib/postgresql");
        return 2;
    }

    await using AzuriteProcess? blobs = isAzure ? await AzuriteProcess.StartAsync(cancellation) : null;
    await using AzuriteProcess? tables = isAzure ? await AzuriteProcess.StartTablesAsync(cancellation) : null;
    using SiloRun run = new(new SiloRunOptions(
        arguments.GetRequiredValue(program).FullName,
        blobs?.ConnectionWith(tables!) ?? servers?.Connection ?? arguments.GetRequiredValue(database),
        arguments.GetValue(processes),
        arguments.GetValue(members),
        arguments.GetValue(tpsOfSilos),
        arguments.GetValue(times),
        TimeSpan.FromSeconds(arguments.GetValue(every)),
        TimeSpan.FromSeconds(arguments.GetValue(down)),
        TimeSpan.FromSeconds(arguments.GetValue(slot)),
        TimeSpan.FromSeconds(arguments.GetValue(chunk)),
        arguments.GetValue(port),
        arguments.GetValue(log))
    {
        WarmUp = TimeSpan.FromSeconds(arguments.GetValue(unmeasured)),
        Before = TimeSpan.FromSeconds(arguments.GetValue(before)),
        AcceptsLostWrites = hasStandby,
        Freezes = arguments.GetValue(freezes),
        Frozen = TimeSpan.FromSeconds(arguments.GetValue(frozen)),
        Restarts = arguments.GetValue(restarts),
        IsAzure = isAzure,
        Upgrades = arguments.GetValue(upgrade) || arguments.GetValue(nextProgram) is not null,
        NextProgram = arguments.GetValue(nextProgram)?.FullName,
        Failovers = arguments.GetValue(failovers),
        Restores = arguments.GetValue(restore),
        HasGoals = arguments.GetValue(gapGoals),
        Ingest = arguments.GetValue(ingest),
        JoinAt = arguments.GetValue(joinAt),
        Outage = arguments.GetValue(outage) is { } duration ? new DatabaseOutage(arguments.GetValue(stopDatabase)!, arguments.GetValue(startDatabase)!, duration) : null,
    }, servers);
    return await run.RunAsync(cancellation);
});

Option<int> rollupCount = new("--rollups") { Description = "How many rollups the process hosts", DefaultValueFactory = _ => 50 };
Option<int> measured = new("--seconds") { Description = "Duration of the measurement, once all rollups run", DefaultValueFactory = _ => 180 };
Option<int> pause = new("--pause") { Description = "Seconds between two transactions of a rollup", DefaultValueFactory = _ => 60 };
Option<int> memory = new("--memory") { Description = "Memory of the process, MiB; its heap gets three quarters, as in a container", DefaultValueFactory = _ => 2048 };
Option<int> busy = new("--tps") { Description = "Load on the first rollup after that, in tx/s; 0 for none", DefaultValueFactory = _ => 200 };
Option<int> busyFor = new("--busy") { Description = "Seconds for which that is measured, after 30 s of the same load", DefaultValueFactory = _ => 72 };
Command rollups = new("rollups", "Many rollups in one process, each with a transaction now and then: CPU, memory, and the time to add and to remove one") { program, rollupCount, members, measured, pause, busy, busyFor, memory, port, log };
rollups.SetAction(async (arguments, cancellation) =>
{
    using RollupsRun run = new(new RollupsOptions(
        arguments.GetRequiredValue(program).FullName,
        arguments.GetValue(rollupCount),
        arguments.GetValue(members),
        TimeSpan.FromSeconds(arguments.GetValue(measured)),
        TimeSpan.FromSeconds(arguments.GetValue(pause)),
        arguments.GetValue(busy),
        arguments.GetValue(memory),
        arguments.GetValue(port),
        arguments.GetValue(log))
    {
        Busy = TimeSpan.FromSeconds(arguments.GetValue(busyFor)),
    });
    return await run.RunAsync(cancellation);
});

Command command = ScriptCommand.Create("./load.sh", "The slot pipeline in real time.");
command.Add(ChaosCommand.Create());
command.Add(load);
command.Add(Presets.Kills(log));
command.Add(silos);
command.Add(rollups);
command.Add(Cloud.Load.Builders.BuilderDrill.Create());
command.Add(AgeCommand.Create());
command.Add(TenantsCommand.Create(program, database, port, log));
command.Add(CommitteeDrill.Create());
command.Add(GovernanceDrill.Create());
command.Add(OverloadDrill.Create(log));
command.Add(Presets.Quiet());
command.Add(OutageDrill.Create());
command.Add(OperatorsDrill.Create(ingest));
IConfiguration variables = new ConfigurationBuilder().AddEnvironmentVariables().Build();

// These drills run no node in this process, so forced collections would only slow them down.
bool hasNoNode = args is
    [AgeCommand.Name or OperatorsDrill.Name or ChaosCommand.Name or Presets.KillsName or Presets.QuietName, ..];
using RuntimeTuning? tuning = hasNoNode ? null : RuntimeTuning.Start(variables, TimeProvider.System);
return await ScriptCommand.RunAsync(command, args);
