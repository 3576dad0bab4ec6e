using Cloud.Deployment.Folders;
using Cloud.Ethereum.Inputs;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Provisioning;

/// <summary>Finds what keeps an unfinished deployment from being resumed, before anything more is paid.</summary>
/// <param name="client">L1.</param>
/// <param name="folder">The data folder.</param>
/// <param name="record">Its record.</param>
internal sealed class ResumeCheck(IL1Client client, string folder, DeploymentRecord record)
{
    private const string OrAnew = "or deploy anew into another data folder.";

    private string Begun => $"The unfinished deployment in {folder}";

    /// <summary>Null where this run would send the same transactions as the earlier ones.</summary>
    internal ProvisioningOutcome.Failed? Compare(ulong l1ChainId, Address payer, RollupPlan plan, RollupKeys keys)
    {
        if (l1ChainId != record.L1ChainId)
        {
            return new(
                $"{Begun} was begun on L1 chain {record.L1ChainId}, and this is chain {l1ChainId}.",
                $"Name an endpoint of that chain with --l1, {OrAnew}");
        }

        if (payer != record.Payer)
        {
            return new($"{Begun} was begun by {record.Payer}, not by {payer}.", $"Pay with that key, {OrAnew}");
        }

        // The journal knows a step by its value too, so another amount would be another payment.
        if (record.KeyFunds is var (each, prover) && (each, prover) != (plan.KeyFunds, plan.ProverFunds))
        {
            return new(
                $"{Begun} was begun with other options: keyFunds of {EtherAmount.Text(each)}, and "
                + $"{EtherAmount.Text(prover)} for the node's prover key.",
                $"Repeat the command that began it, {OrAnew}");
        }

        return record.Genesis is { } genesis && DeploymentRun.HashOf(plan, keys, genesis) != record.Plan
            ? new(
                $"{Begun} was begun with other options or keys, which its contracts have fixed.",
                $"Repeat the command that began it, {OrAnew}")
            : null;
    }

    /// <summary>Null where L1 has what was mined, and the rollup could still be proven in time.</summary>
    internal async Task<ProvisioningOutcome.Failed?> AskL1Async(RollupPlan plan, CancellationToken cancellationToken)
    {
        if (record.MinedSteps == 0)
        {
            return null;
        }

        L1Receipt? receipt;
        L1Block head;
        try
        {
            receipt = await client.GetReceiptAsync(record.LastMined, cancellationToken).ConfigureAwait(false);
            head = await client.GetHeadAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            return new(
                $"{Begun} cannot be resumed: {exception.Message}", "Check that L1 can be reached, then try again.");
        }

        if (receipt is null)
        {
            return new(
                $"{Begun} has mined transaction {record.LastMined}, which {client.Endpoint} does not know.",
                "Wait until the L1 node is in sync. If this L1 was reset, delete "
                + $"{Path.Combine(folder, DeploymentRecord.FileName)} to deploy anew.");
        }

        if (record.Genesis is not { } seconds)
        {
            return null;
        }

        DateTimeOffset genesis = DateTimeOffset.FromUnixTimeSeconds(seconds);
        return head.Timestamp >= (ulong)seconds + plan.ParametersFrom(genesis, default).CloseDelay
            ? new(
                $"{Begun} has its genesis at {genesis:u}, so long ago that anybody may close the rollup.",
                "Deploy anew into another data folder. Keep this one: its keys hold ETH, and maybe stakes.")
            : null;
    }
}
