using System.CommandLine;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Rollups;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud prove veto</c> and <c>cloud prove lift</c>: a prover's veto, by hand.</summary>
internal static class VetoCommand
{
    private delegate Task<Bytes> Draft(ProofReader reader, IRollupContract contract, CancellationToken token);

    public static Command CreateVeto(Terminal terminal)
    {
        Argument<ulong> number = new("checkpoint") { Description = "Number of a checkpoint that the proof covers" };
        Command command = new(
            "veto",
            "Stops the payouts under a proof and all later ones. Unless the standby finds the proof true, the chain "
                + "goes back to the proof before it.")
        {
            number,
        };
        return WithAction(
            terminal,
            command,
            arguments => (
                (reader, contract, token) => DraftVetoAsync(reader, contract, arguments.GetValue(number), token),
                $"vetoed the proof of checkpoint {arguments.GetValue(number)}"));
    }

    public static Command CreateLift(Terminal terminal) => WithAction(
        terminal,
        new Command("lift", "Takes this prover's veto back. If it runs and still refutes the proof, it vetoes again."),
        _ => ((_, _, _) => Task.FromResult(RollupAbi.LiftVeto), "lifted its veto"));

    /// <summary>Where there is no such proof, the contract says so.</summary>
    private static async Task<Bytes> DraftVetoAsync(
        ProofReader reader, IRollupContract contract, ulong number, CancellationToken token) => contract.Veto(
        number, await reader.FindProofEndAsync(number, token).ConfigureAwait(false) ?? default);

    private static Command WithAction(
        Terminal terminal, Command command, Func<ParseResult, (Draft Draft, string Done)> request)
    {
        Option<IReadOnlyList<Uri>?> l1 = L1Options.L1();
        Option<Address?> rollup = RollupOptions.Rollup();
        Option<DirectoryInfo> data = RollupOptions.Data();
        ProverKeyOptions key = new();
        Array.ForEach<Option>([l1, rollup, data], command.Add);
        key.AddTo(command);
        command.SetAction(async (arguments, cancellationToken) =>
        {
            var (contract, _) = RollupOptions.Find(arguments.GetValue(rollup), arguments.GetRequiredValue(data));
            using FailoverJsonRpc rpc = L1Options.Connect(terminal, arguments.GetValue(l1));
            return await key.RunAsync(
                terminal,
                arguments,
                signer => SendAsync(terminal, new(rpc), signer, contract, request(arguments), cancellationToken),
                cancellationToken).ConfigureAwait(false);
        });
        return command;
    }

    private static async Task<int> SendAsync(
        Terminal terminal,
        L1Client client,
        IL1Signer key,
        Address rollup,
        (Draft Draft, string Done) request,
        CancellationToken cancellationToken)
    {
        DeployedRollup deployed =
            await DeployedRollup.ReadAsync(client, rollup, cancellationToken).ConfigureAwait(false);
        if (!deployed.Contract.HasVetoes)
        {
            terminal.Fail(
                $"the rollup {rollup} has contract version {deployed.Version}, which has no veto",
                "nothing was sent to L1; a veto needs a new deployment");
            return ExitCode.Unusable;
        }

        L1Sender sender = await L1Options.OpenAsync(terminal, client, key, cancellationToken).ConfigureAwait(false);
        Bytes call;
        try
        {
            call = await request.Draft(new(client, rollup), deployed.Contract, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException unread)
        {
            return L1Options.Fail(terminal, new L1Failure.Unavailable(unread.Message));
        }

        // The sender simulates the call first, so a call that the contract rejects costs nothing.
        SenderOutcome outcome =
            await sender.SendAsync(new L1Request(rollup, call), cancellationToken).ConfigureAwait(false);
        if (outcome is SenderOutcome.NotSent { RevertData: { } reason }
            && ContractArtifact.Rollup.Explain(reason) is { } error)
        {
            string keep = error.Name == "AlreadyVetoed"
                ? "; if the prover has cast it for missing data, delete the file hold in its data folder to keep it"
                : "";
            terminal.Fail($"{Explain(error.Name)}: {error}", $"nothing was sent to L1{keep}");
            return ExitCode.Unusable;
        }

        if (outcome is not SenderOutcome.Mined mined)
        {
            return SenderFailure.Report(terminal, outcome);
        }

        terminal.Say($"prover {key.Address} {request.Done} in L1 transaction {mined.Receipt.TransactionHash}");
        return ExitCode.Right;
    }

    private static string Explain(string error) => error switch
    {
        "ChallengePeriodOver" => "the proof's challenge period is over",
        "NotProven" => "no proof on L1 covers the checkpoint",
        "CheckpointMismatch" => "another proof covers the checkpoint by now",
        "NotAVerifier" => "the key is not a prover's, or has lost its veto",
        "AlreadyVetoed" => "this prover's veto already stops that proof",
        "NoVeto" => "this prover has no veto to lift",
        "ChainClosed" => "the chain is closed",
        _ => "the contract rejects the call",
    };
}
