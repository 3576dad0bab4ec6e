using System.Collections.Immutable;
using System.CommandLine;
using System.CommandLine.Parsing;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Sending;
using Cloud.Settlement.Rewards;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud reward</c>: money for who posts a rollup's checkpoints.</summary>
internal static class RewardCommand
{
    private const int WholeReward = 10_000;
    private const int DefaultLateShare = 5_000;
    private const ulong SearchedBlocks = 100_000;

    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal) => new("reward", "Rewards the publishers of a rollup's checkpoints from a fund that anybody can deploy and top up.")
    {
        CreateOffer(terminal),
        CreateClaim(terminal),
    };

    private static UInt256? ReadReward(ArgumentResult result)
    {
        UInt256? wei = Ether.Read(result);
        if (wei is { IsZero: true })
        {
            result.AddError("A reward of 0 ETH pays nobody.");
        }

        return wei;
    }

    private static Command CreateOffer(Terminal terminal)
    {
        AmountInput<UInt256?> amount = new("ETH for each proven checkpoint, such as 0.001", ReadReward);
        PayerOptions payer = new();
        Option<Address?> rollup = RollupOptions.Rollup();
        Option<DirectoryInfo> data = RollupOptions.Data();
        Option<int?> lateShare = new("--late-share")
        {
            Description = "Part of the reward that goes to whoever posts blocks which their proposer has not posted, "
                + "in basis points (default: 5000)",
            CustomParser = result => OptionValues.Number(result, 0, WholeReward),
        };
        Option<UInt256?> money = new("--pay-in") { Description = "Initial balance of the fund in ETH; more can be sent to its address at any time (default: 0)", CustomParser = Ether.Read };
        Option<bool> json = CommonOptions.Json();
        Command command = new(
            "offer",
            $"Deploys a reward fund. ETH that is paid in cannot be withdrawn. The paying key comes from --keystore or {L1Options.PayerVariable}. Exit code 1: L1 rejected it; 2: nothing was sent.")
        {
            payer.L1, rollup, data, lateShare, money, payer.Keystore, payer.Password, json,
        };
        amount.AddTo(command);
        command.SetAction(async (arguments, cancellationToken) =>
        {
            var named = RollupOptions.Find(arguments.GetValue(rollup), arguments.GetRequiredValue(data));
            return await payer.RunAsync(
                terminal,
                arguments,
                named,
                (found, paying) => OfferAsync(found, paying, arguments, cancellationToken),
                cancellationToken).ConfigureAwait(false);
        });
        return command;

        async Task<int> OfferAsync(
            RollupOnL1 found, Payer paying, ParseResult arguments, CancellationToken cancellationToken)
        {
            (L1Client client, Address contract) = (found.L1.Client, found.Address);
            Refusal? refusal = !found.Deployed.Late.IsPossible
                ? found.Lacks("rewards")
                : await new Wallet(found.L1, paying.Key, terminal.Time)
                    .CheckFundsAsync("the fund", arguments.GetValue(money) ?? default, cancellationToken)
                    .ConfigureAwait(false);
            if (refusal is not null)
            {
                return refusal.Report(terminal);
            }

            L1Sender sender =
                await L1Options.OpenAsync(terminal, client, paying.Key, cancellationToken).ConfigureAwait(false);
            UInt256 reward = amount.Of(arguments)!.Value;
            (SenderOutcome outcome, Address? fund) = await new PublicationFund(sender, client)
                .CreateAsync(contract, reward, (ushort)(arguments.GetValue(lateShare) ?? DefaultLateShare), arguments.GetValue(money) ?? default, cancellationToken).ConfigureAwait(false);
            if (fund is not { } address)
            {
                return SenderFailure.Report(terminal, outcome);
            }

            if (arguments.GetValue(json))
            {
                terminal.Json(new { fund = address.ToString(), rollup = contract.ToString(), rewardWei = reward.ToString() });
            }
            else
            {
                terminal.Console.WriteLine(
                    $"the fund is {address}: it pays {EtherAmount.Text(reward)} for each proven checkpoint");
            }

            return ExitCode.Right;
        }
    }

    private static Command CreateClaim(Terminal terminal)
    {
        Argument<Address?> fund = new("fund") { Description = "Address of the fund", CustomParser = OptionValues.Account };
        PayerOptions payer = new();
        Option<Address?> rollup = RollupOptions.Rollup();
        Option<DirectoryInfo> data = RollupOptions.Data();
        Option<bool> json = CommonOptions.Json();
        Command command = new(
            "claim",
            $"Pays a fund's outstanding rewards to the publishers of proven checkpoints. A validator's reward goes to its withdrawer. Anybody can do this while the rollup contract still stores the checkpoint. The key that pays the gas comes from --keystore or {L1Options.PayerVariable}. Exit code 1: not all could be paid; 2: nothing was done.")
        {
            fund, payer.L1, rollup, data, payer.Keystore, payer.Password, json,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            var named = RollupOptions.Find(arguments.GetValue(rollup), arguments.GetRequiredValue(data));
            return await payer.RunAsync(
                terminal,
                arguments,
                named,
                (found, paying) =>
                    ClaimAsync(found, named.Deployment?.DeploymentBlock ?? 0, paying, arguments, cancellationToken),
                cancellationToken).ConfigureAwait(false);
        });
        return command;

        async Task<int> ClaimAsync(
            RollupOnL1 found,
            ulong deploymentBlock,
            Payer paying,
            ParseResult arguments,
            CancellationToken cancellationToken)
        {
            (L1Client client, Address contract) = (found.L1.Client, found.Address);
            ulong newest = (await client.GetHeadAsync(cancellationToken).ConfigureAwait(false)).Number;
            ulong from = Math.Max(deploymentBlock, newest - Math.Min(newest, SearchedBlocks));
            ImmutableArray<ProvenCheckpoint> proven =
                await new ProvenCheckpointReader(client, contract, found.Deployed.Clock)
                .ReadAsync(from, cancellationToken: cancellationToken).ConfigureAwait(false);

            Address payingFund = arguments.GetValue(fund)!.Value;
            Address? paysFor =
                await PublicationFund.FindRollupAsync(client, payingFund, cancellationToken).ConfigureAwait(false);
            if (paysFor != contract)
            {
                terminal.Fail($"{payingFund} is no fund of the rollup {contract}", $"name the address that {Launcher.Cli} reward offer printed");
                return ExitCode.Unusable;
            }

            L1Sender sender =
                await L1Options.OpenAsync(terminal, client, paying.Key, cancellationToken).ConfigureAwait(false);
            (ImmutableArray<PublicationReward> paid, string? problem) = await new PublicationFund(sender, client).ClaimAsync(payingFund, proven, cancellationToken).ConfigureAwait(false);
            Report(terminal, paid, arguments.GetValue(json));
            if (problem is not null)
            {
                terminal.Fail($"L1 did not pay all rewards: {problem}", "fill the fund by sending ETH to its address, or try again; nothing is ever paid twice");
                return ExitCode.Wrong;
            }

            return ExitCode.Right;
        }
    }

    private static void Report(Terminal terminal, ImmutableArray<PublicationReward> paid, bool isJson)
    {
        if (isJson)
        {
            terminal.Json(paid.Select(static reward => new { checkpoint = reward.Number, publisher = reward.Publisher.ToString(), to = reward.To.ToString(), wei = reward.Amount.ToString() }));
            return;
        }

        foreach (PublicationReward reward in paid)
        {
            terminal.Console.WriteLine($"checkpoint {reward.Number}: {EtherAmount.Text(reward.Amount)} to {reward.To}, for {reward.Publisher}");
        }

        if (paid.IsEmpty)
        {
            terminal.Console.WriteLine("nothing was to be paid");
        }
    }
}
