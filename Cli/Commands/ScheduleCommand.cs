using System.Collections.Immutable;
using System.CommandLine;
using System.CommandLine.Parsing;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Cli.Governance;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud govern schedule</c>: one form for each kind of change.</summary>
internal sealed class ScheduleCommand(Terminal terminal, bool byCouncil)
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal) => new ScheduleCommand(terminal, byCouncil: false).ForOwner();

    /// <summary>Makes <c>cloud govern council</c>: the same forms of the changes that a council can make.</summary>
    public static Command CreateForCouncil(Terminal terminal) =>
        new ScheduleCommand(terminal, byCouncil: true).ForCouncil();

    /// <summary>Makes the argument for a payer's seats.</summary>
    public static Argument<int?> SeatCount() => new("count")
    {
        Description = "How many more validators it may register; 0 for none",
        Arity = ArgumentArity.ExactlyOne,
        CustomParser = static result => OptionValues.Number(result, 0, int.MaxValue),
    };

    private Command ForOwner() => new(
        "schedule", "Schedules a change, by the owner. Anyone can execute it after the governance delay.")
    {
        Provers(),
        Standby(),
        Form("no-standby", "Removes the standby.", static _ => new GovernedChange.SetStandby(default)),
        ForAccount(
            "council",
            "Names the council, which can replace all code at once while the chain is stalled or vetoed.",
            static account => new GovernedChange.SetCouncil(account)),
        Form("no-council", "Removes the council.", static _ => new GovernedChange.SetCouncil(default)),
        Term(),
        Fork(),
        Seats(),
        Eject(),
        ForAccount(
            "allow",
            "Puts a payer or a validator on the allow-list for registrations.",
            static account => new GovernedChange.SetAdmitted(account, IsAdmitted: true)),
        ForAccount(
            "disallow",
            "Takes an account off the allow-list, with its seats. Registered validators stay.",
            static account => new GovernedChange.SetAdmitted(account, IsAdmitted: false)),
        ForAccount("guardian", "Replaces the guardian.", static account => new GovernedChange.SetGuardian(account)),
        Form("no-guardian", "Removes the guardian.", static _ => new GovernedChange.SetGuardian(default)),
        ForAccount("owner", "Replaces the owner.", static account => new GovernedChange.SetOwner(account)),
        Form(
            "renounce",
            "Removes the owner for ever: only a council can replace a lost prover after it.",
            static _ => new GovernedChange.SetOwner(default)),
        Overrule(),
        Payee(),
        ForAccount(
            "no-payee",
            "Ends the treasury's refills of a key.",
            static account => new GovernedChange.RemovePayee(account)),
        ForAccount(
            "recipient",
            "Names who gets the treasury's surplus.",
            static account => new GovernedChange.SetRecipient(account)),
        Fees(),
        Upgrade("core", static (code, call) => new GovernedChange.UpgradeCore(code, call)),
        Upgrade("portal", static (code, call) => new GovernedChange.UpgradePortal(code, call)),
    };

    private Command ForCouncil() => new(
        "council", "Makes a change at once, by the council, while a veto stands or the chain is stalled.")
    {
        new GovernOptions(terminal).Sending(
            "pause",
            "Stops all payouts on L1 for a limited time. The council can repeat it.",
            static (_, all, _) => Task.FromResult(all.Hold())),
        new GovernOptions(terminal).Sending(
            "unpause", "Ends the council's pause early.", static (_, all, _) => Task.FromResult(all.Release())),
        Provers(),
        Overrule(),
        Seats(),
        Eject(),
        UpgradeCommand.Create(terminal, byCouncil: true),
        Upgrade("core", static (code, call) => new GovernedChange.UpgradeCore(code, call)),
        Upgrade("portal", static (code, call) => new GovernedChange.UpgradePortal(code, call)),
    };

    private Command Overrule() => ForAccount(
        "overrule",
        "On older contracts: lifts a prover's veto, and takes its right to another.",
        static account => new GovernedChange.Overrule(account));

    /// <summary>Several go into one change, since the governor lists too few for a large committee.</summary>
    private Command Eject()
    {
        Argument<Address[]> validators = new("account")
        {
            Description = "Its address; name several for one change",
            Arity = ArgumentArity.OneOrMore,
            CustomParser = OptionValues.Accounts,
        };
        return Form(
            "eject",
            "Begins a validator's exit, and takes it off the allow-list. It keeps its stake.",
            typed => Of(typed.GetRequiredValue(validators)),
            validators);

        static GovernedChange Of(Address[] all) => all is [var one]
            ? new GovernedChange.Eject(one)
            : new GovernedChange.Together([.. all.Select(static each => new GovernedChange.Eject(each))]);
    }

    private Command Seats()
    {
        Argument<Address?> payer = Account("payer", "Who pays the stakes");
        Argument<int?> count = SeatCount();
        return Form(
            "seats",
            "Lets a payer register a number of validators, and takes it off the allow-list, which has no limit.",
            typed => new GovernedChange.SetSeats(typed.GetValue(payer)!.Value, (ulong)typed.GetValue(count)!.Value),
            payer,
            count);
    }

    private Command Provers() => WithProvers(
        "provers",
        $"Deploys a verifier with these provers, and {(byCouncil ? "switches" : "schedules the switch")} to it.",
        static set => new GovernedChange.SetVerifier(set.Verifier, set));

    private Command Standby() => WithProvers(
        "standby",
        "Deploys a verifier with these provers, which can take over when proofs have stopped.",
        static set => new GovernedChange.SetStandby(set.Verifier, set));

    private Command WithProvers(string name, string description, Func<ProverSet, GovernedChange> change)
    {
        Option<Address[]> provers = new("--prover")
        {
            Description = "Address of a prover; repeat it for each. Provers that are not named lose their place",
            Required = true,
            CustomParser = OptionValues.Accounts,
        };
        Option<int?> threshold = new("--threshold")
        {
            Description = "How many provers a proof needs (default: more than half; a pair has no default)",
            CustomParser = static result => OptionValues.Number(result, 1, int.MaxValue),
        };
        SecondProverOptions second = new();
        return Form(name, description, Read, [provers, threshold, .. second.All]);

        Checked<GovernedChange> Read(ParseResult arguments)
        {
            ImmutableArray<Address> first = [.. arguments.GetRequiredValue(provers)];
            (int? ofFirst, int? ofSecond) = (arguments.GetValue(threshold), second.ThresholdIn(arguments));
            return (first.Length, ofFirst) is (2, null) || (second.ProversIn(arguments).Length, ofSecond) is (2, null)
                ? new Refusal(
                    "more than half of a pair is both, so one outage would stop all proofs",
                    "nothing was sent; give each pair its --threshold or --second-threshold, and 1 for a spare")
                : change(ProverSet.Of(first, ofFirst, second.ProversIn(arguments), ofSecond));
        }
    }

    private Command Term()
    {
        Argument<string> name = new("name") { Description = $"One of {ChangeInput.TermNames}" };
        Argument<string> value = new("value")
        {
            Description = "ETH for the stake, a duration for a period, basis points for penalties and the reward, "
                + "on or off, or a count",
        };
        return Form(
            "term",
            "Changes a term.",
            arguments => ChangeInput.Term(arguments.GetRequiredValue(name), arguments.GetRequiredValue(value)),
            name,
            value);
    }

    private Command Fork()
    {
        Argument<string> name = new("name")
        {
            Description = "Name of the L2's new rules, such as osaka. gas-N sets the gas target to N Mgas/s, "
                + "weighed-gas-N also weighs the second provers' time, and data-N sets the data limit to N kB/s",
        };
        Option<string?> at = new("--at") { Description = "Its time: Unix seconds, or such as 2027-03-01T12:00Z" };
        Option<bool> cancel = new("--cancel") { Description = "Take the fork off the contract's list" };
        return Form("fork", "Sets, moves or cancels the time of a fork of the L2.", Read, name, at, cancel);

        Checked<GovernedChange> Read(ParseResult arguments)
        {
            Checked<GovernedChange> read =
                ChangeInput.Fork(arguments.GetRequiredValue(name), arguments.GetValue(at), arguments.GetValue(cancel));
            if (read.TryGet(out GovernedChange? change, out _)
                && change is GovernedChange.SetFork { Fork: { IsKnown: false, Time: > 0 } fork })
            {
                terminal.Warn($"this release does not know the fork {fork.Name}, and its nodes stop at that time");
            }

            return read;
        }
    }

    private Command Payee()
    {
        Argument<Address?> account = Account("account", "The key's address on L1");
        Option<UInt256?> target = new("--target")
        {
            Description = "ETH that the key is refilled to",
            Required = true,
            CustomParser = Ether.Read,
        };
        Option<UInt256?> limit = new("--daily-limit")
        {
            Description = "Most ETH that it gets in a day (default: a quarter of the target)",
            CustomParser = Ether.Read,
        };
        return Form("payee", "Adds or changes a key that is refilled.", Read, account, target, limit);

        Checked<GovernedChange> Read(ParseResult arguments)
        {
            TreasuryPayee usual =
                TreasuryPayee.Of(arguments.GetValue(account)!.Value, arguments.GetValue(target)!.Value);
            return new GovernedChange.SetPayee(
                usual with { DailyLimit = arguments.GetValue(limit) ?? usual.DailyLimit });
        }
    }

    private Command Fees()
    {
        Option<string> margin = Required("--margin", "The floor in percent of L1's price of data, 100 to 1000");
        Option<string> least = Required("--min-floor", "The least floor in gwei, above 0");
        Option<string> most = Required("--max-floor", "The greatest floor in gwei, at most 1000");
        return Form(
            "fees",
            "Changes how the floor of the L2's base fee follows L1's prices.",
            typed => ChangeInput.Fees(
                typed.GetRequiredValue(margin), typed.GetRequiredValue(least), typed.GetRequiredValue(most)),
            margin,
            least,
            most);

        static Option<string> Required(string name, string help) => new(name) { Description = help, Required = true };
    }

    private Command Upgrade(string part, Func<Address, Bytes, GovernedChange> change)
    {
        Argument<Address?> code = Account("code", "Address of the new code, which is deployed already");
        Option<Bytes> call = new("--first-call")
        {
            Description = "Calldata in hex that runs on the new code at once, such as a migration",
            CustomParser = static result =>
            {
                if (!Hex.TryDecode(result.Tokens[0].Value, out byte[] data))
                {
                    result.AddError($"--first-call is '{result.Tokens[0].Value}'; it is 0x and pairs of hex digits.");
                }

                return data;
            },
        };
        return Form(
            part,
            $"Replaces the code of the rollup's {part}. State and funds stay.",
            arguments => change(arguments.GetValue(code)!.Value, arguments.GetValue(call)),
            code,
            call);
    }

    private Command ForAccount(
        string name, string description, Func<Address, GovernedChange> change)
    {
        Argument<Address?> account = Account("account", "Its address");
        return Form(name, description, arguments => change(arguments.GetValue(account)!.Value), account);
    }

    /// <summary>The zero address has forms of its own, so that nobody renounces by mistake.</summary>
    private static Argument<Address?> Account(string name, string description) => new(name)
    {
        Description = description,
        Arity = ArgumentArity.ExactlyOne,
        CustomParser = (ArgumentResult result) =>
        {
            Address? account = OptionValues.Account(result);
            if (account is { IsZero: true })
            {
                result.AddError($"{name} is the zero address; to name nobody, use renounce or no-guardian.");
            }

            return account;
        },
    };

    private Command Form(
        string name,
        string description,
        Func<ParseResult, Checked<GovernedChange>> read,
        params Symbol[] inputs)
    {
        Command command = new GovernOptions(terminal).Sending(
            name,
            description,
            async (arguments, all, token) => read(arguments).TryGet(out GovernedChange? change, out Refusal? refusal)
                ? await all.ChangeAsync(change, byCouncil, [], token)
                : refusal);
        inputs.OfType<Argument>().ToList().ForEach(command.Arguments.Add);
        inputs.OfType<Option>().ToList().ForEach(command.Options.Add);
        return command;
    }
}
