using System.Collections.Immutable;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;
using Cloud.Replica.Verdicts;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Voting;

/// <summary>Keeps a process's validators voting: it gathers what the node knows, and has each decide anew.</summary>
/// <remarks>
/// It holds no rule, and runs in the silo's turns. A step follows each message, each change of the chain, and each
/// heartbeat, so nothing is lost if one of these is.
/// </remarks>
internal sealed partial class Agreement(
    VotingInbox inbox,
    VoterCalls voters,
    LockVoter locks,
    Adoptions adoptions,
    EpochCommittees epochs,
    CertificateBook certificates,
    Residents residents,
    IValidatorKeys keys,
    ISyncStatus sync,
    AgreementPulse pulse,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IVotingReplica> replica,
    DutyScope scope)
{
    private ImmutableHashSet<Hash256> _valid = [];
    private Dictionary<Hash256, DateTimeOffset> _refusedUntil = [];
    private ((Hash256 Ground, Hash256 Head, bool HasLapsed, bool IsSyncing) Chain, ulong Since)? _unchanged;

    private ConsensusTimetable Timetable => rollup.Timetable.Consensus;

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        for (long beatAt = 0; ;)
        {
            Task woken = pulse.Next();
            bool isBeat = beatAt == 0 || scope.Time.GetElapsedTime(beatAt) >= options.Heartbeat;
            beatAt = isBeat ? scope.Time.GetTimestamp() : beatAt;
            await StepAsync(isBeat);

            // The skip of a slot that has begun is due at its deadline, and the next proposer waits for it.
            TimeSpan beat = options.Heartbeat - scope.Time.GetElapsedTime(beatAt);
            Situation now = pulse.Now!;
            TimeSpan due = now.Begun.Any() ? now.DeadlineOf(now.OverdueBefore) - scope.Now : beat;
            await pulse.WaitAsync(woken, due < beat ? due + TimeSpan.FromTicks(1) : beat, cancellationToken);
        }
    }

    private async Task StepAsync(bool isBeat)
    {
        Situation now = await ObserveAsync(isBeat);
        ImmutableHashSet<Hash256> valid = residents.Validators.IsEmpty ? [] : await JudgeAsync(now);
        bool isNew = pulse.Now?.IsSameAs(now) != true || !valid.SetEquals(_valid);
        if (pulse.Now?.Building != now.Building)
        {
            LogSlot(scope.Logger, now.Building, now);
        }

        (pulse.Now, _valid) = (now, valid);
        voters.Ask(now, valid, isNew, isBeat);
        locks.Step(now, isBeat);
        adoptions.Step(now, valid, isBeat);
        if (isBeat && !residents.Validators.IsEmpty)
        {
            await ExplainAsync(now, valid);
        }

        foreach (IProposer proposer in residents.Proposers.Where(static proposer => proposer.AwaitsCheckpoint))
        {
            if (certificates.OfSlot(proposer.Slot) is { } certificate
                && await replica.Node.FindProposalAsync(proposer.Slot, certificate.CheckpointHash) is { } closed)
            {
                proposer.OnCertified(closed.Header, certificate);
            }
        }
    }

    private async Task<Situation> ObserveAsync(bool isBeat)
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

    /// <summary>The proposals of others, and those that a proposer here would make.</summary>
    private Proposal[] FindProposals(Situation now) =>
    [
        .. now.Offers,
        .. VotingRules.Drafts(now).Where(draft => now.CommitteeOf(draft.View.Slot) is { } committee
            && residents.Validators.ContainsKey(committee.ProposerAt(draft.View.Slot))),
    ];

    /// <summary>Logs once why a proposal has had no vote here for the time of a chunk.</summary>
    private async Task ExplainAsync(Situation now, ImmutableHashSet<Hash256> valid)
    {
        Proposal[] refused =
            [.. FindProposals(now).Where(one => !valid.Contains(one.Hash)).DistinctBy(one => one.Hash)];
        _refusedUntil = refused.ToDictionary(
            static one => one.Hash,
            one => _refusedUntil.GetValueOrDefault(one.Hash, scope.Now + Timetable.Timing.Chunk));
        foreach (Proposal proposal in refused.Where(one => _refusedUntil[one.Hash] <= scope.Now))
        {
            _refusedUntil[proposal.Hash] = DateTimeOffset.MaxValue;
            string fault = await replica.Node.FindFaultAsync(proposal, now.OverdueBefore)
                ?? "its chunks are not known to follow the order of the certified batches";
            LogNoVote(scope.Logger, proposal.View.Index, proposal.View.Slot, fault);
        }
    }

    /// <summary>The proposals and closed checkpoints whose content is valid here. A verdict for them stays.</summary>
    private async Task<ImmutableHashSet<Hash256>> JudgeAsync(Situation now)
    {
        Proposal[] proposals = FindProposals(now);
        CheckpointHeader[] closed = [.. now.Chain.Closed.Select(static one => one.Header)];
        ImmutableHashSet<Hash256> valid = _valid.Intersect(
            proposals.Select(static one => one.Hash).Concat(closed.Select(static one => one.Hash)));
        ImmutableArray<Proposal> open = [.. proposals.Where(one => !valid.Contains(one.Hash))];
        ImmutableArray<CheckpointHeader> unsigned = [.. closed.Where(one => !valid.Contains(one.Hash))];
        if (open.IsEmpty && unsigned.IsEmpty)
        {
            return valid;
        }

        valid = valid.Union(await replica.Node.FindValidAsync(open, unsigned, now.OverdueBefore));
        foreach (Proposal proposal in open.Where(one => rollup.Batches is not null && valid.Contains(one.Hash)))
        {
            foreach (CheckpointHeader header in proposal.Checkpoints)
            {
                valid = await replica.Node.CheckOrderAsync(header.Slot, header.BlockHash) is OrderVerdict.Follows
                    ? valid
                    : valid.Remove(proposal.Hash);
            }
        }

        return valid;
    }

    [LoggerMessage(8, LogLevel.Debug, "Slot {Slot} begins: {Situation}")]
    private static partial void LogSlot(ILogger logger, ulong slot, Situation situation);

    [LoggerMessage(6, LogLevel.Information, "The proposal of view {Index} in slot {Slot} gets no vote here: {Fault}")]
    private static partial void LogNoVote(ILogger logger, uint index, ulong slot, string fault);
}
