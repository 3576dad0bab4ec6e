using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Faults;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Grains.State;
using Cloud.Grains.Tallies;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Faults;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;
using Cloud.Replica.Views;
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
internal sealed class SlotGrain(
    [PersistentState(GrainStates.Tally, GrainStates.Storage)] IPersistentState<TallyState> state,
    RollupSettings rollup,
    PipelineOptions options,
    ICommittees committees,
    IWorkRunner work,
    TimeProvider time,
    ILogger<SlotGrain> logger) : TallyGrain<SlotTally, CheckpointProposal, CheckpointAttestation, CheckpointCertificate>(state, rollup, committees, work, time, logger), ISlotGrain
{
    /// <summary>A silo that has not entered for so long, several heartbeats, is not named to the others any more.</summary>
    private static readonly TimeSpan Presence = TimeSpan.FromSeconds(2);

    private readonly IWorkRunner _work = work;
    private readonly TimeProvider _time = time;
    private readonly Dictionary<string, (ISiloFeed Feed, DateTimeOffset EnteredAt)> _silos = new(StringComparer.Ordinal);
    private readonly SortedDictionary<uint, List<ChunkNotice>> _chunks = [];
    private readonly SortedDictionary<uint, ChunkCertificate> _certificates = [];
    private ulong _slot;
    private bool _isPosition;
    private IGrainTimer? _end;

    private protected override ulong Slot => _slot;

    private protected override bool IsPosition => _isPosition;

    private protected override string Position => $"Slot {_slot}";

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _isPosition = GrainKeys.TryReadNumber(this.GetPrimaryKeyString(), out Address of, out _slot) && of == Rollup.Context.Rollup && _slot <= long.MaxValue;
        return Task.CompletedTask;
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
        if (!_isPosition || notice.Slot != _slot || notice.Index >= (uint)Rollup.Timetable.Consensus.Timing.MaxChunksPerSlot)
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
        if (certificate.Slot == _slot && certificate.Index < (uint)Rollup.Timetable.Consensus.Timing.MaxChunksPerSlot && !_certificates.ContainsKey(certificate.Index)
            && await Tally() is { } tally && certificate.Producer == tally.Proposer
            && await _work.Run(() => certificate.Check(Rollup.Domains, tally.Committee)) is CertificateCheck.Valid && _certificates.TryAdd(certificate.Index, certificate))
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

    public async Task<CheckpointCertificate?> Keep(CheckpointCertificate certificate)
    {
        if (await StoredCertificate() is { } stored)
        {
            return stored;
        }

        return certificate.Slot == _slot && certificate.Attestation == AttestationKind.Executed
            && await Tally() is { } tally
            && await _work.Run(() => certificate.Check(Rollup.Domains, tally.Committee)) is CertificateCheck.Valid
            ? await StoredCertificate(certificate)
            : null;
    }

    public async Task Remind(CheckpointProposal proposal, CheckpointCertificate certificate)
    {
        // A quorum has signed it, so it came in time.
        if (certificate.CheckpointHash == proposal.Header.Hash && await Keep(certificate) is not null && await Tally() is { } tally
            && !tally.Proposals.Any(known => known.Header.Hash == proposal.Header.Hash))
        {
            DateTimeOffset now = Now;
            Take(tally, proposal, await _work.Run(() => Rollup.Validator.Revalidate(proposal, tally.Committee, now)));
        }
    }

    public async Task<SlotView?> View()
    {
        if (await Tally() is not { } tally)
        {
            return null;
        }

        // The stored one comes first: it is in the blobs that a lock names.
        CheckpointCertificate? certificate = Kept ?? tally.Certificate(AttestationKind.Executed);
        return new SlotView(
            _slot,
            tally.Proposer,
            [.. _chunks.Values.SelectMany(notices => notices)],
            [.. _certificates.Values],
            tally.Proposals.FirstOrDefault(proposal => proposal.Header.Hash == certificate?.CheckpointHash) ?? tally.Proposal,
            certificate,
            tally.Signers(AttestationKind.Executed),
            tally.Missing(AttestationKind.Executed))
        {
            Lock = LockOf(tally) ?? FindInBacklog(),
            Silos = [.. _silos.Where(silo => Now - silo.Value.EnteredAt < Presence).Select(silo => new SiloPeer(silo.Key, silo.Value.Feed))],
        };
    }

    public async Task<LockCertificate?> FindLock() => await Tally() is { } tally ? LockOf(tally) : null;

    // After a reorg, lock votes and a late publication both need the stored certificate.
    private protected override ulong? NeedlessThrough(ReplicaView view) => view.SettledSlot;

    // Without the slot's committee the stored lock cannot be read.
    private protected override async ValueTask<bool> MayBeInBacklog(bool mayCall) =>
        await Tally() is null || FindInBacklog() is not null;

    private protected override AttestationKind KindOf(CheckpointAttestation attestation) => attestation.Attestation;

    private protected override AttestationKind KindOf(CheckpointCertificate certificate) => certificate.Attestation;

    private protected override SlotTally New(Committee committee) => new(
        Rollup.Context,
        _slot,
        committee.ProposerAt(_slot),
        committee,
        deadline: Rollup.Timetable.Consensus.AttestationDeadline(_slot))
    {
        LocksNameBlobs = Rollup.LocksNameBlobs,
    };

    private protected override Validity Validate(CheckpointProposal proposal, SlotCommittee committee, DateTimeOffset now) =>
        proposal.IsClosing && committee is SlotCommittee.Known known
            ? Rollup.Validator.Revalidate(proposal, known.Committee, now)
            : Rollup.Validator.Validate(proposal, committee, now);

    private protected override Validity Validate(CheckpointAttestation attestation, SlotCommittee committee, DateTimeOffset now) =>
        Rollup.Validator.Validate(attestation, committee, now);

    private protected override async ValueTask<MessageReply?> RefusalOf(CheckpointProposal proposal, Validity validity)
    {
        if (validity is not Validity.Accepted || proposal.LastChunk is not { } lastChunk || lastChunk.Header.Slot != _slot)
        {
            return null;
        }

        // Its grain decides about the chunk; a second one of its position is evidence there.
        MessageReply reply = await Grains.Chunk(_slot, lastChunk.Header.Index).Propose(lastChunk);
        return reply.Outcome switch
        {
            MessageOutcome.Equivocation => new MessageReply(MessageOutcome.Rejected, nameof(RejectReason.LastChunkEquivocates)),
            MessageOutcome.OverCap => new MessageReply(MessageOutcome.Rejected, nameof(RejectReason.LastChunkOverCap)),
            _ when reply == Replies.BodiesMissing => reply,
            _ => null,
        };
    }

    private protected override void Added(CheckpointProposal proposal, ProposalOutcome outcome)
    {
        if (outcome is ProposalOutcome.Accepted or ProposalOutcome.Duplicate or ProposalOutcome.Equivocation)
        {
            // A second one too: every silo shall know that the proposer signed two.
            Tell(feed => feed.Proposed(proposal));
        }
    }

    private protected override void Certified(SlotTally tally, CheckpointCertificate certificate)
    {
        if (certificate.Attestation == AttestationKind.Executed)
        {
            Tell(feed => feed.Certified(certificate));
        }
        else if (certificate.Attestation == AttestationKind.Locked && LockOf(tally) is { } held)
        {
            Tell(feed => feed.Locked(held));
        }
    }

    private protected override void Restored(IReadOnlyList<CheckpointProposal> proposals)
    {
        // When attesting is over, what became of the slot is noted. Its chunks are pulled until then.
        TimeSpan left = Rollup.Timetable.Consensus.AttestationDeadline(_slot) - Now;
        if (left > TimeSpan.Zero)
        {
            _end = this.RegisterGrainTimer(ReportAsync, new GrainTimerCreationOptions(left, Timeout.InfiniteTimeSpan) { Interleave = true, KeepAlive = true });
        }
    }

    private static LockCertificate? LockOf(SlotTally tally) =>
        tally.Certificate(AttestationKind.Locked) is { } votes && tally.Proposals.FirstOrDefault(proposal => proposal.Header.Hash == votes.CheckpointHash) is { } proposal
            ? new LockCertificate(votes.Context, proposal.Header, votes.Signers) { Data = votes.Data }
            : null;

    /// <summary>The lock that this silo has heard of. A failed write may have kept it from the store.</summary>
    private LockCertificate? FindInBacklog() =>
        ServiceProvider.GetService<LocalReplica>()?.Started is { Options.Chain.BacklogSlots: > 0 } replica
            ? replica.View.Locks.LastOrDefault(held => held.Checkpoint.Slot == _slot)
            : null;

    private void Tell(Func<ISiloFeed, Task> call)
    {
        foreach ((ISiloFeed silo, _) in _silos.Values)
        {
            Duties.Start(DutyKind.Notify, _slot, () => call(silo));
        }
    }

    /// <summary>Positions that a silo held when it ended have nobody who forgets them.</summary>
    private async Task ExpireBefore(ulong slot)
    {
        await Task.Delay(options.Stagger, _time);
        while (slot > 0 && Now < Rollup.Timetable.Consensus.InclusionEnd(slot))
        {
            slot--;
        }

        // A slot's own tally outlives those of its chunks, until its checkpoint is settled.
        if (ServiceProvider.GetService<LocalReplica>()?.Node.View.SettledSlot is { } settled)
        {
            Duties.Start(DutyKind.Cleanup, settled, () => Grains.Slot(settled).Expire());
        }

        // Once when its time on L1 is over, and once when nobody may post it late any more.
        foreach (ulong over in (ulong[])[slot, slot - Math.Min(slot, ConsensusTimetable.LateSlots + 1)])
        {
            Duties.Start(DutyKind.Cleanup, over, () => Grains.Slot(over).Expire());
            for (uint chunk = 0; chunk < (uint)Rollup.Timetable.Consensus.Timing.MaxChunksPerSlot; chunk++)
            {
                Duties.Start(DutyKind.Cleanup, over, () => Grains.Chunk(over, chunk).Expire());
            }
        }
    }

    private async Task ReportAsync(CancellationToken cancellationToken)
    {
        _end?.Dispose();
        _end = null;
        if (await Tally() is not { } tally)
        {
            return;
        }

        if (_chunks.Count == 0 && tally.Proposal is null && options.LongestRest > TimeSpan.Zero)
        {
            // The chain rested, as it may: nobody has missed anything.
            return;
        }

        Duties.Start(DutyKind.Cleanup, _slot, () => ExpireBefore(_slot));
        if (tally.Proposal is not null)
        {
            // The chain may rest after this slot, and then no later one clears it. The timer ends with the activation.
            TimeSpan period = Rollup.Timetable.Consensus.Timing.Slot * ConsensusTimetable.LateSlots;
            _ = this.RegisterGrainTimer(
                Expire, new GrainTimerCreationOptions(period, period) { Interleave = true, KeepAlive = true });
        }

        SlotResult result = tally.Proposal is { IsClosing: true } ? SlotResult.CheckpointMissed
            : tally.Certificate(AttestationKind.Executed) is not null ? SlotResult.CheckpointValid
            : tally.Proposal is not null ? SlotResult.CheckpointUnvalidated
            : _chunks.Count > 0 ? SlotResult.CheckpointMissed
            : SlotResult.ChunksMissed;
        await Grains.Slasher().Note(new SlotReport(
            _slot,
            tally.Proposer,
            result,
            [.. tally.AttendanceOf(AttestationKind.Executed).Select(member => new MemberReport(member.Member, member.Attendance, member.At))]));
    }
}
