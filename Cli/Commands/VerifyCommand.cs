using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Proving;
using Cloud.Ethereum.Blocks;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;
using Cloud.Settlement.Slashing;
using Cloud.Silo.Rollups;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud verify proof.json</c>: checks a proof against L1, or against a given committee.</summary>
internal static class VerifyCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Argument<FileInfo> file = new("proof") { Description = "The document that /api/v1/transactions/HASH/proof gave" };
        Option<ulong?> chain = new("--chain") { Description = "Expected chain id", CustomParser = OptionValues.Quantity };
        Option<string?> rollup = new("--rollup") { Description = "Expected rollup contract; a public L1 needs it" };
        Option<string?> committee = new("--committee") { Description = "Commitment of the epoch's committee, as the contract on L1 has it" };
        Option<int?> slots = new("--slots-per-epoch") { Description = "Slots per epoch, at least 1", CustomParser = result => OptionValues.Number(result, 1, int.MaxValue) };
        Option<IReadOnlyList<Uri>?> l1 = L1Options.L1();
        Option<bool> allowRevert =
            new("--allow-revert") { Description = "Exit with 0 also if the transaction has reverted" };
        Option<bool> json = CommonOptions.Json();
        Command command = new(
            "verify",
            "Checks a proof against L1, or offline against --committee, and names the highest status that it has "
            + "checked. Exit code 0: valid; 1: a check fails, or nothing could be checked; 2: no proof, a bad "
            + "argument, or L1 does not answer; 3: valid, but the transaction has reverted; 4: valid, but a veto on "
            + "L1 can take the transaction back.")
        {
            file, l1, chain, rollup, committee, slots, allowRevert, json,
        };
        command.SetAction((arguments, cancellationToken) => RunAsync(
            terminal,
            arguments.GetRequiredValue(file),
            arguments.GetValue(l1),
            arguments.GetValue(chain),
            arguments.GetValue(rollup),
            arguments.GetValue(committee),
            arguments.GetValue(slots),
            arguments.GetValue(allowRevert),
            arguments.GetValue(json),
            cancellationToken));
        return command;
    }

    private static async Task<int> RunAsync(
        Terminal terminal, FileInfo file, IReadOnlyList<Uri>? l1, ulong? chain, string? rollup, string? committee,
        int? slots, bool allowsRevert, bool isJson, CancellationToken cancellationToken)
    {
        Address contract = default;
        Hash256 commitment = default;
        if ((rollup is not null && !Address.TryParse(rollup, null, out contract)) || (committee is not null && !Hash256.TryParse(committee, null, out commitment)) || slots < 1)
        {
            terminal.Fail("--rollup must be an address, --committee 32 bytes in hex, --slots-per-epoch a number from 1", "see cloud verify --help");
            return ExitCode.Unusable;
        }

        if (await ProofFile.ReadAsync(terminal, file, cancellationToken).ConfigureAwait(false) is not { } proof)
        {
            return ExitCode.Unusable;
        }

        ProofTrust trust = new()
        {
            Context = chain is not null || rollup is not null ? new SigningContext(chain ?? proof.Context.ChainId, rollup is null ? proof.Context.Rollup : contract) : null,
            CommitteeCommitment = committee is null ? null : commitment,
            SlotsPerEpoch = slots,
        };
        bool isVetoed = false;
        if (l1 is not null || !string.IsNullOrWhiteSpace(Environment.GetEnvironmentVariable(L1Options.L1Variable)))
        {
            using FailoverJsonRpc rpc = L1Options.Connect(terminal, l1);
            try
            {
                L1Client client = new(rpc);
                if (rollup is null && committee is null && !RollupPlan.IsDevelopmentChain(
                    await client.GetChainIdAsync(cancellationToken).ConfigureAwait(false)))
                {
                    terminal.Fail(
                        "anybody can deploy a rollup on a public L1, and prove there what they like",
                        "name the one that you mean with --rollup");
                    return ExitCode.Unusable;
                }

                ProofOnL1 onL1 = new(new RollupViews(client, proof.Context.Rollup, cancellationToken));
                trust = await onL1.ReadAsync(trust, proof.Committee, proof.Rungs).ConfigureAwait(false);
                isVetoed = await onL1.IsVetoedAsync().ConfigureAwait(false);
            }
            catch (IOException failure)
            {
                return L1Options.Fail(terminal, new L1Failure.Unavailable(failure.Message));
            }
        }

        ProofVerdict verdict = new ProofVerifier(trust).Verify(proof);
        bool isUnderVeto = isVetoed && verdict is { IsValid: true, Proven: not "finalized" };
        if (isUnderVeto)
        {
            terminal.Warn("a prover has vetoed a proof, which can take back all that is not finalized");
        }

        if (isJson)
        {
            terminal.Json(new
            {
                verdict.IsValid,
                verdict.Proven,
                transaction = proof.Transaction.ToString(),
                chainId = proof.Context.ChainId,
                rollup = proof.Context.Rollup.ToString(),
                committee = verdict.Committee?.ToString(),
                sender = verdict.Sender?.ToString(),
                call = verdict.Transaction is { } shown
                    ? new { to = shown.To?.ToString(), value = $"{shown.Value}", input = $"{shown.Data}" }
                    : null,
                verdict.Succeeded,
                logs = verdict.Receipt?.Logs.Select(static log => new
                {
                    address = log.Address.ToString(),
                    topics = log.Topics.Select(static topic => topic.ToString()),
                    data = log.Data.ToString(),
                }),
                rungs = verdict.Rungs.Select((rung, i) => new
                {
                    rung.Status,
                    rung.IsValid,
                    fault = rung.IsSound ? null : rung.Fault.ToString(),
                    rung.Detail,
                    liable = rung.IsValid && Liability.Of(proof.Rungs[i]) is { } ? new { producer = true } : null,
                    toConfirm = rung.ToConfirm is { } anchor
                        ? new { anchor.Checkpoint, payloadHash = anchor.PayloadHash.ToString(), anchor.BlockNumber, blockHash = anchor.BlockHash.ToString(), transaction = anchor.Transaction?.ToString() }
                        : null,
                }),
            });
        }
        else
        {
            Show(terminal, proof, verdict);
        }

        return verdict switch
        {
            { IsValid: false } => ExitCode.Wrong,
            { Succeeded: false } when !allowsRevert => ExitCode.Reverted,
            _ => isUnderVeto ? ExitCode.Unfinished : ExitCode.Right,
        };
    }

    private static void Show(Terminal terminal, TransactionProof proof, ProofVerdict verdict)
    {
        terminal.Console.MarkupLineInterpolated($"transaction {proof.Transaction} of chain {proof.Context.ChainId}, rollup {proof.Context.Rollup}");
        foreach (RungVerdict rung in verdict.Rungs)
        {
            if (rung.IsValid)
            {
                terminal.Console.MarkupLineInterpolated($"[green]right[/]      {rung.Status,-13} {rung.Detail}");
            }
            else if (rung.IsSound)
            {
                string need = rung.ToConfirm is not null ? "needs L1"
                    : proof.Committee is null ? "the proof names no committee"
                    : "needs L1 or --committee";
                terminal.Console.MarkupLineInterpolated($"[yellow]unchecked[/]  {rung.Status,-13} {need}");
            }
            else
            {
                terminal.Console.MarkupLineInterpolated(
                    $"[red]WRONG[/]      {rung.Status,-13} {rung.Fault}: {rung.Detail}");
            }
        }

        if (!verdict.IsValid)
        {
            string why = verdict.IsSound ? $": nothing is checked; set {L1Options.L1Variable}, or give --committee"
                : verdict.Proven is { } shown ? $"; shown up to {shown}"
                : "";
            terminal.Console.MarkupLineInterpolated($"not valid{why}");
            return;
        }

        if (verdict.Sender is { } sender)
        {
            terminal.Console.MarkupLineInterpolated($"sender     {sender}");
        }

        if (verdict.Transaction is { } paid)
        {
            string receiver = paid.To?.ToString() ?? "a new contract";
            terminal.Console.MarkupLineInterpolated($"pays       {paid.Value} wei to {receiver}");
        }

        foreach (Log log in verdict.Receipt?.Logs ?? [])
        {
            terminal.Console.MarkupLineInterpolated($"log        {log.Address} {string.Join(' ', log.Topics)} {log.Data}");
        }

        if (Liability.Of(proof.Rungs.Last(rung => rung.Status == verdict.Proven)) is not null)
        {
            terminal.Console.MarkupLine("note       signing twice costs the producer a penalty, not its whole stake;");
            terminal.Console.MarkupLine(
                "           only a second message of the same kind at the same slot and position counts");
        }

        if (verdict.Succeeded != true)
        {
            terminal.Console.MarkupLine(verdict.Succeeded is null
                ? "note       this proof has no receipt, so the transaction may have reverted"
                : "[red]REVERTED[/]   the transaction has paid nothing but its fee");
        }

        terminal.Console.MarkupLineInterpolated($"valid: {verdict.Proven}");
    }
}
