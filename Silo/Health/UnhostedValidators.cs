using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Grains.Validators;
using Cloud.Network.Node;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;
using static System.FormattableString;

namespace Cloud.Silo.Health;

/// <summary>Raises an alarm for the cluster's members of the committee whose keys no running silo has.</summary>
/// <param name="deployed">The validators of the deployment, if this installation made it.</param>
/// <param name="keys">This process's keys.</param>
/// <param name="holders">The other silos' keys.</param>
/// <param name="committees">The committees.</param>
/// <param name="rollup">Has the timetable.</param>
/// <param name="alarms">Gets the alarm.</param>
/// <param name="time">The clock.</param>
/// <param name="peers">Hears a validator that has moved to another installation.</param>
internal sealed class UnhostedValidators(
    ImmutableArray<Address> deployed,
    IValidatorKeys keys,
    KeyHolders holders,
    ICommittees committees,
    RollupSettings rollup,
    AlarmRegistry alarms,
    TimeProvider time,
    PeerNetwork? peers = null) : IDutyService
{
    private const int MaxNamed = 8;
    private const int SilentSlots = 3;

    private Address[] _before = [];

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops() =>
        [DutyLoop.Every("watch-keys", rollup.Timetable.Consensus.Timing.L1Slot, time, Check)];

    private void Check()
    {
        // Twice in a row, because a silo's metadata arrives a moment after the silo.
        Address[] now = Find();
        Address[] unhosted = [.. now.Intersect(_before)];
        string named = string.Join(", ", unhosted.Take(MaxNamed));
        alarms.Update(
            NodeAlarms.ValidatorWithoutSilo,
            unhosted.Length == 0
                ? null
                : Invariant($"No running silo has the key of {unhosted.Length} of the validators: {named}."));
        _before = now;
    }

    private Address[] Find()
    {
        ConsensusTimetable timetable = rollup.Timetable.Consensus;
        DateTimeOffset now = time.GetUtcNow();
        DateTimeOffset since = now - (timetable.Timing.Slot * SilentSlots);
        ImmutableHashSet<Address> own = holders.Known.Union(deployed);
        return committees.Known(timetable.BuildingSlotAt(now) ?? 0) is SlotCommittee.Known known
            ? [.. known.Committee.Members.Where(member =>
                own.Contains(member) && !keys.IsInCluster(member) && !(peers?.Gossip.HeardAt(member) > since))]
            : [];
    }
}
