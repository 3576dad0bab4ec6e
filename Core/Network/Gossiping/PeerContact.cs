using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Network.Links;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;

namespace Cloud.Network.Gossiping;

/// <summary>Tells a slot that nobody has ended from one whose end this node has missed. Thread-safe.</summary>
internal sealed class PeerContact(
    PeerOptions options, RollupSettings rollup, IValidatorKeys keys, ICommittees committees, TimeProvider time)
{
    // In sync intervals: the longest gap between two statuses, and the time in which peers send what is missing.
    private const double LongestGap = 2.5;
    private const double Repair = 3;

    // In L1 blocks: half of the longest round of late votes, within which honest members reach each other.
    private const int HalfRound = 3;

    private readonly Lock _gate = new();
    private readonly Dictionary<Address, (DateTimeOffset Since, DateTimeOffset At)> _members = [];
    private (DateTimeOffset Since, DateTimeOffset At) _anyone;
    private DateTimeOffset _levelAt;
    private DateTimeOffset? _firstAskedAt;
    private volatile bool _hasSynced;

    /// <summary>Whether peers have had the time, once since the start, to fill the gossip pool.</summary>
    /// <remarks>One of f + 1 members is honest. A node with fewer waits until an honest one would have come.</remarks>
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

            return NeedsPeers(now);
        }
    }

    /// <summary>A member or a dialed peer has sent its status.</summary>
    /// <param name="member">Its validator key; null for none.</param>
    /// <param name="isLevel">Whether the replica is as far as its peers.</param>
    internal void OnStatus(Address? member, Func<bool> isLevel)
    {
        DateTimeOffset now = time.GetUtcNow();
        lock (_gate)
        {
            _anyone = Extend(_anyone);
            _levelAt = IsRecent(_levelAt, now) || (IsRepaired(_anyone) && isLevel()) ? now : _levelAt;
            if (!_hasSynced && member is { } key)
            {
                _members[key] = Extend(_members.GetValueOrDefault(key));
            }

            TimeSpan steady = now - _anyone.Since;
            _hasSynced = _hasSynced
                || (steady >= options.Timeout && steady >= rollup.Timetable.Consensus.Timing.L1Slot * HalfRound)
                || (CommitteeAt(now) is { } committee
                    && _members.Count(one => committee.IndexOf(one.Key) >= 0 && IsRepaired(one.Value))
                        > Quorum.MaxFaulty(committee.Size));
        }

        (DateTimeOffset Since, DateTimeOffset At) Extend((DateTimeOffset Since, DateTimeOffset At) statuses) =>
            (IsRecent(statuses.At, now) ? statuses.Since : now, now);
    }

    private bool IsRepaired((DateTimeOffset Since, DateTimeOffset At) statuses) =>
        statuses.At - statuses.Since >= options.SyncInterval * Repair;

    private Committee? CommitteeAt(DateTimeOffset now) =>
        (committees.Known(rollup.Timetable.Consensus.BuildingSlotAt(now) ?? 0) as SlotCommittee.Known)?.Committee;

    private bool IsRecent(DateTimeOffset at, DateTimeOffset now) => now - at <= options.SyncInterval * LongestGap;

    private bool NeedsPeers(DateTimeOffset now) =>
        keys.Validators.IsEmpty ? options.Dials
        : CommitteeAt(now) is { } committee
            ? committee.Members.Count(keys.IsInCluster) < committee.Quorum
            : options.Dials || keys.Validators.Length < Quorum.Of(rollup.Committees.CommitteeSize);
}
