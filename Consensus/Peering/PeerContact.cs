using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;

namespace Cloud.Consensus.Peering;

/// <summary>Tells a slot that nobody has ended from one whose end this node has missed. Thread-safe.</summary>
internal sealed class PeerContact(
    PeerOptions options, RollupSettings rollup, IValidatorKeys keys, ICommittees committees, TimeProvider time)
{
    // In sync intervals: the longest gap between two statuses, and the time in which peers send what is missing.
    private const double LongestGap = 2.5;
    private const double Repair = 3;

    private readonly Lock _gate = new();
    private DateTimeOffset _statusAt;
    private DateTimeOffset _steadySince;
    private DateTimeOffset _levelAt;
    private DateTimeOffset? _firstAskedAt;
    private volatile bool _hasSynced;

    /// <summary>Whether peers have had the time, once since the start, to fill the gossip pool.</summary>
    internal bool HasSynced => _hasSynced;

    /// <summary>Whether the node depends on peers, and has lost them or has not caught up with them again.</summary>
    /// <remarks>It ends after the time in which a slot can be locked, so that broken promises are reported.</remarks>
    internal bool IsBehind
    {
        get
        {
            DateTimeOffset now = time.GetUtcNow();
            ConsensusTiming timing = rollup.Timetable.Consensus.Timing;
            TimeSpan patience = timing.Slot * (timing.InclusionWindow + (int)ConsensusTimetable.LateSlots);
            lock (_gate)
            {
                _firstAskedAt ??= now;
                if (IsRecent(_levelAt, now) || (now - _levelAt > patience && now - _firstAskedAt > patience))
                {
                    return false;
                }
            }

            return NeedsPeers(rollup.Timetable.Consensus.BuildingSlotAt(now) ?? 0);
        }
    }

    /// <summary>A member or a dialed peer has sent its status.</summary>
    /// <param name="isLevel">Whether the replica is as far as its peers.</param>
    internal void OnStatus(Func<bool> isLevel)
    {
        DateTimeOffset now = time.GetUtcNow();
        lock (_gate)
        {
            _steadySince = IsRecent(_statusAt, now) ? _steadySince : now;
            _statusAt = now;
            bool isRepaired = now - _steadySince >= options.SyncInterval * Repair;
            _hasSynced |= isRepaired;
            _levelAt = IsRecent(_levelAt, now) || (isRepaired && isLevel()) ? now : _levelAt;
        }
    }

    private bool IsRecent(DateTimeOffset at, DateTimeOffset now) => now - at <= options.SyncInterval * LongestGap;

    private bool NeedsPeers(ulong slot) =>
        keys.Validators.IsEmpty ? options.Dials
        : committees.Known(slot) is SlotCommittee.Known { Committee: var committee }
            ? committee.Members.Count(member => keys.Find(member) is not null) < committee.Quorum
            : options.Dials || keys.Validators.Length < Quorum.Of(rollup.Committees.CommitteeSize);
}
