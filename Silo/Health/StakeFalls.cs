using Cloud.Duties.Alarms;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;

namespace Cloud.Silo.Health;

/// <summary>Tells of a slashing whose event L1's endpoint has left out. Not thread-safe.</summary>
internal sealed class StakeFalls(StoredWatcher watcher, RollupClock clock, AlarmRegistry alarms)
{
    private readonly StakeAudit _audit = new(watcher);
    private readonly Dictionary<Address, ulong> _due = [];

    /// <summary>Audits each stake once an epoch, and raises and clears the alarms.</summary>
    /// <param name="head">The newest block whose events were read.</param>
    /// <param name="own">The validators that this installation runs.</param>
    /// <param name="token">Ends the wait.</param>
    /// <exception cref="IOException">L1's endpoints refuse the question.</exception>
    public async Task ObserveAsync(L1Block head, IReadOnlyCollection<Address> own, CancellationToken token)
    {
        foreach (Address gone in _due.Keys.Except(own).ToList())
        {
            _due.Remove(gone);
            alarms.Clear(StakeAlarms.Slashed, $"{gone}");
        }

        foreach (Address validator in own.Where(one => head.Timestamp >= _due.GetValueOrDefault(one)))
        {
            UInt256 hidden;
            try
            {
                hidden = await _audit.FindHiddenAsync(validator, head, token).ConfigureAwait(false);
            }
            catch (L1Exception exception)
            {
                // The alarms of L1 name an outage, but not one method that every endpoint refuses.
                if (exception.Failure is L1Failure.Refused { IsTransient: false })
                {
                    throw new IOException($"The stake of validator {validator} cannot be read. {exception.Message}");
                }

                break;
            }

            _due[validator] = head.Timestamp + ((ulong)clock.EpochSlots * clock.SlotDuration);
            alarms.Update(StakeAlarms.Slashed, hidden.IsZero ? null : CauseOf(validator, hidden), $"{validator}");
        }
    }

    private static string CauseOf(Address validator, UInt256 hidden) =>
        $"Validator {validator} has lost {EtherAmount.Text(hidden)}, and L1's endpoint has left out the event. Look "
        + "for the evidence at another one. Without the event, the alarm lasts until the stake is withdrawn.";
}
