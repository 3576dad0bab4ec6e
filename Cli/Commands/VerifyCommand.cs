using System.CommandLine;
using System.Globalization;
using Cloud.Cli.CommandLine;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proofs;
using Cloud.Settlement.Slashing;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud verify proof.json</c>: checks a proof without a network.</summary>
internal static class VerifyCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Argument<FileInfo> file = new("proof") { Description = "The document that /api/v1/transactions/HASH/proof gave" };
        Option<ulong?> chain = new("--chain") { Description = "Expected chain id", CustomParser = OptionValues.Quantity };
        Option<string?> rollup = new("--rollup") { Description = "Expected rollup contract" };
        Option<string?> committee = new("--committee") { Description = "Commitment of the epoch's committee, as the contract on L1 has it" };
        Option<int?> slots = new("--slots-per-epoch") { Description = "Slots per epoch, at least 1", CustomParser = result => OptionValues.Number(result, 1, int.MaxValue) };
        Option<bool> json = CommonOptions.Json();
        Command command = new("verify", "Checks a proof offline. Exit code 0: all offline checks pass; 1: a check fails; 2: no proof, or a bad argument.")
        {
            file, chain, rollup, committee, slots, json,
        };
        command.SetAction((arguments, cancellationToken) => RunAsync(
            terminal,
            arguments.GetRequiredValue(file),
            arguments.GetValue(chain),
            arguments.GetValue(rollup),
            arguments.GetValue(committee),
            arguments.GetValue(slots),
            arguments.GetValue(json),
            cancellationToken));
        return command;
    }

    private static async Task<int> RunAsync(
        Terminal terminal, FileInfo file, ulong? chain, string? rollup, string? committee, int? slots, bool isJson, CancellationToken cancellationToken)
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
        ProofVerdict verdict = new ProofVerifier(trust).Verify(proof);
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
                verdict.Succeeded,
                rungs = verdict.Rungs.Select((rung, i) => new
                {
                    rung.Status,
                    rung.IsValid,
                    fault = rung.IsValid ? null : rung.Fault.ToString(),
                    rung.Detail,
                    liable = LiabilityOf(proof, verdict, i) is { } liable
                        ? new { producer = liable.Producer is not null, members = liable.Members }
                        : null,
                    toConfirm = rung.ToConfirm is { } anchor
                        ? new { anchor.Checkpoint, payloadHash = anchor.PayloadHash.ToString(), anchor.BlockNumber, blockHash = anchor.BlockHash.ToString(), transaction = anchor.Transaction?.ToString() }
                        : null,
                }),
            });
        }
        else
        {
            Show(terminal, proof, verdict, trust);
        }

        return verdict.IsValid ? ExitCode.Right : ExitCode.Wrong;
    }

    private static Liability? LiabilityOf(TransactionProof proof, ProofVerdict verdict, int rung) =>
        verdict.Rungs[rung].IsValid ? Liability.Of(proof.Rungs[rung], proof.Committee) : null;

    /// <summary>The sum needs L1, so an offline check names only who pays.</summary>
    private static void ShowLiability(Terminal terminal, TransactionProof proof, ProofVerdict verdict)
    {
        if (verdict.IsValid && LiabilityOf(proof, verdict, verdict.Rungs.Length - 1) is { } liable)
        {
            string signers = string.Create(CultureInfo.InvariantCulture, $"at least {liable.Members} of the signers");
            string who = liable.Members == 0 ? "only the producer"
                : liable.Producer is null ? signers
                : $"the producer and {signers}";
            terminal.Console.MarkupLineInterpolated(
                $"[yellow]note[/]   slashable     signing twice costs {who} a penalty, not the whole stake");
            terminal.Console.MarkupLine(
                "                     only a second message of the same kind at the same slot and position counts");
        }
    }

    private static void Show(Terminal terminal, TransactionProof proof, ProofVerdict verdict, ProofTrust trust)
    {
        terminal.Console.MarkupLineInterpolated($"transaction {proof.Transaction} of chain {proof.Context.ChainId}, rollup {proof.Context.Rollup}");
        foreach (RungVerdict rung in verdict.Rungs)
        {
            if (rung.IsValid)
            {
                terminal.Console.MarkupLineInterpolated($"[green]right[/]  {rung.Status,-13} {rung.Detail}");
            }
            else
            {
                terminal.Console.MarkupLineInterpolated($"[red]WRONG[/]  {rung.Status,-13} {rung.Fault}: {rung.Detail}");
            }
        }

        ShowLiability(terminal, proof, verdict);
        if (verdict.Committee is { } committee && trust.CommitteeCommitment is null)
        {
            terminal.Console.MarkupLineInterpolated($"[yellow]check[/]  committee     the rollup contract has the commitment {committee} for the epoch");
        }

        if (verdict.Committee is null && trust.CommitteeCommitment is not null)
        {
            terminal.Console.MarkupLine("[yellow]note[/]   committee     not checked: the proof shows none");
        }

        foreach (RungVerdict rung in verdict.Rungs)
        {
            if (rung.ToConfirm is { } anchor)
            {
                terminal.Console.MarkupLineInterpolated(
                    CultureInfo.InvariantCulture, $"[yellow]check[/]  {rung.Status,-13} L1 block {anchor.BlockNumber} ({anchor.BlockHash}) shows checkpoint {anchor.Checkpoint} with hash {anchor.PayloadHash}");
            }
        }

        terminal.Console.MarkupLineInterpolated($"{(verdict.IsValid ? $"valid: {verdict.Proven}" : verdict.Proven is { } shown ? $"not valid; shown up to {shown}" : "not valid")}");
    }
}
