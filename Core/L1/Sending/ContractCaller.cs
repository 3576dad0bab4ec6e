using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Transactions;

namespace Cloud.L1.Sending;

/// <summary>Calls one contract, and names the rule by which it refuses a call.</summary>
/// <param name="sender">Who pays, and how much at most.</param>
/// <param name="client">L1.</param>
/// <param name="contract">The contract.</param>
/// <param name="artifact">What knows its errors; null for the rollup contract's.</param>
public sealed class ContractCaller(L1Sender sender, IL1Client client, Address contract, ContractArtifact? artifact = null)
{
    /// <summary>Sends a transaction that succeeds in a simulation, and waits for it.</summary>
    /// <param name="data">Calldata.</param>
    /// <param name="sidecar">Its blobs; null for none.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it.</returns>
    public Task<ContractCallOutcome> SendAsync(
        Bytes data, BlobSidecar? sidecar = null, CancellationToken cancellationToken = default) =>
        SendAsync(new L1Request(contract, data) { Sidecar = sidecar }, cancellationToken);

    /// <summary>Simulates a call on the newest block, which costs nothing.</summary>
    /// <returns>Why it would not be mined; null where the contract takes it.</returns>
    internal Task<ContractCallOutcome?> FindObstacleAsync(
        Bytes data, ImmutableArray<Hash256> blobs, CancellationToken token)
    {
        L1Call call = new(contract, data, sender.Address, default, blobs);
        return ObstacleOfAsync(client.CallAsync(call, BlockTag.Latest, token), artifact);
    }

    /// <summary>Why a simulated call would not be mined; null where the contract takes it.</summary>
    internal static async Task<ContractCallOutcome?> ObstacleOfAsync(
        Task<CallOutcome> simulation, ContractArtifact? artifact = null)
    {
        try
        {
            return await simulation.ConfigureAwait(false) is CallOutcome.Reverted reverted
                ? Refusal(reverted.Data, reverted.Message, artifact)
                : null;
        }
        catch (L1Exception exception)
        {
            return new ContractCallOutcome.Delayed(exception.Message);
        }
    }

    /// <summary>Finds the gas of a call on the newest block, or why it would not be mined.</summary>
    internal async Task<(ulong Gas, ContractCallOutcome? Obstacle)> EstimateAsync(
        Bytes data, CancellationToken cancellationToken)
    {
        L1Call call = new L1Request(contract, data).ToCall(sender.Address);
        try
        {
            return await FindObstacleAsync(data, [], cancellationToken).ConfigureAwait(false) is { } obstacle
                ? (0, obstacle)
                : (await client.EstimateGasAsync(call, cancellationToken).ConfigureAwait(false), null);
        }
        catch (L1Exception exception)
        {
            return (0, new ContractCallOutcome.Delayed(exception.Message));
        }
    }

    private async Task<ContractCallOutcome> SendAsync(L1Request request, CancellationToken cancellationToken) =>
        await FindObstacleAsync(request.Data, request.Sidecar?.VersionedHashes ?? [], cancellationToken)
            .ConfigureAwait(false)
        ?? await sender.SendAsync(request, cancellationToken).ConfigureAwait(false) switch
        {
            SenderOutcome.Mined mined => (ContractCallOutcome)new ContractCallOutcome.Mined(mined.Receipt),
            SenderOutcome.Reverted late => new ContractCallOutcome.Delayed($"transaction {late.Receipt.TransactionHash} was refused"),
            SenderOutcome.NotMined slow => new ContractCallOutcome.Delayed($"transaction {slow.Hash} was not mined within {slow.After}"),
            SenderOutcome.NotSent unsent => new ContractCallOutcome.Delayed(unsent.Message),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };

    private static ContractCallOutcome.Refused Refusal(Bytes data, string message, ContractArtifact? artifact)
    {
        ContractError? error = artifact is null ? ContractVersions.Explain(data) : artifact.Explain(data);
        return new ContractCallOutcome.Refused(error?.Name ?? "", error?.ToString() ?? message);
    }
}
