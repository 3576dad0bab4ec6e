using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Consensus.Voting;
using Cloud.Duties;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Consensus.Feed;

/// <summary>Keeps the slots going: again and again the silo enters the running ones, and wakes their proposers wherever they live.</summary>
internal sealed class SlotHeartbeat(
    Residents residents,
    SiloAttester attester,
    CertificateBook certificates,
    VotingInbox votes,
    VoterCalls voters,
    Adoptions adoptions,
    AgreementPulse pulse,
    IValidatorKeys keys,
    IGossip gossip,
    IMembership membership,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IReplicaReader> replica,
    ICommittees committees,
    IValidators validators,
    ISlotTallies slotTallies,
    DutyScope scope)
{
    /// <summary>Beats for which a validator that answered from another silo is left alone: that silo looks after it, and its end is told.</summary>
    private const int BeatsElsewhere = 20;

    // Silos hear of a death one after the other: the first call for a proposer may still be sent to the dead one.
    private const int QuickBeats = 3;

    private readonly ConcurrentDictionary<Address, DateTimeOffset> _elsewhereUntil = new();

    // Only Task.WhenAny waits for it, and that would continue on the thread pool, outside a simulation, if it could
    // not continue at once. The beat itself goes on in the silo's turns.
    private TaskCompletionSource _hurry = new();

    /// <summary>A silo is gone: what was there has to wake elsewhere now, and not with the next beat. Safe for several threads.</summary>
    internal void Hurry()
    {
        _elsewhereUntil.Clear();
        Interlocked.Exchange(ref _hurry, new TaskCompletionSource()).TrySetResult();
    }

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        ConsensusTimetable consensus = rollup.Timetable.Consensus;
        int quick = 0;
        while (true)
        {
            // Who hurries while this beat runs wants another one.
            Task hurry = _hurry.Task;
            DateTimeOffset now = scope.Now;
            ulong slot = consensus.BuildingSlotAt(now) ?? 0;
            if (quick == QuickBeats)
            {
                await WakeProposerFirst(slot, cancellationToken);
            }

            List<Task<bool>> running = [Enter(slot)];
            ulong oldest = slot;
            while (oldest > 0 && now <= consensus.AttestationDeadline(oldest - 1))
            {
                // A slot before still collects attestations, in a grain that may have lost its list of silos.
                running.Add(Enter(--oldest));
            }

            scope.Runner.Start(DutyKind.Heartbeat, slot, () => Compare(running));

            foreach (ulong late in FindUndecided(slot).Where(late => late < oldest).Distinct())
            {
                scope.Runner.Start(DutyKind.Heartbeat, late, () => Enter(late));
            }

            DateTimeOffset ahead = consensus.FrameStart(slot + 1) - options.EnterAhead;
            if (now >= ahead)
            {
                scope.Runner.Start(DutyKind.Heartbeat, slot + 1, () => Enter(slot + 1));
            }

            membership.OnBeat();
            scope.Runner.Start(
                DutyKind.Activate, slot, () => WakeValidators(oldest, slot, now >= ahead ? slot + 1 : slot));
            TimeSpan beat = quick > 0 ? options.Heartbeat / QuickBeats : options.Heartbeat;
            TimeSpan wait = ahead > now && ahead - now < beat ? ahead - now : beat;
            await Task.WhenAny(Task.Delay(wait + TimeSpan.FromMilliseconds(1), scope.Time, cancellationToken), hurry);
            quick = hurry.IsCompleted ? QuickBeats : Math.Max(0, quick - 1);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Users wait for the proposer alone. A dozen other grains of a dead silo wake too, and want the same processors and database.</summary>
    private async Task WakeProposerFirst(ulong slot, CancellationToken cancellationToken)
    {
        if (committees.Known(slot) is SlotCommittee.Known known && known.Committee.ProposerAt(slot) is var proposer
            && keys.Find(proposer) is not null)
        {
            Task waking = scope.Runner.RunAsync(DutyKind.Activate, slot, () => Wake(proposer, slot));
            await Task.WhenAny(waking, Task.Delay(options.Heartbeat / QuickBeats, scope.Time, cancellationToken));
        }
    }

    /// <summary>The earlier slots whose tallies may have a certificate or a lock that this silo lacks.</summary>
    private IEnumerable<ulong> FindUndecided(ulong running)
    {
        ReplicaView view = replica.Node.View;
        ulong first = Math.Max(view.CheckpointedSlot + 1 ?? 0, replica.Node.RunAhead?.FirstUnlockedSlot ?? 0);
        first = Math.Max(first, running - Math.Min(running, ConsensusTimetable.LateSlots));
        IEnumerable<ulong> recent = Enumerable.Range(0, (int)(running - Math.Min(first, running)))
            .Select(offset => first + (ulong)offset);

        // A silo that has missed a certificate finds the chain from the members' commits, of which their skips tell,
        // and from each proposal the one before. All go where an offer leads, since that tally may have been cleared.
        IEnumerable<ulong> linked = view.Views.All.Select(static known => known.Proposal.Previous).OfType<ViewId>()
            .Where(previous => view.Views.Find(previous) is null).Select(static previous => previous.Slot)
            .Concat(voters.CommittedSlots.Concat(votes.Skips.CommittedSlots)
                .Where(slot => !(view.Views.Newest?.View.Slot > slot)))
            .Where(slot => slot > view.NeededFrom || view.NeededFrom == 0)
            .Concat(votes.Offers.Select(static offer => offer.Previous?.Slot).OfType<ulong>()
                .Where(slot => slot >= view.NeededFrom));
        return recent.Concat(linked).Concat(pulse.Now?.Chain.Closed.Select(static closed => closed.Header.Slot) ?? [])
            .Concat(pulse.Now?.Chain.Begun.Take(Proposal.MaxAdopted) ?? []);
    }

    private async Task Compare(List<Task<bool>> running)
    {
        bool[] isWhole = await Task.WhenAll(running);
        if (isWhole.All(static whole => whole))
        {
            membership.OnCaughtUp();
        }
    }

    /// <summary>Takes part in a slot, and catches up with what its grain has.</summary>
    /// <returns>Whether its chunks were here, but for the newest, which may be on its way.</returns>
    private async Task<bool> Enter(ulong slot)
    {
        SlotSnapshot? view = await slotTallies.Enter(slot).Within(options.CallTimeout, scope);
        if (view is null)
        {
            return false;
        }

        bool isWhole = view.Chunks.Count(notice => !replica.Node.View.HasChunk(slot, notice.Index)) <= 1
            || replica.Node.View.CheckpointedSlot >= slot;
        gossip.OnEntered(view);
        foreach (ChunkAnnouncement notice in view.Chunks)
        {
            attester.Consider(notice);
        }

        foreach (ChunkCertificate certificate in view.Certificates)
        {
            await certificates.Take(certificate);
        }

        await votes.TakeAsync(view.Votes.Concat(new object?[] { view.Certificate, view.Lock }.OfType<object>()));
        await RepeatCertificatesAsync(slot, view);
        await adoptions.RepeatAsync(slot, view.Chunks);
        return isWhole;
    }

    /// <summary>Rule 8: a tally lacks what its second activation has certified, and other silos ask only it.</summary>
    private Task RepeatCertificatesAsync(ulong slot, SlotSnapshot tally)
    {
        ImmutableArray<object> lacking =
        [
            .. replica.Node.View.Views.All.Where(known => known.View.Slot == slot
                && !tally.Votes.OfType<ViewCertificate>().Any(its => its.Implies(known))),
        ];
        return lacking.IsEmpty
            ? Task.CompletedTask
            : slotTallies.Count(slot, lacking, null).Within(options.CallTimeout, scope);
    }

    /// <summary>Validators that are nowhere are woken, and so are proposers: in this silo, or in another one that is alive.</summary>
    private async Task WakeValidators(ulong oldest, ulong slot, ulong next)
    {
        for (ulong wanted = oldest; wanted <= next; wanted++)
        {
            if (wanted < slot && !replica.Node.View.IsUnpublished(wanted))
            {
                continue;
            }

            Committee? committee = await committees.OfSlot(wanted);
            Address? proposer = committee?.ProposerAt(wanted);
            foreach (Address validator in keys.Validators)
            {
                bool isProposer = proposer == validator;
                bool isHere = isProposer && residents.Proposers.Any(duty => duty.Slot == wanted);
                if ((isProposer && !isHere)
                    || (wanted == slot && !residents.Validators.ContainsKey(validator)
                    && _elsewhereUntil.GetValueOrDefault(validator) < scope.Now))
                {
                    scope.Runner.Start(DutyKind.Activate, wanted, () => Wake(validator, wanted));
                }
            }
        }
    }

    private async Task Wake(Address validator, ulong slot)
    {
        Task hurry = _hurry.Task;
        string? host = await validators.Find(validator).Wake(slot);

        // Not if a silo was declared dead since the question: it may be this one.
        if (host is not null && membership.NoteHost(validator, host) && !hurry.IsCompleted)
        {
            _elsewhereUntil[validator] = scope.Now + (options.Heartbeat * BeatsElsewhere);
        }
    }
}
