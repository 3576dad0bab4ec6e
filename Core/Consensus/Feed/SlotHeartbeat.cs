using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Voting;
using Cloud.Duties;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Consensus.Feed;

/// <summary>Keeps the slots going: again and again the silo enters the running ones, and wakes their proposers wherever they live.</summary>
internal sealed class SlotHeartbeat(
    SlotCatchUp catchUp,
    ValidatorWaker waker,
    VotingInbox votes,
    VoterCalls voters,
    AgreementPulse pulse,
    IMembership membership,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IReplicaReader> replica,
    DutyScope scope)
{
    // Silos hear of a death one after the other: the first call for a proposer may still be sent to the dead one.
    private const int QuickBeats = 3;

    // Only Task.WhenAny waits for it, and that would continue on the thread pool, outside a simulation, if it could
    // not continue at once. The beat itself goes on in the silo's turns.
    private TaskCompletionSource _hurry = new();

    /// <summary>A silo is gone: what was there has to wake elsewhere now, and not with the next beat. Safe for several threads.</summary>
    internal void Hurry()
    {
        waker.OnPeerLost();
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
                await waker.WakeProposerFirst(slot, options.Heartbeat / QuickBeats, cancellationToken);
            }

            List<Task<bool>> running = [catchUp.Enter(slot)];
            ulong oldest = slot;
            while (oldest > 0 && now <= consensus.AttestationDeadline(oldest - 1))
            {
                // A slot before still collects attestations, in a grain that may have lost its list of silos.
                running.Add(catchUp.Enter(--oldest));
            }

            scope.Runner.Start(DutyKind.Heartbeat, slot, () => Compare(running));

            foreach (ulong late in FindUndecided(slot).Where(late => late < oldest).Distinct())
            {
                scope.Runner.Start(DutyKind.Heartbeat, late, () => catchUp.Enter(late));
            }

            DateTimeOffset ahead = consensus.FrameStart(slot + 1) - options.EnterAhead;
            if (now >= ahead)
            {
                scope.Runner.Start(DutyKind.Heartbeat, slot + 1, () => catchUp.Enter(slot + 1));
            }

            membership.OnBeat();
            scope.Runner.Start(
                DutyKind.Activate, slot, () => waker.WakeValidators(oldest, slot, now >= ahead ? slot + 1 : slot));
            TimeSpan beat = quick > 0 ? options.Heartbeat / QuickBeats : options.Heartbeat;
            TimeSpan wait = ahead > now && ahead - now < beat ? ahead - now : beat;
            await Task.WhenAny(Task.Delay(wait + TimeSpan.FromMilliseconds(1), scope.Time, cancellationToken), hurry);
            quick = hurry.IsCompleted ? QuickBeats : Math.Max(0, quick - 1);
            cancellationToken.ThrowIfCancellationRequested();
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
}
