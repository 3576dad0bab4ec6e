using Cloud.Deployment.Governance;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Deployment.Validators;

/// <summary>The size of the validator set after all queued joins and exits, beside the least that it may be.</summary>
/// <param name="Validators">Validators that stay in the set or join it.</param>
/// <param name="Floor">The term min-committee. Without governance it is a whole committee.</param>
internal sealed record ValidatorSetSize(ulong Validators, ulong Floor)
{
    /// <summary>Whether one more exit keeps the floor.</summary>
    internal bool HasSpare => Validators > Floor;

    /// <summary>Reads it as of one L1 block.</summary>
    internal static Task<ValidatorSetSize> ReadAsync(
        IL1Client client, Address rollup, ulong block, CancellationToken cancellationToken) =>
        ReadAsync(client, rollup, block, ulong.MaxValue, cancellationToken);

    /// <summary>The same for a contract that a customer has named, of which only so many validators are read.</summary>
    internal static async Task<ValidatorSetSize> ReadAsync(
        IL1Client client, Address rollup, ulong block, ulong most, CancellationToken cancellationToken)
    {
        PinnedViews views = new(client, rollup, BlockTag.Of(block), cancellationToken);
        ulong floor = !ContractVersions.Of(await views.ReadAsync(RollupAbi.Version).ConfigureAwait(false)).IsGoverned
            ? await views.ReadAsync(RollupAbi.CommitteeSize).ConfigureAwait(false)
            : (ulong)await views.ReadAsync(RollupAbi.Term((ulong)RollupTerm.MinCommittee)).ConfigureAwait(false);
        ulong count = await views.ReadAsync(RollupAbi.ValidatorCount).ConfigureAwait(false);
        ulong changes = await views.ReadAsync(RollupAbi.PendingChanges).ConfigureAwait(false);
        if (changes > 0 && count > most)
        {
            throw new L1Exception(
                new L1Failure.Unavailable($"The set has more than the {most} validators that are read."));
        }

        // The contract does not list its queue. Exits show in the members' statuses, and the other changes are joins.
        // The queue is applied in order, so these joins take effect before an exit that is requested now.
        ulong exits = 0;
        for (ulong index = 0; index < count && exits < changes; index++)
        {
            Address member = await views.ReadAsync(RollupAbi.ValidatorAt(index)).ConfigureAwait(false);
            RegisteredValidator validator =
                await RegisteredValidator.ReadAsync(client, rollup, member, cancellationToken).ConfigureAwait(false);

            exits += validator.Status == RegistrationStatus.Active ? 0UL : 1UL;
        }

        return new ValidatorSetSize(count - exits + (changes - exits), floor);
    }
}
