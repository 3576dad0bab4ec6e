using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;

namespace Cloud.Settlement.Rewards;

/// <summary>A contract that pays who posts a rollup's checkpoints: puts one up, and has it pay.</summary>
/// <param name="sender">Who pays for the transactions.</param>
/// <param name="client">L1.</param>
public sealed class PublicationFund(L1Sender sender, IL1Client client)
{
    /// <summary>Puts up a fund and gives it money.</summary>
    /// <param name="rollup">The rollup.</param>
    /// <param name="reward">Wei for a proven checkpoint, above zero.</param>
    /// <param name="lateShare">Part of it for who posted the checkpoint later with its lock, in basis points up to 10,000.</param>
    /// <param name="money">Wei that it has from the beginning.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of the transaction, and the fund's address where it is there.</returns>
    public async Task<(SenderOutcome Outcome, Address? Fund)> CreateAsync(Address rollup, UInt256 reward, ushort lateShare, UInt256 money, CancellationToken cancellationToken = default)
    {
        // One transaction: a separate payment would be lost if a reorganisation removed the creation.
        L1Request creation = new(null, PublicationFundCalls.Creation(in rollup, in reward, lateShare), money);
        SenderOutcome outcome = await sender.SendAsync(creation, cancellationToken).ConfigureAwait(false);
        return (outcome, (outcome as SenderOutcome.Mined)?.Receipt.ContractAddress);
    }

    /// <summary>Whose checkpoints a fund pays for.</summary>
    /// <param name="client">L1.</param>
    /// <param name="fund">The fund.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The rollup; null for an address that is no fund.</returns>
    public static async Task<Address?> FindRollupAsync(
        IL1Client client, Address fund, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return await client.ViewAsync(fund, PublicationFundAbi.Rollup, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Has the fund pay for checkpoints, whoever posted them. What was paid already costs nothing.</summary>
    /// <param name="fund">The fund.</param>
    /// <param name="checkpoints">The checkpoints.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What was paid, and why the rest was not; null for all.</returns>
    public async Task<(ImmutableArray<PublicationReward> Paid, string? Problem)> ClaimAsync(
        Address fund, IReadOnlyList<ProvenCheckpoint> checkpoints, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(checkpoints);
        ContractCaller caller = new(sender, client, fund, ContractArtifact.PublicationFund);
        ImmutableArray<PublicationReward>.Builder paid = ImmutableArray.CreateBuilder<PublicationReward>();
        string? problem = null;
        foreach (ProvenCheckpoint checkpoint in checkpoints)
        {
            Bytes claim = PublicationFundCalls.Claim(checkpoint.Number, checkpoint.Record, checkpoint.Committee);
            switch (await caller.SendAsync(claim, cancellationToken: cancellationToken).ConfigureAwait(false))
            {
                case ContractCallOutcome.Mined { Receipt: { } receipt }:
                    paid.AddRange(receipt.Logs.Where(log => log.Address == fund).Select(PublicationReward.Read).OfType<PublicationReward>());
                    break;
                case ContractCallOutcome.Refused { Rule: "AlreadyRewarded" }:
                    break;
                case ContractCallOutcome.Refused { Rule: "RewardRefused" } refused:
                    // Who does not take money does not keep the others from theirs.
                    problem = refused.Reason;
                    break;
                case ContractCallOutcome.Refused refused:
                    return (paid.ToImmutable(), refused.Reason);
                case ContractCallOutcome.Delayed delayed:
                    return (paid.ToImmutable(), delayed.Reason);
                default:
                    throw new InvalidOperationException("An outcome of an unknown kind.");
            }
        }

        return (paid.ToImmutable(), problem);
    }
}
