using System.Collections.Immutable;
using Cloud.Deployment.Fees;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Provisioning;

/// <summary>What a deployment costs at L1's present prices.</summary>
/// <param name="Fork">L1's fork, which decides the gas.</param>
/// <param name="GasPrice">Base fee and tip of a unit of gas, in wei.</param>
/// <param name="Steps">The transactions that are still to be paid for, in order.</param>
public sealed record DeploymentQuote(L1Fork Fork, UInt256 GasPrice, ImmutableArray<DeploymentQuote.Line> Steps)
{
    /// <summary>What the rollup costs once it runs; null in a quote that was not read from L1.</summary>
    public OperatingCost? Operation { get; init; }

    /// <summary>Gas of all steps.</summary>
    public ulong Gas => Steps.Aggregate(0UL, (sum, step) => sum + step.Gas);

    /// <summary>Wei for the gas of all steps.</summary>
    public UInt256 Fees => GasPrice * Gas;

    /// <summary>Wei that go to stakes, keys and deposits.</summary>
    public UInt256 Value => Steps.Aggregate(UInt256.Zero, (sum, step) => sum + step.Value);

    /// <summary>Reads L1's prices. Sends nothing and writes nothing.</summary>
    /// <param name="client">L1.</param>
    /// <param name="plan">A plan that passed <see cref="RollupPlan.Check"/>.</param>
    /// <param name="dataFolder">A data folder, which need not exist. What was mined for it is left out.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The quote.</returns>
    /// <exception cref="Storage.StorageException">The record of an unfinished deployment cannot be read.</exception>
    public static Task<DeploymentQuote> ReadAsync(
        IL1Client client, RollupPlan plan, string dataFolder, CancellationToken cancellationToken = default) =>
        ReadAsync(client, plan, dataFolder, paid: null, cancellationToken);

    /// <summary>The same after a number of the payer's transactions; null for those that the folder records.</summary>
    internal static async Task<DeploymentQuote> ReadAsync(
        IL1Client client, RollupPlan plan, string dataFolder, int? paid, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(plan);
        L1Block head = await client.GetHeadAsync(cancellationToken).ConfigureAwait(false);
        UInt256 tip = await client.GetPriorityFeeAsync(cancellationToken).ConfigureAwait(false);
        ulong l1ChainId = await client.GetChainIdAsync(cancellationToken).ConfigureAwait(false);
        DeploymentGas gas = DeploymentGas.Of(head.Fork);
        plan = plan.Resuming(dataFolder);
        ImmutableArray<DeploymentStep> steps = DeploymentStep.Of(plan.For(l1ChainId));
        int done = paid is { } count
            ? steps.Index().Where(static step => step.Item is not DeploymentStep.Deposit).Take(count)
                .Select(static step => step.Index + 1).LastOrDefault()
            : DeploymentRecord.Load(dataFolder)?.MinedSteps ?? 0;

        // A deployment needs no blobs, so an endpoint that does not name their price is no obstacle.
        UInt256 blobFee = await client.GetBlobBaseFeeAsync(cancellationToken).OrNullAsync().ConfigureAwait(false)
            ?? L1Prices.AtReserve(head.BaseFeePerGas).BlobBaseFee;
        MarketFees market = new(head.BaseFeePerGas, tip, blobFee);
        market = market with { Tip = new PublishingPolicy().TipFor(market) };
        return new DeploymentQuote(
            head.Fork,
            market.BaseFee + market.Tip,
            [.. steps.Skip(done).Select(step => new Line(step.Name, gas.For(step, plan), step.Value))])
        {
            Operation = OperatingCost.Of(plan, l1ChainId, head.Fork, market),
        };
    }

    /// <summary>One transaction.</summary>
    /// <param name="Name">What it does.</param>
    /// <param name="Gas">About how much gas it uses.</param>
    /// <param name="Value">Wei that the payer sends along.</param>
    public sealed record Line(string Name, ulong Gas, UInt256 Value);
}
