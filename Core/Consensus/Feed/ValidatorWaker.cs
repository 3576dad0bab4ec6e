using System.Collections.Concurrent;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Validation;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Feed;

/// <summary>Activates the grains of this installation's validators. Runs in the silo's turns.</summary>
internal sealed class ValidatorWaker(
    Residents residents,
    IValidatorKeys keys,
    IMembership membership,
    PipelineOptions options,
    ILocal<IReplicaReader> replica,
    ICommittees committees,
    IValidators validators,
    DutyScope scope)
{
    /// <summary>Beats for which a validator that answered from another silo is left alone.</summary>
    /// <remarks>That silo looks after it, and this one hears if that silo dies.</remarks>
    private const int BeatsElsewhere = 20;

    private readonly ConcurrentDictionary<Address, DateTimeOffset> _elsewhereUntil = new();
    private int _deaths;

    /// <summary>A silo is gone, and any validator may have been there. Thread-safe.</summary>
    internal void OnPeerLost()
    {
        _elsewhereUntil.Clear();
        Interlocked.Increment(ref _deaths);
    }

    /// <summary>Users wait for the proposer alone.</summary>
    /// <remarks>A dozen other grains of a dead silo wake too, and want the same processors and database.</remarks>
    internal async Task WakeProposerFirst(ulong slot, TimeSpan patience, CancellationToken cancellationToken)
    {
        if (committees.Known(slot) is SlotCommittee.Known known && known.Committee.ProposerAt(slot) is var proposer
            && keys.Find(proposer) is not null)
        {
            Task waking = scope.Runner.RunAsync(DutyKind.Activate, slot, () => Wake(proposer, slot));
            await Task.WhenAny(waking, Task.Delay(patience, scope.Time, cancellationToken));
        }
    }

    /// <summary>Wakes proposers, and validators that are nowhere: in this silo, or in another live one.</summary>
    internal async Task WakeValidators(ulong oldest, ulong slot, ulong next)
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
        int deaths = Volatile.Read(ref _deaths);
        string? host = await validators.Find(validator).Wake(slot);

        // Not if a silo was declared dead since the question: it may be this one.
        if (host is not null && membership.NoteHost(validator, host) && deaths == Volatile.Read(ref _deaths))
        {
            _elsewhereUntil[validator] = scope.Now + (options.Heartbeat * BeatsElsewhere);
        }
    }
}
