using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Voting;

/// <summary>Gathers what the node knows into the facts that the voting rules read. Runs in the silo's turns.</summary>
internal sealed class SituationReader(
    VotingInbox inbox,
    EpochCommittees epochs,
    IValidatorKeys keys,
    ISyncStatus sync,
    AgreementPulse pulse,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IVotingReplica> replica,
    DutyScope scope)
{
    private ((Hash256 Ground, Hash256 Head, bool HasLapsed, bool IsSyncing) Chain, ulong Since)? _unchanged;

    private ConsensusTimetable Timetable => rollup.Timetable.Consensus;

    internal async Task<Situation> ReadAsync(bool isBeat)
    {
        // Read before the chain: a sync or a slot that ends in between must not vouch for an older chain.
        bool isSyncing = !replica.Node.Synced.IsCompleted;
        ulong? built = pulse.Built;

        // With a lock that names the blobs, L1 takes a checkpoint without any signature of its proposer.
        ChainStanding chain = await replica.Node.FindStandingAsync(rollup.LocksNameBlobs);
        DateTimeOffset time = scope.Now;
        ulong building = Timetable.BuildingSlotAt(time + ConsensusTimetable.ClockTolerance) ?? 0;
        ulong window = (ulong)Timetable.Timing.InclusionWindow;
        ulong begunOnL1 = Timetable.SlotAt(time) + 1 ?? 0;
        Situation now = new(Timetable, (ulong)rollup.Committees.SlotsPerEpoch)
        {
            Chain = chain,
            Building = building,
            WindowsOpenFrom = begunOnL1 - Math.Min(begunOnL1, window),
            ExpiredBefore = replica.Node.Options.Chain.Late is { IsPossible: true } late
                ? late.FirstOpen(building)
                : building - Math.Min(building, window + ConsensusTimetable.LateSlots),
            ListensSince = pulse.Now?.ListensSince ?? building,
            FirstAfterStart = Situation.FindFirstAfterStart(pulse.Now, building),
            IsSyncing = isSyncing,

            // Until then the journal that was set aside may still bring the certificates back.
            RepairedBefore = isSyncing ? 0 : options.RepairedBefore,
            IsOwnKey = keys.IsOwn,
            IsOnlyProcess = sync.IsOnlyProcess,
            Built = built,
            Waiting = pulse.Waiting,
        };
        (Hash256, Hash256, bool, bool) seen =
            (chain.Ground.Hash, now.Head, chain.LapsedBefore > chain.Unposted, isSyncing);
        _unchanged = _unchanged?.Chain == seen ? _unchanged : (seen, building);
        ulong first = chain.Closed.Select(static closed => closed.Header.Slot).Append(chain.NeededFrom).Min();
        var (drawn, gaps) = await epochs.FindAsync(Math.Max(first, now.ExpiredBefore), building, isBeat);
        now = now with { Committees = drawn, Gaps = gaps };
        ulong overdueBefore = now.FindOverdueBefore(time);
        inbox.Forget(chain, overdueBefore);
        return now with
        {
            Skips = inbox.Skips,
            Offers = inbox.Offers,
            OverdueBefore = overdueBefore,
            UnchangedSince = _unchanged!.Value.Since,
        };
    }
}
