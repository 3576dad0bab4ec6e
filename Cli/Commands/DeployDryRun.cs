using System.Globalization;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.Silo.Rollups;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary>The steps of a deployment and their cost. It needs no key.</summary>
internal static class DeployDryRun
{
    private const double WeiPerGwei = 1e9;
    private const double WeiPerEther = 1e18;

    /// <summary>Prints the quote.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(
        Terminal terminal, IL1Client client, RollupPlan plan, string data, bool isJson,
        CancellationToken cancellationToken)
    {
        (string? warning, string? error) = plan.CheckPredeploys();
        if (error is not null)
        {
            terminal.Fail(error, "install the program again");
            return ExitCode.Unusable;
        }

        if (warning is not null)
        {
            terminal.Warn(warning);
        }

        DeploymentQuote quote =
            await DeploymentQuote.ReadAsync(client, plan, data, cancellationToken).ConfigureAwait(false);
        OperatingCost operation = quote.Operation!;
        if (isJson)
        {
            terminal.Json(new
            {
                fork = quote.Fork.ToString(),
                gasPriceWei = quote.GasPrice.ToString(),
                steps = quote.Steps.Select(step => new
                {
                    name = step.Name,
                    gas = step.Gas,
                    feeWei = (quote.GasPrice * step.Gas).ToString(),
                    valueWei = step.Value.ToString(),
                }),
                gas = quote.Gas,
                feesWei = quote.Fees.ToString(),
                valueWei = quote.Value.ToString(),
                totalWei = (quote.Fees + quote.Value).ToString(),
                reactionSeconds = plan.SecondsToReact(),
                operation = new
                {
                    floorWei = operation.Floor.ToString(CultureInfo.InvariantCulture),
                    quiet = DocumentOf(operation.Quiet),
                    everySlot = DocumentOf(operation.EverySlot),
                    breakEvenTps = operation.BreakEven,
                },
            });
            return ExitCode.Right;
        }

        Table table = new Table().Border(TableBorder.Simple).AddColumn("step")
            .AddColumns([.. ((string[])["gas", "fee in ETH", "value in ETH"])
                .Select(name => new TableColumn(name).RightAligned())]);
        foreach (DeploymentQuote.Line step in quote.Steps.Add(new("all", quote.Gas, quote.Value)))
        {
            string gas = step.Gas.ToString("N0", CultureInfo.InvariantCulture);
            table.AddRow(Markup.Escape(step.Name), gas, Ether(quote.GasPrice * step.Gas), Ether(step.Value));
        }

        terminal.Console.Write(table);
        string rules = quote.Fork == L1Fork.Osaka ? "Osaka" : "Amsterdam";
        terminal.Console.WriteLine(
            $"{quote.Steps.Length} transactions cost about {Ether(quote.Fees + quote.Value)} ETH at "
            + $"{Scaled(quote.GasPrice, WeiPerGwei)} gwei, under {rules}'s gas rules");
        terminal.Console.WriteLine(
            $"a day on L1 costs about {Ether(operation.Quiet.Wei)} ETH while the rollup is quiet, and "
            + $"{Ether(operation.EverySlot.Wei)} ETH with a posting in every slot");
        string floor = Scaled(operation.Floor, WeiPerGwei);
        terminal.Console.WriteLine(operation.BreakEven is { } rate
            ? $"it breaks even at {Rate(rate)} transfers a second, at a base fee of {floor} gwei"
            : $"no load breaks even: the base fee's greatest floor, {floor} gwei, does not pay for a transfer's data");
        terminal.Console.WriteLine(plan.SecondsToReact() is { } time
            ? $"users have {ReactionTime.InDays(time)} to react to a change by the owner"
            : "nobody can schedule a change");
        if (plan.Safeguards.Council is { } council)
        {
            terminal.Console.WriteLine(
                $"after one prover's veto or on a stalled chain, the council {council} can take all funds at once");
        }

        return ExitCode.Right;
    }

    private static object DocumentOf(OperatingCost.Day day) =>
        new { gas = day.Gas, blobs = day.Blobs, costWei = day.Wei.ToString() };

    private static string Rate(double perSecond) => perSecond.ToString("0.##", CultureInfo.InvariantCulture);

    private static string Ether(UInt256 wei) => Scaled(wei, WeiPerEther);

    private static string Scaled(UInt256 wei, double unit) =>
        ((double)(System.Numerics.BigInteger)wei / unit).ToString("0.######", CultureInfo.InvariantCulture);
}
