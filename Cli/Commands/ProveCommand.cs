using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Proving;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud prove</c>: a prover in a process of its own.</summary>
internal static class ProveCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Option<string[]> l1 = new("--l1")
        {
            Description = "L1's JSON-RPC URL; a comma-separated list is tried in order (default: PRECONF_L1)",
        };
        Option<string> beacon = new("--beacon", "--l1-beacon")
        {
            Description = "Beacon node of L1 (default: PRECONF_L1_BEACON)",
        };
        Option<bool> byNumber = new("--beacon-by-number") { Description = "The beacon endpoint names blocks by number (default: it is asked)" };
        Option<string> rollup = new("--rollup") { Description = "Address of the rollup contract", Required = true };
        Option<ulong> deploymentBlock = new("--deployment-block") { Description = "With --genesis: L1 block of the rollup's deployment, or one before it" };
        Option<FileInfo> genesis = new("--genesis") { Description = "Genesis file of the rollup (default: the one on L1)" };
        Option<DirectoryInfo> data = new("--data") { Description = "Folder for the state, used by this process alone", DefaultValueFactory = _ => new DirectoryInfo("prover-data") };
        Option<DirectoryInfo> shares = new("--shares")
        {
            Description = "Folder that all provers share for their signatures (default: they approve on L1)",
        };
        ArchiveOption blobs = new("The rollup's archive, for blobs that L1 has pruned");
        Option<IReadOnlyList<Uri>?> gateways = new("--gateway")
        {
            Description = "Gateways, separated by commas. They serve the blobs that L1 has pruned, and get a signed "
                + "report in each slot, so that cloud doctor knows that this prover runs (default: none)",
            Arity = ArgumentArity.ExactlyOne,
            CustomParser = OptionValues.HttpServers,
        };
        ProverKeyOptions key = new();
        Option<string> payerVariable = new("--payer-env")
        {
            Description = "Environment variable with the key that pays for submitting proofs (default: the prover's "
                + "key; with --shares another prover submits)",
        };
        Option<ulong> until = new("--until") { Description = "Exit when this checkpoint is proven, or nothing has moved for a proof window (default: run until Ctrl-C)" };
        Command command = new(
            "prove",
            "Derives the chain from L1 and blobs, re-executes every epoch and signs its final state. Submits the proof "
                + "to L1 when enough provers have signed, and vetoes a proof that its execution refutes.")
        {
            l1, beacon, byNumber, rollup, deploymentBlock, genesis, data, shares, blobs, payerVariable, until,
            VetoCommand.CreateVeto(terminal),
            VetoCommand.CreateLift(terminal),
        };
        command.Add(gateways);
        key.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetResult(l1) is null && L1Options.Servers(null) is null)
            {
                result.AddError($"Give L1's http address with --l1 or in {L1Options.L1Variable}.");
            }
        });
        command.SetAction((arguments, cancellationToken) => key.RunAsync(
            terminal,
            arguments,
            signer => ProverProcess.RunAsync(SettingsOf(arguments), signer, terminal, cancellationToken),
            cancellationToken));
        return command;

        ProverSettings SettingsOf(ParseResult arguments) => new()
        {
            Endpoints = arguments.GetValue(l1) is [_, ..] named
                ? [.. named.SelectMany(static urls => urls.Split(',', StringSplitOptions.TrimEntries))]
                : [.. L1Options.Servers(null)!.Select(static url => url.OriginalString)],
            Beacon = arguments.GetValue(beacon) ?? L1Options.Beacon(null)?.OriginalString,
            BeaconByNumber = arguments.GetValue(byNumber),
            Rollup = arguments.GetRequiredValue(rollup),
            DeploymentBlock = arguments.GetValue(deploymentBlock),
            Genesis = arguments.GetValue(genesis),
            Data = arguments.GetRequiredValue(data),
            Shares = arguments.GetValue(shares),
            Blobs = blobs.AddressOf(arguments),
            Gateways = arguments.GetValue(gateways) ?? [],
            PayerVariable = arguments.GetValue(payerVariable),
            Until = arguments.GetValue(until),
        };
    }
}
