using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Governance;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Settlement.Keeping;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud validator report</c>, <c>answer</c> and <c>remove</c>: the roll call, by hand.</summary>
internal sealed class RollCallCommand
{
    private readonly Terminal _terminal;
    private readonly Step _step;
    private readonly PayerOptions _payer = new();
    private readonly ValidatorKeyOptions _keys;
    private readonly Option<DirectoryInfo> _data = RollupOptions.Data();
    private readonly Option<bool> _json = CommonOptions.Json();

    private readonly Argument<Address?> _validator = new("validator")
    {
        Description = "Address of a validator",
        Arity = ArgumentArity.ExactlyOne,
        CustomParser = OptionValues.Account,
    };

    private RollCallCommand(Terminal terminal, Step step) =>
        (_terminal, _step, _keys) = (terminal, step, new(terminal, _data, _payer.Password));

    private enum Step
    {
        Report,
        Answer,
        Remove,
    }

    /// <summary>Makes <c>report</c>.</summary>
    public static Command Report(Terminal terminal) => new RollCallCommand(terminal, Step.Report).Create(
        "report",
        "Reports a validator absent, with the other active validators whose keys are here. "
            + "A third of the active ones must do so within one absence window.");

    /// <summary>Makes <c>answer</c>.</summary>
    public static Command Answer(Terminal terminal) => new RollCallCommand(terminal, Step.Answer).Create(
        "answer", "Answers a report of absence, with the validator's own signature.");

    /// <summary>Makes <c>remove</c>.</summary>
    public static Command Remove(Terminal terminal) => new RollCallCommand(terminal, Step.Remove).Create(
        "remove", "Begins the exit of a validator that has not answered a report in time. It keeps its stake.");

    private static (string Cause, string Remedy) Explain(ContractCallOutcome.Refused refused, ulong nextStep) =>
        refused.Rule switch
        {
            "NotActive" => ($"a validator is not active: {refused.Reason}", "cloud inspect lists the set"),
            "NotReported" => ("no report against this validator is open", "cloud validator report opens one"),
            "AlreadyReported" => (
                "the validator is reported already, or has answered within the last window",
                $"that window ends at {GovernanceText.Time(nextStep)}"),
            "AlreadyCounted" => (
                "every validator whose key is here has reported it already",
                "a third of the active validators must report it, so ask the other operators"),
            "MayStillAnswer" => ("the validator can still answer", $"try again at {GovernanceText.Time(nextStep)}"),
            "AtTheFloor" => (
                "the removal would leave fewer validators than min-committee", "register another validator first"),
            _ => ($"L1 rejects it: {refused.Reason}", "check the validator's address"),
        };

    private Command Create(string name, string description)
    {
        Command command = new(
            name,
            $"{description} The paying key comes from --keystore or {L1Options.PayerVariable}. "
                + "Exit code 1: it did not reach L1; 2: nothing was sent.")
        {
            _validator, _payer.L1, _data, _payer.Keystore, _payer.Password, _json,
        };
        if (_step != Step.Remove)
        {
            _keys.AddTo(command);
        }

        command.SetAction(async (arguments, token) =>
        {
            RollupDeployment found = RollupOptions.Load(arguments.GetRequiredValue(_data));
            return await _payer.RunAsync(
                _terminal,
                arguments,
                (found.Genesis.Rollup, found),
                (rollup, payer) => RunAsync(arguments, rollup, payer.Key, found.Genesis.Chain.ChainId, token),
                token);
        });
        return command;
    }

    private async Task<int> RunAsync(
        ParseResult arguments, RollupOnL1 rollup, IL1Signer payer, ulong chainId, CancellationToken token)
    {
        if (!rollup.Deployed.Contract.IsGoverned)
        {
            return rollup.Lacks("a roll call").Report(_terminal);
        }

        Address validator = arguments.GetValue(_validator)!.Value;
        using HttpClient? http = _keys.Connect(arguments);
        IL1Signer[] keys = [];
        if (http is null
            || (_step != Step.Remove && (keys = await FindKeysAsync(arguments, rollup, validator, http, token)) is []))
        {
            return ExitCode.Unusable;
        }

        L1Sender paying = await L1Options.OpenAsync(_terminal, rollup.L1.Client, payer, token);
        RollCallSender sender = new(paying, rollup.L1.Client, rollup.Address, chainId);
        ContractCallOutcome outcome = await (_step switch
        {
            Step.Report => sender.ReportAsync(validator, keys, token),
            Step.Answer => sender.SignAsync(validator, keys[0], token),
            _ => sender.RemoveAsync(validator, token),
        });
        if (outcome is ContractCallOutcome.Delayed delayed)
        {
            return new Refusal(delayed.Reason, "check L1 and the keys, then try again", ExitCode.Wrong)
                .Report(_terminal);
        }

        AbsenceRecord record =
            await AbsenceRecord.ReadAsync(rollup.L1.Client, rollup.Address, validator, token);
        ulong windowEnd = record.Since + (ulong)(await sender.ReadWindowAsync(token)).TotalSeconds;
        if (outcome is ContractCallOutcome.Refused refused)
        {
            (string cause, string remedy) = Explain(refused, windowEnd);
            return new Refusal(cause, $"nothing was sent; {remedy}").Report(_terminal);
        }

        string transaction = ((ContractCallOutcome.Mined)outcome).Receipt.TransactionHash.ToString();
        string? removableAt = record.IsReported ? GovernanceText.Time(windowEnd) : null;
        if (arguments.GetValue(_json))
        {
            _terminal.Json(new { validator = validator.ToString(), removableAt, transaction });
        }
        else
        {
            string result = _step == Step.Remove ? "leaves the set in the next epoch"
                : _step == Step.Answer ? "has answered"
                : removableAt is null ? "the report is counted; more validators must report it, up to a third"
                : $"reported absent; without an answer it can be removed from {removableAt} on";
            _terminal.Say($"{validator}: {result}, by L1 transaction {transaction}");
        }

        return ExitCode.Right;
    }

    /// <summary>The validator's own key for an answer, those of the other active ones for a report.</summary>
    /// <returns>None after an error was reported.</returns>
    private async Task<IL1Signer[]> FindKeysAsync(
        ParseResult arguments, RollupOnL1 rollup, Address validator, HttpClient http, CancellationToken token)
    {
        if (await _keys.ReadAsync(arguments, http, [], token) is not { } keys)
        {
            return [];
        }

        List<IL1Signer> active = [];
        foreach (IL1Signer key in keys.Where(key => key.Address == validator == (_step == Step.Answer)))
        {
            if ((await RegisteredValidator.ReadAsync(
                rollup.L1.Client, rollup.Address, key.Address, token)).Status == RegistrationStatus.Active)
            {
                active.Add(key);
            }
        }

        if (active.Count == 0)
        {
            _terminal.Fail(
                _step == Step.Answer
                    ? $"{validator} is not active, or its key is not here"
                    : "no key of another active validator is here",
                "nothing was sent; name the key with --key, or with --signer and --address");
        }

        return [.. active];
    }
}
