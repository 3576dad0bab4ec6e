using Cloud.Deployment.Governance;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;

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
        ulong floor = !ContractVersions.Of(await views.NumberAsync("VERSION").ConfigureAwait(false)).IsGoverned
            ? await views.NumberAsync("committeeSize").ConfigureAwait(false)
            : await views.NumberAsync("term", (ulong)RollupTerm.MinCommittee).ConfigureAwait(false);
        ulong count = await views.NumberAsync("validatorCount").ConfigureAwait(false);
        ulong changes = await views.NumberAsync("pendingChanges").ConfigureAwait(false);
        if (changes > 0 && count > most)
        {
            throw new L1Exception(new L1Failure.Unavailable($"The set has more than the {most} validators that are read."));
        }

        // The contract does not list its queue. Exits show in the members' statuses, and the other changes are joins.
        // The queue is applied in order, so these joins take effect before an exit that is requested now.
        ulong exits = 0;
        for (ulong index = 0; index < count && exits < changes; index++)
        {
            Bytes word = await views.CallAsync(RollupCalls.Query("validatorAt", index)).ConfigureAwait(false);
            Address member = new AbiReader(word.Span).Address();
            RegisteredValidator validator =
                await RegisteredValidator.ReadAsync(client, rollup, member, cancellationToken).ConfigureAwait(false);

            exits += validator.Status == RegistrationStatus.Active ? 0UL : 1UL;
        }

        return new ValidatorSetSize(count - exits + (changes - exits), floor);
    }
}
