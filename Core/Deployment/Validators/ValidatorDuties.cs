using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Governance;
using Cloud.Settlement.L1;

namespace Cloud.Settlement.Deployment;

/// <summary>How long a validator must sign. It keeps its seats in the committees drawn before it left.</summary>
/// <param name="Validator">The validator.</param>
/// <param name="End">When its last seat is over; null unless it has left the set and still has its stake.</param>
/// <param name="MustSign">Whether it can have a seat, as of L1's newest block.</param>
internal sealed record ValidatorDuties(RegisteredValidator Validator, DateTimeOffset? End, bool MustSign)
{
    internal string Describe() => Validator.Describe() + (End is not { } end ? ""
        : MustSign ? $"; it must sign until {end:u}"
        : "; its last seat is over");

    internal static async Task<L1Result<ValidatorDuties>> ReadAsync(
        IL1Client client, Address rollup, Address address, CancellationToken cancellationToken)
    {
        if (!(await RegisteredValidator.ReadAsync(client, rollup, address, cancellationToken).ConfigureAwait(false))
            .TryGet(out RegisteredValidator? validator, out L1Failure? failure))
        {
            return new L1Result<ValidatorDuties>.Failed(failure);
        }

        PinnedViews views = new(client, rollup, BlockTag.Latest, cancellationToken);
        if (validator.WithdrawableAt is not { } unlock)
        {
            return views.Result(new ValidatorDuties(validator, null, validator.Status != RegistrationStatus.None));
        }

        // The set-up that removed it drew the first committee without it, which serves a lag later. The last slot
        // before that may be signed until its inclusion window ends.
        ulong lag = await views.NumberAsync("committeeLag").ConfigureAwait(false);
        ulong epoch = await views.NumberAsync("epochSlots").ConfigureAwait(false);
        ulong window = await views.NumberAsync("inclusionWindow").ConfigureAwait(false);
        ulong slot = await views.NumberAsync("slotDuration").ConfigureAwait(false);
        ulong delay = await views.NumberAsync("exitDelay").ConfigureAwait(false);
        ulong end = (ulong)unlock.ToUnixTimeSeconds() - delay + (((lag * epoch) + window) * slot);
        return (await client.GetBlockAsync(BlockTag.Latest, cancellationToken).ConfigureAwait(false))
            .Map(head => views.Result(new ValidatorDuties(
                validator, DateTimeOffset.FromUnixTimeSeconds((long)end), head is null || head.Timestamp < end)));
    }
}
