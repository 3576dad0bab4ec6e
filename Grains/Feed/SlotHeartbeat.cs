using System.Collections.Concurrent;
using Cloud.Grains.Attesting;
using Cloud.Grains.Duties;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Grains.Publishing;
using Cloud.Grains.Signing;
using Cloud.Grains.Validators;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;

namespace Cloud.Grains.Feed;

/// <summary>Keeps the slots going: again and again the silo enters the running ones, and wakes their proposers wherever they live.</summary>
internal sealed class SlotHeartbeat(
    SiloContext silo, Residents residents, SiloAttester attester, CertificateBook certificates, LockVoter locks, IValidatorKeys keys, PublisherPresence publisher, Peers peers, ValidatorSpread spread, ISiloFeed feed)
{
    /// <summary>Beats for which a validator that answered from another silo is left alone: that silo looks after it, and its end is told.</summary>
    private const int BeatsElsewhere = 20;

    // Silos hear of a death one after the other: the first call for a proposer may still be sent to the dead one.
    private const int QuickBeats = 3;

    private readonly ConcurrentDictionary<Address, DateTimeOffset> _elsewhereUntil = new();
    private TaskCompletionSource _hurry = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _hasCaughtUp;

    /// <summary>Whether the replica has had all that the running slots' grains knew, once since the start.</summary>
    internal bool HasCaughtUp => _hasCaughtUp;

    /// <summary>A silo is gone: what was there has to wake elsewhere now, and not with the next beat. Safe for several threads.</summary>
    internal void Hurry()
    {
        _elsewhereUntil.Clear();
        Interlocked.Exchange(ref _hurry, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
    }

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        ConsensusTimetable consensus = silo.Consensus;
        int quick = 0;
        while (true)
        {
            // Who hurries while this beat runs wants another one.
            Task hurry = _hurry.Task;
            DateTimeOffset now = silo.Now;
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

            silo.Duties.Start(DutyKind.Heartbeat, slot, () => Compare(running));

            // A slot that is not on L1 may have been locked without this silo hearing of it.
            ulong missing = Math.Max(silo.Replica.View.CheckpointedSlot + 1 ?? 0, slot - Math.Min(slot, ConsensusTimetable.LateSlots));
            for (ulong late = missing; silo.Replica.Options.Chain.Late is not null && late < oldest; late++)
            {
                silo.Duties.Start(DutyKind.Heartbeat, late, () => Enter(late));
            }

            DateTimeOffset ahead = consensus.FrameStart(slot + 1) - silo.Options.EnterAhead;
            if (now >= ahead)
            {
                silo.Duties.Start(DutyKind.Heartbeat, slot + 1, () => Enter(slot + 1));
            }

            if (silo.Options.HasOtherSilos && !publisher.IsHere)
            {
                silo.Duties.Start(DutyKind.Activate, null, () => silo.Grains.Publisher().Wake());
            }

            silo.Duties.Start(
                DutyKind.Activate, slot, () => WakeValidators(oldest, slot, now >= ahead ? slot + 1 : slot));
            TimeSpan beat = quick > 0 ? silo.Options.Heartbeat / QuickBeats : silo.Options.Heartbeat;
            TimeSpan wait = ahead > now && ahead - now < beat ? ahead - now : beat;
            await Task.WhenAny(Task.Delay(wait + TimeSpan.FromMilliseconds(1), silo.Time, cancellationToken), hurry);
            quick = hurry.IsCompleted ? QuickBeats : Math.Max(0, quick - 1);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Users wait for the proposer alone. A dozen other grains of a dead silo wake too, and want the same processors and database.</summary>
    private async Task WakeProposerFirst(ulong slot, CancellationToken cancellationToken)
    {
        if (silo.Committees.Known(slot) is SlotCommittee.Known known && known.Committee.ProposerAt(slot) is var proposer && keys.Find(proposer) is not null)
        {
            Task waking = silo.Duties.RunAsync(DutyKind.Activate, slot, () => Wake(proposer, slot));
            await Task.WhenAny(waking, Task.Delay(silo.Options.Heartbeat / QuickBeats, silo.Time, cancellationToken));
        }
    }

    private async Task Compare(List<Task<bool>> running)
    {
        bool[] isWhole = await Task.WhenAll(running);
        _hasCaughtUp |= isWhole.All(static whole => whole);
    }

    /// <summary>Takes part in a slot, and catches up with what its grain has.</summary>
    /// <returns>Whether its chunks were here, but for the newest, which may be on its way.</returns>
    private async Task<bool> Enter(ulong slot)
    {
        SlotView? view = await silo.Grains.Slot(slot).Enter(silo.Name, feed).Within(silo.Options.CallTimeout, silo.Time, silo.Stopped);
        if (view is null)
        {
            return false;
        }

        bool isWhole = view.Chunks.Count(notice => !silo.Replica.View.HasChunk(slot, notice.Index)) <= 1 || silo.Replica.View.CheckpointedSlot >= slot;
        peers.Note(view.Silos);
        foreach (ChunkNotice notice in view.Chunks)
        {
            attester.Consider(notice);
        }

        foreach (ChunkCertificate certificate in view.Certificates)
        {
            await certificates.Take(certificate);
        }

        if (view.Proposal is { } proposal)
        {
            await attester.Consider(proposal);
        }

        if (view.Certificate is { } final)
        {
            await certificates.Take(final);
        }

        if (view.Lock is { } held)
        {
            await locks.Take(held);
        }

        return isWhole;
    }

    /// <summary>Validators that are nowhere are woken, and so are proposers: in this silo, or in another one that is alive.</summary>
    private async Task WakeValidators(ulong oldest, ulong slot, ulong next)
    {
        for (ulong wanted = oldest; wanted <= next; wanted++)
        {
            if (wanted < slot && !silo.Replica.View.IsUnpublished(wanted))
            {
                continue;
            }

            Committee? committee = await silo.Committees.OfSlot(wanted);
            Address? proposer = committee?.ProposerAt(wanted);
            foreach (Address validator in keys.Validators)
            {
                bool isProposer = proposer == validator;
                bool isHere = isProposer && residents.Proposers.Any(duty => duty.Slot == wanted);
                if ((isProposer && !isHere) || (wanted == slot && !residents.Validators.ContainsKey(validator) && _elsewhereUntil.GetValueOrDefault(validator) < silo.Now))
                {
                    silo.Duties.Start(DutyKind.Activate, wanted, () => Wake(validator, wanted));
                }
            }
        }
    }

    private async Task Wake(Address validator, ulong slot)
    {
        Task hurry = _hurry.Task;
        string host = (await silo.Grains.Validator(validator).Wake(slot)).Silo;
        peers.NoteHost(host);
        spread.Note(validator, host);

        // Only where silos are declared dead, and none was since the question.
        if (host != silo.Name && silo.Standstill is not null && !hurry.IsCompleted)
        {
            _elsewhereUntil[validator] = silo.Now + (silo.Options.Heartbeat * BeatsElsewhere);
        }
    }
}
