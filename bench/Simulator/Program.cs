using System.CommandLine;
using Cloud.Bench;
using Cloud.Protocol.Batches;
using Cloud.Simulation.Pipeline;
using Cloud.Simulator;

Option<string> seeds = new("--seeds") { Description = "Seeds A..B, both included", DefaultValueFactory = _ => "1..100" };
Option<int> slots = new("--slots") { Description = "Slots with faults for each seed", DefaultValueFactory = _ => 50 };
Option<string> faults = new("--faults") { Description = "all, or none", DefaultValueFactory = _ => "all" };
Option<string> outages = new("--outages")
{
    Description = "short, or long: L1 often fails for up to twice the backlog's bound",
    DefaultValueFactory = _ => "short",
};
outages.AcceptOnlyFromAmong("short", "long");
Option<int> version = new("--contract-version")
{
    Description = "Version of the rollup's contract",
    DefaultValueFactory = _ => new PipelineSetup().ContractVersion,
};
version.AcceptOnlyFromAmong("1", "2", "3", "4");
Option<int> load = new("--transactions") { Description = "Transactions that users send in a slot", DefaultValueFactory = _ => 1 };
Option<string> defect = new("--defect") { Description = "Defect to plant, to check that it is detected: none, sign-before-storing, quorum-one-short, reorg-loses-transactions, restore-signs-on, ignores-calls, ignores-forced-inclusion, accepts-wrong-bodies, ignores-roll-backs", DefaultValueFactory = _ => "none" };
Option<IngestMode> ingest = new("--ingest") { Description = "Who accepts transactions: the proposer or every validator (default: leader)" };
Option<SimulatedTransport> transport = new("--transport")
{
    Description = "Three silos with their failure detector, one process, or four installations (default: clustered)",
};
Option<bool> builder = new("--builder") { Description = "Give each silo an external builder that is often wrong" };
Option<FileInfo?> json = new("--json") { Description = "File for the figures" };
Option<long> steps = new("--max-steps") { Description = "Step limit per seed", DefaultValueFactory = _ => 20_000_000 };
Option<bool> log = new("--log") { Description = "Print the silos' logs of a failing seed" };
Command command = ScriptCommand.Create("./sim.sh", "Simulates the slot pipeline: prints the first broken invariant with its seed.");
foreach (Option option in (Option[])[
    seeds, slots, faults, outages, version, load, ingest, builder, transport, defect, json, steps, log])
{
    command.Add(option);
}

command.SetAction(arguments => SeededRuns.Run(
    arguments.GetRequiredValue(seeds),
    arguments.GetRequiredValue(slots),
    arguments.GetRequiredValue(faults),
    arguments.GetRequiredValue(outages) == "long",
    arguments.GetRequiredValue(version),
    arguments.GetRequiredValue(load),
    arguments.GetValue(ingest),
    arguments.GetValue(builder),
    arguments.GetValue(transport),
    arguments.GetRequiredValue(defect),
    arguments.GetValue(json),
    arguments.GetRequiredValue(steps),
    arguments.GetRequiredValue(log)));
return await ScriptCommand.RunAsync(command, args);
