using Cloud.Protocol.Inputs;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Alarms;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.L1;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using static System.FormattableString;

namespace Cloud.Silo.Health;

/// <summary>Finds a slashing whose event L1's endpoint has left out. Not thread-safe.</summary>
/// <remarks>It reads the operator's stakes once an epoch. Within one registration only a slashing lowers one.</remarks>
internal sealed class StakeFalls(IL1Client client, Address rollup, RollupClock clock, AlarmRegistry alarms)
{
    private const ulong WeekSeconds = 7 * 24 * 3600;

    private readonly Dictionary<Address, Reading> _last = [];
    private readonly Dictionary<Address, (Reading Before, Reading After)> _falls = [];

    private ulong EpochSeconds => (ulong)clock.EpochSlots * clock.SlotDuration;

    /// <summary>Reads the stakes that are due, and raises and clears the alarms.</summary>
    /// <param name="head">The newest block whose events were read.</param>
    /// <param name="recent">The recent events of all validators.</param>
    /// <param name="own">The validators that this installation runs.</param>
    /// <param name="token">Ends the wait.</param>
    public async Task ObserveAsync(
        L1Block head, IReadOnlyCollection<StakeEvent> recent, IEnumerable<Address> own, CancellationToken token)
    {
        foreach (Address validator in own)
        {
            Reading? last = _last.GetValueOrDefault(validator);
            if (head.Timestamp < last?.Timestamp + EpochSeconds)
            {
                continue;
            }

            if (!(await RegisteredValidator.ReadAtAsync(client, rollup, validator, BlockTag.Of(head.Number), token)
                .ConfigureAwait(false)).TryGet(out RegisteredValidator? state, out _))
            {
                // The next poll asks again, and the alarms of L1 name the cause.
                break;
            }

            Reading now = _last[validator] = new Reading(head.Number, head.Timestamp, state);
            if (last is not null && state.Stake < last.State.Stake && IsOneRegistration(last, now))
            {
                _falls[validator] = (last, now);
            }
        }

        foreach ((Address validator, (Reading before, Reading after)) in _falls)
        {
            // The stake is back after a reorganisation, and an event raises the alarm with its evidence.
            bool isOver = head.Timestamp > after.Timestamp + WeekSeconds
                || _last[validator].State.Stake >= before.State.Stake
                || recent.Any(one =>
                    one.Validator == validator && !one.Amount.IsZero && one.Block.Number > before.Block);
            alarms.Update(StakeAlarms.Slashed, isOver ? null : CauseOf(before, after), $"{validator}");
            if (isOver)
            {
                _falls.Remove(validator);
            }
        }
    }

    private static string CauseOf(Reading before, Reading after) =>
        $"Validator {after.State.Address} has lost {EtherAmount.Text(before.State.Stake - after.State.Stake)} "
        + Invariant($"between the L1 blocks {before.Block} and {after.Block}. ")
        + "L1's endpoint has left out the event, so look for the evidence at another one.";

    /// <summary>Whether the stake cannot have been withdrawn in between. The next one may be smaller.</summary>
    private bool IsOneRegistration(Reading before, Reading after)
    {
        // The contract's least exit delay. Readings are so far apart only after an outage.
        ulong exitSeconds = (clock.CommitteeLag + clock.ProofWindow + 2UL) * EpochSeconds;
        return after.Timestamp - before.Timestamp < exitSeconds && IsBound(before.State) && IsBound(after.State);

        bool IsBound(RegisteredValidator state) => state.Status != RegistrationStatus.None
            && !(state.WithdrawableAt?.ToUnixTimeSeconds() <= (long)after.Timestamp);
    }

    private sealed record Reading(ulong Block, ulong Timestamp, RegisteredValidator State);
}
