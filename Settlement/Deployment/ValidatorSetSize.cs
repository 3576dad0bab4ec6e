using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.L1;

namespace Cloud.Settlement.Deployment;

/// <summary>The size of the validator set after all queued joins and exits, beside the size of a committee.</summary>
/// <param name="Validators">Validators that stay in the set or join it.</param>
/// <param name="Committee">Members of a committee. The contract draws none from a smaller set.</param>
internal sealed record ValidatorSetSize(ulong Validators, ulong Committee)
{
    /// <summary>Whether committees are still drawn after one more exit.</summary>
    internal bool HasSpare => Validators > Committee;

    /// <summary>Reads it as of one L1 block.</summary>
    internal static async Task<L1Result<ValidatorSetSize>> ReadAsync(
        IL1Client client, Address rollup, ulong block, CancellationToken cancellationToken)
    {
        L1Failure? failure = null;
        ulong committee = await ReadNumberAsync("committeeSize").ConfigureAwait(false);
        ulong count = await ReadNumberAsync("validatorCount").ConfigureAwait(false);
        ulong changes = await ReadNumberAsync("pendingChanges").ConfigureAwait(false);

        // The contract does not list its queue. Exits show in the members' statuses, and the other changes are joins.
        // The queue is applied in order, so these joins take effect before an exit that is requested now.
        ulong exits = 0;
        for (ulong index = 0; index < count && exits < changes && failure is null; index++)
        {
            Bytes word = await CallAsync(RollupCalls.Query("validatorAt", index)).ConfigureAwait(false);
            Address member = new AbiReader(word.Span).Address();
            if (failure is null
                && (await RegisteredValidator.ReadAsync(client, rollup, member, cancellationToken)
                    .ConfigureAwait(false)).TryGet(out RegisteredValidator? validator, out failure)
                && validator.Status != RegistrationStatus.Active)
            {
                exits++;
            }
        }

        return failure is null
            ? new L1Result<ValidatorSetSize>.Ok(new ValidatorSetSize(count - exits + (changes - exits), committee))
            : new L1Result<ValidatorSetSize>.Failed(failure);

        async Task<ulong> ReadNumberAsync(string function)
        {
            Bytes word = await CallAsync(RollupCalls.Query(function)).ConfigureAwait(false);
            return new AbiReader(word.Span).UInt64();
        }

        // After a failure nothing more is asked, and the word is zero.
        async Task<Bytes> CallAsync(Bytes data)
        {
            if (failure is null
                && (await client.CallAsync(new L1Call(rollup, data), BlockTag.Of(block), cancellationToken)
                    .ConfigureAwait(false)).TryGet(out CallOutcome? outcome, out failure))
            {
                if (outcome is CallOutcome.Returned { Data: { Length: Hash256.Length } word })
                {
                    return word;
                }

                failure = new L1Failure.WrongVersion(rollup, RollupCalls.Version, null);
            }

            return new byte[Hash256.Length];
        }
    }
}
