using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties.Alarms;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using static System.FormattableString;

namespace Cloud.Network.Node;

/// <summary>Tells the operator when the node is cut off. Not thread-safe.</summary>
internal sealed class PeerAlarms(
    PeerRouter router,
    Gossip gossip,
    IValidatorKeys keys,
    RollupSettings rollup,
    PeerOptions options,
    ICommittees committees,
    AlarmRegistry alarms,
    TimeProvider time)
{
    // A member attests in each slot, or says that the slot has timed out, which can take the inclusion window.
    private const int SilentSlots = 2;
    private const int NamedMembers = 5;

    internal static readonly AlarmKind NoPeers = new(
        "no-peers",
        AlarmSeverity.Degraded,
        "Check the peers' URLs, the network between the nodes, and that the peers run. Name more than one peer.");

    private static readonly AlarmKind NoQuorum = new(
        "no-quorum",
        AlarmSeverity.Degraded,
        "Dial more members, or ask their operators to check their nodes. The chain waits for a quorum.");

    private DateTimeOffset? _aloneSince;
    private DateTimeOffset? _shortSince;

    internal async Task UpdateAsync()
    {
        DateTimeOffset now = time.GetUtcNow();
        bool isAlone = options.Dials && !router.HasPeers;
        _aloneSince = isAlone ? _aloneSince ?? now : null;
        string refused = router.LastRefusal is { } refusal ? $" The last link ended with {refusal}" : "";
        alarms.Update(NoPeers, now - _aloneSince > options.Timeout ? $"No peer is connected.{refused}" : null);

        // A new committee needs a while until each of its members is heard.
        TimeSpan window = rollup.Timetable.Consensus.Timing.Slot
            * (SilentSlots + rollup.Timetable.Consensus.Timing.InclusionWindow);
        string? cause = router.IsActive && !isAlone ? await FindShortageAsync(now - window) : null;
        _shortSince = cause is null ? null : _shortSince ?? now;
        alarms.Update(NoQuorum, now - _shortSince > window ? cause : null);
    }

    private async Task<string?> FindShortageAsync(DateTimeOffset since)
    {
        // A gateway does not see the keys of its own cluster.
        if ((keys.Validators.IsEmpty && !options.Dials)
            || rollup.Timetable.Consensus.BuildingSlotAt(time.GetUtcNow()) is not { } slot
            || await committees.OfSlot(slot) is not { } committee)
        {
            return null;
        }

        Address[] silent =
            [.. committee.Members.Where(key => !keys.IsInCluster(key) && !(gossip.HeardAt(key) > since))];
        int heard = committee.Size - silent.Length;
        return heard >= committee.Quorum
            ? null
            : Invariant($"This node hears {heard} of {committee.Size} members, and a quorum is {committee.Quorum}. ")
                + $"Among the silent are {string.Join(", ", silent.Take(NamedMembers))}.";
    }
}
