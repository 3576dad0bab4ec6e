using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud withdraw</c>: money from L2 to L1, step by step.</summary>
internal static class WithdrawCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Option<Address?> token = new("--token")
        {
            Description = "A bridged token, by its address on either chain (default: ETH)",
            CustomParser = OptionValues.Account,
        };
        Option<string?> amount = new("--amount")
        {
            Description = "Start a withdrawal of this amount of ETH or tokens, such as 0.5",
            CustomParser = result => Ether.ReadOrTokens(result, token),
        };
        Option<Hash256?> transaction = new("--transaction")
        {
            Description = "Resume the withdrawal that this L2 transaction started",
            CustomParser = result =>
            {
                if (Hash256.TryParse(result.Tokens[0].Value, null, out Hash256 hash))
                {
                    return hash;
                }

                result.AddError($"--transaction is '{result.Tokens[0].Value}'; it is a hash: 0x and 64 hex digits.");
                return null;
            },
        };
        Option<Address?> to = new("--to")
        {
            Description = "With --amount or --collect: recipient on L1 (default: the account that withdraws)",
            CustomParser = OptionValues.Receiver,
        };
        Option<Address?> redirect = new("--redirect")
        {
            Description = "With --transaction: pay the ether to this address if the receiver rejects it",
            CustomParser = OptionValues.Receiver,
        };
        Option<bool> forced = new("--forced") { Description = "Start through L1, so that no proposer can censor it" };
        Option<bool> collect = new("--collect")
        {
            Arity = ArgumentArity.Zero,
            Description = "Collect the account's payments that were rejected on L1; --token is the address there",
        };
        BridgeOptions options = new("Wait for each step until the funds are paid");
        Command command = new(
            "withdraw",
            "Withdraws ETH or tokens from the L2: start with --amount, resume with --transaction. Prints what "
                + "comes next. The payment on L1 is simulated before anything leaves the L2. The transaction on the L2 "
                + "is followed by its proof on L1, once the state with it is proven there, and by the payment after "
                + "the delay and the challenge period. The key pays on both chains and comes from --keystore or "
                + $"{L1Options.PayerVariable}. Exit code 0: begun, or with --wait or --transaction paid; 1: it "
                + "failed; 2: nothing could be done; 4: it is sent and not paid yet, so resume it with --transaction.")
        {
            amount, transaction, to, redirect, token, forced, collect,
        };
        options.AddTo(command);
        command.Validators.Add(result =>
        {
            bool begins = result.GetResult(amount) is not null;
            if (result.GetResult(collect) is { Implicit: false })
            {
                if (begins || result.GetResult(transaction) is not null || result.GetResult(redirect) is not null)
                {
                    result.AddError("--collect goes with --token and --to only.");
                }
            }
            else if (begins == result.GetResult(transaction) is not null)
            {
                result.AddError("Give either --amount or --transaction.");
            }
            else if (begins && result.GetResult(redirect) is not null)
            {
                result.AddError("--redirect goes with --transaction; name the receiver of a new withdrawal with --to.");
            }
        });
        command.SetAction((arguments, cancellationToken) =>
        {
            bool waits = arguments.GetValue(options.Wait);
            bool isForced = arguments.GetValue(forced);
            string? number = arguments.GetValue(amount);
            bool collects = arguments.GetResult(collect) is { Implicit: false };
            bool usesL1Only =
                collects || (number is not null && isForced && !waits && arguments.GetValue(token) is null);
            return options.RunAsync(terminal, arguments, !usesL1Only, RunAsync, cancellationToken);

            async Task<int> RunAsync(BridgeSession session)
            {
                if (session.Rollup.Portal is not { } portal)
                {
                    return session.Rollup.Lacks("withdrawals").Report(terminal);
                }

                Address receiver = arguments.GetValue(to) ?? session.Account;
                if (collects)
                {
                    return await CollectRun.RunAsync(session, arguments.GetValue(token), receiver, cancellationToken)
                        .ConfigureAwait(false);
                }

                WithdrawRun run = new(session, portal, waits)
                {
                    RedirectTo = arguments.GetValue(redirect),
                    NamedReceiver = arguments.GetValue(to),
                };
                if (number is null)
                {
                    return await run.ContinueAsync(arguments.GetValue(transaction)!.Value, cancellationToken)
                        .ConfigureAwait(false);
                }

                TimeSpan? forcedFor = isForced ? options.FollowFor(arguments) : null;
                return (await WithdrawalStart
                    .PlanAsync(session, portal, number, arguments.GetValue(token), receiver, cancellationToken)
                    .ConfigureAwait(false)).TryGet(out WithdrawalStart? start, out Refusal? refusal)
                        ? await run.BeginAsync(start, receiver, forcedFor, cancellationToken).ConfigureAwait(false)
                        : refusal.Report(terminal);
            }
        });
        return command;
    }
}
