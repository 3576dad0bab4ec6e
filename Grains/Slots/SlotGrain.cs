using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Faults;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Grains.State;
using Cloud.Grains.Tallies;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Faults;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;
using Cloud.Protocol.Voting;
using Cloud.Replica.Work;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Placement;

namespace Cloud.Grains.Slots;

/// <summary>Holds a <see cref="SlotTally"/> and the list of the silos that take part, and tells them by direct call what must not be lost.</summary>
[Reentrant]
[RandomPlacement]
[CollectionAgeLimit(Minutes = 3)]
internal sealed partial class SlotGrain(
    [PersistentState(GrainStates.Tally, GrainStates.Storage)] IPersistentState<TallyState> state,
    RollupSettings rollup,
    PipelineOptions options,
    ICommittees committees,
    IWorkRunner work,
    DutyRunner duties,
    TimeProvider time,
    ILogger<SlotGrain> logger) : Grain, ISlotGrain
{
    /// <summary>A silo that has not entered for so long, several heartbeats, is not named to the others any more.</summary>
    private static readonly TimeSpan Presence = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, (ISiloFeed Feed, DateTimeOffset EnteredAt)> _silos = new(StringComparer.Ordinal);
    private readonly SortedDictionary<uint, List<ChunkNotice>> _chunks = [];
    private readonly SortedDictionary<uint, ChunkCertificate> _certificates = [];
    private ulong _slot;
    private bool _isPosition;
    private SlotTally? _tally;
    private StoredSlot? _stored;
    private IGrainTimer? _end;

    private RollupGrains Grains => field ??= new RollupGrains(GrainFactory, rollup.Context.Rollup);

    private DateTimeOffset Now => time.GetUtcNow();

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _isPosition = GrainKeys.TryReadNumber(this.GetPrimaryKeyString(), out Address of, out _slot) && of == rollup.Context.Rollup && _slot <= long.MaxValue;
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) =>
        reason.ReasonCode == DeactivationReasonCode.ActivationIdle ? ClearAsync(cancellationToken) : Task.CompletedTask;

    public async Task Expire()
    {
        await ClearAsync(CancellationToken.None);
        if (!state.RecordExists && !IsNeeded())
        {
            DeactivateOnIdle();
        }
    }

    public async Task<SlotView?> Enter(string silo, ISiloFeed feed)
    {
        if (await Tally() is null)
        {
            return null;
        }

        if (_silos.Count < FeedLimits.MaxSilos || _silos.ContainsKey(silo))
        {
            _silos[silo] = (feed, Now);
        }

        return await View();
    }

    public Task Announce(ChunkNotice notice)
    {
        if (!_isPosition || notice.Slot != _slot || notice.Index >= (uint)rollup.Timetable.Consensus.Timing.MaxChunksPerSlot)
        {
            return Task.CompletedTask;
        }

        if (!_chunks.TryGetValue(notice.Index, out List<ChunkNotice>? known))
        {
            _chunks.Add(notice.Index, known = []);
        }

        if (!known.Exists(other => other.ChunkHash == notice.ChunkHash) && known.Count < PoolCaps.Default.ChunksPerPosition)
        {
            known.Add(notice);
        }

        Tell(feed => feed.Announce(notice));
        return Task.CompletedTask;
    }

    public async Task Certified(ChunkCertificate certificate)
    {
        // Checked before it is kept: one that is none would keep the chunk's own out.
        if (certificate.Slot == _slot && certificate.Index < (uint)rollup.Timetable.Consensus.Timing.MaxChunksPerSlot && !_certificates.ContainsKey(certificate.Index)
            && await Tally() is { } tally && certificate.Producer == tally.Proposer
            && await work.Run(() => certificate.Check(rollup.Domains, tally.Committee)) is CertificateCheck.Valid && _certificates.TryAdd(certificate.Index, certificate))
        {
            Tell(feed => feed.Certified(certificate));
        }
    }

    public Task Certified(FlashblockCertificate certificate)
    {
        if (_isPosition && certificate.Slot == _slot)
        {
            Tell(feed => feed.Certified(certificate));
        }

        return Task.CompletedTask;
    }

    public async Task<SlotView?> View()
    {
        if (await Tally() is not { } tally)
        {
            return null;
        }

        // A write that has failed is repeated with the next heartbeat.
        if (_stored!.IsBehind)
        {
            duties.Start(DutyKind.Tally, _slot, () => CountAsync(tally, [], null));
        }

        TellNews(tally);
        ImmutableArray<MemberAttendance> members = tally.Attendance;
        ImmutableArray<Address> missing =
            [.. members.Where(one => one.Attendance is Attendance.Missed or Attendance.Other).Select(one => one.Member)];
        return new SlotView(
            _slot,
            tally.Proposer,
            [.. _chunks.Values.SelectMany(notices => notices)],
            [.. _certificates.Values],
            tally.Checkpoint is { } closed ? new CheckpointProposal(rollup.Context, closed, default) : null,
            tally.SignOff,
            members.Length - missing.Length,
            missing)
        {
            Lock = _lock ?? FindInBacklog(),
            Votes = [.. _told.Where(static told => told is Ballot or ViewCertificate)],
            Silos =
            [
                .. _silos.Where(silo => Now - silo.Value.EnteredAt < Presence)
                    .Select(silo => new SiloPeer(silo.Key, silo.Value.Feed)),
            ],
        };
    }

    /// <summary>The tally; null where the key is no slot, or its committee is not known now.</summary>
    private async ValueTask<SlotTally?> Tally()
    {
        // Calls interleave: another one may make the tally while this one waits for the committee.
        if (_tally is not null || !_isPosition || !rollup.IsNear(_slot, Now)
            || await committees.OfSlot(_slot) is not Committee committee || _tally is not null)
        {
            return _tally;
        }

        DateTimeOffset deadline = rollup.Timetable.Consensus.AttestationDeadline(_slot);
        SlotTally tally = new(rollup.Context, _slot, committee, deadline, rollup.LocksNameBlobs);
        StoredSlot stored = new(state, tally, rollup.Domains, time, logger);
        stored.Restore();
        if (deadline > Now)
        {
            // When attesting is over, what became of the slot is noted. Its chunks are pulled until then.
            _end = this.RegisterGrainTimer(
                ReportAsync,
                new GrainTimerCreationOptions(deadline - Now, Timeout.InfiniteTimeSpan) { Interleave = true, KeepAlive = true });
        }

        (_tally, _stored) = (tally, stored);
        return tally;
    }

    // After a reorganisation, lock votes and a late publication both need the stored certificate.
    private bool IsNeeded() =>
        _isPosition && TallyRetention.IsNeeded(ServiceProvider, rollup, _slot, Now, static view => view.SettledSlot);

    private async Task ClearAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (state.RecordExists && _isPosition && !IsNeeded())
            {
                await state.ClearStateAsync(cancellationToken);
            }
        }
        catch (Exception exception)
        {
            // It stays, and costs its room.
            LogNotCleared(logger, exception, _slot);
        }
    }

    /// <summary>Has the tallies of a slot and of its chunks clear what they no longer need.</summary>
    private void ExpireAll(ulong slot)
    {
        duties.Start(DutyKind.Cleanup, slot, () => Grains.Slot(slot).Expire());
        for (uint chunk = 0; chunk < (uint)rollup.Timetable.Consensus.Timing.MaxChunksPerSlot; chunk++)
        {
            duties.Start(DutyKind.Cleanup, slot, () => Grains.Chunk(slot, chunk).Expire());
        }
    }

    private Task ExpireIfNeedless()
    {
        if (!IsNeeded())
        {
            ExpireAll(_slot);
        }

        return Task.CompletedTask;
    }

    [LoggerMessage(3, LogLevel.Information, "What is stored of slot {Slot} could not be removed")]
    private static partial void LogNotCleared(ILogger logger, Exception exception, ulong slot);

    /// <summary>The lock that this silo has heard of. A restored database may lack it.</summary>
    private LockCertificate? FindInBacklog() =>
        ServiceProvider.GetService<LocalReplica>()?.Started is { Options.Chain.BacklogSlots: > 0 } replica
            ? replica.View.Locks.LastOrDefault(held => held.Checkpoint.Slot == _slot)
            : null;

    private void Tell(Func<ISiloFeed, Task> call)
    {
        foreach ((ISiloFeed silo, _) in _silos.Values)
        {
            duties.Start(DutyKind.Notify, _slot, () => call(silo));
        }
    }

    /// <summary>Deletes old tallies, including those that a dead silo left behind.</summary>
    private async Task ExpireBefore(ulong slot)
    {
        await Task.Delay(options.Stagger, time);
        while (slot > 0 && Now < rollup.Timetable.Consensus.InclusionEnd(slot))
        {
            slot--;
        }

        // A slot's own tally outlives those of its chunks, until its checkpoint is settled.
        if (ServiceProvider.GetService<LocalReplica>()?.Node.View.SettledSlot is { } settled)
        {
            duties.Start(DutyKind.Cleanup, settled, () => Grains.Slot(settled).Expire());
        }

        // Once when its time on L1 is over, and once more for a slot that has got there late.
        ExpireAll(slot);
        ExpireAll(slot - Math.Min(slot, ConsensusTimetable.LateSlots + 1));
    }

    private async Task ReportAsync(CancellationToken cancellationToken)
    {
        _end?.Dispose();
        _end = null;
        if (await Tally() is not { } tally)
        {
            return;
        }

        if (_chunks.Count == 0 && !tally.Views.Any() && options.LongestRest > TimeSpan.Zero)
        {
            // The chain rested, as it may: nobody has missed anything.
            return;
        }

        duties.Start(DutyKind.Cleanup, _slot, () => ExpireBefore(_slot));
        if (_chunks.Count > 0 || tally.Views.Any())
        {
            // The chain may rest after this slot, and then no later one clears it. The timer ends with the activation.
            TimeSpan period = rollup.Timetable.Consensus.Timing.Slot * ConsensusTimetable.LateSlots;
            _ = this.RegisterGrainTimer(
                ExpireIfNeedless, new GrainTimerCreationOptions(period, period) { Interleave = true, KeepAlive = true });
        }

        // A slot that a later proposal had to close counts against its proposer.
        bool isEnded = tally.Views.Select(static known => known.Proposal)
            .Concat(tally.Offers.Select(static offer => offer.Proposal))
            .Any(static one => one.IsLast && (one.View.Index > 0 || one.Checkpoints.Any(own => own.Slot == one.View.Slot)));
        SlotResult result = isEnded ? (tally.SignOff is null ? SlotResult.CheckpointUnvalidated : SlotResult.CheckpointValid)
            : _chunks.Count > 0 || tally.SignOff is not null ? SlotResult.CheckpointMissed
            : SlotResult.ChunksMissed;
        await Grains.Slasher().Note(new SlotReport(
            _slot,
            tally.Proposer,
            result,
            [.. tally.Attendance.Select(member => new MemberReport(member.Member, member.Attendance, member.At))]));
    }
}
