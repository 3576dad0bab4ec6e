using System.CommandLine;
using System.Globalization;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Governance;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Rollups;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud inspect</c>: a rollup contract as L1 has it.</summary>
internal static class InspectCommand
{
    private const ulong SearchedBlocks = 20_000;

    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Option<IReadOnlyList<Uri>?> l1 = L1Options.L1();
        Option<Address?> rollup = RollupOptions.Rollup();
        Option<DirectoryInfo> data = RollupOptions.Data();
        Option<int?> checkpoints = new("--checkpoints") { Description = "Newest checkpoints to show, 0 to 1000 (default: 10)", CustomParser = result => OptionValues.Number(result, 0, 1000) };
        Option<bool> json = CommonOptions.Json();
        Command command = new("inspect", "Shows a rollup contract on L1: parameters, tips, ring of checkpoints, validators and committee. Exit code 2: it cannot be read.") { l1, rollup, data, checkpoints, json };
        command.SetAction((arguments, cancellationToken) => RunAsync(
            terminal,
            arguments.GetValue(l1),
            arguments.GetValue(rollup),
            arguments.GetRequiredValue(data),
            arguments.GetValue(checkpoints) ?? 10,
            arguments.GetValue(json),
            cancellationToken));
        return command;
    }

    private static async Task<int> RunAsync(Terminal terminal, IReadOnlyList<Uri>? l1, Address? rollup, DirectoryInfo data, int checkpoints, bool isJson, CancellationToken cancellationToken)
    {
        var (contract, deployment) = RollupOptions.Find(rollup, data);
        using FailoverJsonRpc rpc = L1Options.Connect(terminal, l1);
        L1Client client = new(rpc);
        ulong newest = (await client.GetHeadAsync(cancellationToken).ConfigureAwait(false)).Number;
        ulong from = deployment?.DeploymentBlock ?? (newest > SearchedBlocks ? newest - SearchedBlocks : 0);
        RollupInspection found = await RollupInspection.ReadAsync(client, contract, checkpoints, from, cancellationToken).ConfigureAwait(false);
        if (deployment is not null && found.Deployed.Contradicts(deployment.Genesis))
        {
            terminal.Fail(
                $"the genesis in {data.FullName} is not the one that {contract} commits to",
                "put the original genesis.json back, or name the rollup with --rollup");
            return ExitCode.Unusable;
        }

        GovernanceState? governance =
            await new GovernanceReader(client, contract).ReadAsync(cancellationToken).ConfigureAwait(false);
        UInt256? unbacked = UnbackedOf(found, deployment?.Genesis);
        if (isJson)
        {
            terminal.Json(DocumentOf(contract, found, unbacked, governance?.Treasury));
        }
        else
        {
            Show(terminal.Console, contract, found);
            TreasuryReport.Lines(governance?.Treasury).ToList().ForEach(terminal.Say);
            terminal.Say(unbacked switch
            {
                null => "unbacked: unknown, since this version does not commit to its genesis; give --data",
                { IsZero: true } => "unbacked: no ETH",
                { } wei => $"unbacked: {EtherAmount.Text(wei)} from block 0; its holders can withdraw deposits",
            });
        }

        return ExitCode.Right;
    }

    /// <summary>The genesis file counts where it is at hand, since L1 has only the deployer's word for the sum.</summary>
    private static UInt256? UnbackedOf(RollupInspection found, GenesisConfig? genesis) =>
        genesis?.UnbackedEther
        ?? found.Parameters.Where(parameter => parameter.Name == "unbackedEther")
            .Select(parameter => (UInt256?)parameter.Value).FirstOrDefault();

    private static object DocumentOf(
        Address rollup, RollupInspection found, UInt256? unbacked, TreasuryState? treasury) => new
    {
        rollup = rollup.ToString(),
        unbackedWei = unbacked?.ToString(),
        treasury = TreasuryReport.Document(treasury),
        l1Block = found.Block,
        parameters = ParametersOf(found).ToDictionary(static parameter => parameter.Name, static parameter => parameter.Value),
        verifier = new { address = found.Deployed.Verifier.ToString(), provers = found.Deployed.Provers.Select(static prover => prover.ToString()), threshold = found.Deployed.Threshold },
        currentSlot = found.CurrentSlot,
        currentEpoch = found.CurrentEpoch,
        tips = new
        {
            pending = found.Tips.PendingNumber,
            pendingSlot = found.Tips.PendingSlot,
            proven = found.Tips.ProvenNumber,
            pruneDue = found.Tips.PruneDue,
            depositsConsumed = found.Tips.PendingDeposits,
        },
        deposits = found.Deposits,
        checkpoints = found.Ring.Select(static entry => new { number = entry.Number, hash = entry.Hash.ToString() }),
        validatorCount = found.ValidatorCount,
        validators = found.Validators.Select(static validator => new { address = validator.Address.ToString(), withdrawer = validator.Withdrawer.ToString(), stakeWei = validator.Stake.ToString() }),
        committee = new { commitment = found.CommitteeCommitment.ToString(), members = found.Committee.Select(static member => member.ToString()) },
    };

    private static IEnumerable<(string Name, string Value)> ParametersOf(RollupInspection found)
    {
        RollupClock clock = found.Deployed.Clock;
        return
        [
            ("version", Text(found.Deployed.Version)),
            ("genesisHash", found.Deployed.GenesisHash.ToString()),
            ("genesisTime", Text(clock.GenesisTime)),
            ("slotDuration", Text(clock.SlotDuration)),
            ("epochSlots", Text(clock.EpochSlots)),
            ("inclusionWindow", Text(clock.InclusionWindow)),
            ("committeeLag", Text(clock.CommitteeLag)),
            ("proofWindow", Text(clock.ProofWindow)),
            .. found.Parameters.Select(static parameter => (parameter.Name, parameter.Name == "portal" ? AddressIn(parameter.Value) : parameter.Value.ToString())),
        ];

        static string Text(ulong number) => number.ToString(CultureInfo.InvariantCulture);
    }

    private static string AddressIn(in UInt256 word)
    {
        byte[] bytes = new byte[Hash256.Length];
        word.WriteBigEndian(bytes);
        return new Address(bytes.AsSpan(Hash256.Length - Address.Length)).ToString();
    }

    private static void Show(IAnsiConsole console, Address rollup, RollupInspection found)
    {
        console.MarkupLineInterpolated(
            $"rollup {rollup} at L1 block {found.Block}: {(found.CurrentSlot is { } slot ? $"slot {slot}, epoch {found.CurrentEpoch}" : "before slot 0")}");
        console.MarkupLineInterpolated(
            $"checkpoints: {found.Tips.PendingNumber} posted (slot {found.Tips.PendingSlot}), {found.Tips.ProvenNumber} proven{(found.Tips.PruneDue ? ", the unproven ones are due to be pruned" : "")}");
        console.MarkupLineInterpolated(
            $"deposits and forced transactions: {found.Deposits} sent, {found.Tips.PendingDeposits} in posted blocks");
        console.WriteLine(
            $"verifier {found.Deployed.Verifier}, with the provers {string.Join(' ', found.Deployed.Provers)}");
        console.WriteLine(
            $"a proof needs the signatures of {found.Deployed.Threshold} of them; cloud govern show has their groups");
        Table parameters = new Table().Border(TableBorder.Simple).AddColumns("parameter", "value");
        foreach ((string name, string value) in ParametersOf(found))
        {
            parameters.AddRow(name, value);
        }

        console.Write(parameters);
        Table validators = new Table().Border(TableBorder.Simple).AddColumns("validator", "stake", "in the committee");
        foreach (RollupInspection.Validator validator in found.Validators)
        {
            int place = found.Committee.IndexOf(validator.Address);
            validators.AddRow(validator.Address.ToString(), EtherAmount.Text(validator.Stake), place < 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"{place}"));
        }

        console.Write(validators);
        if (found.ValidatorCount > (ulong)found.Validators.Length)
        {
            console.MarkupLineInterpolated($"and {found.ValidatorCount - (ulong)found.Validators.Length} more");
        }

        foreach ((ulong number, Hash256 hash) in found.Ring)
        {
            console.MarkupLineInterpolated($"checkpoint {number}  {hash}");
        }
    }
}
