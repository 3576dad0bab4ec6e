using Cloud.Deployment.Governance;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.L1.Work;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Slashing;

/// <summary>Brings evidence of contradictory signatures to the contract, which takes stake for it. What L1 shows decides what is left to do, so that nothing is sent twice: not by
/// another process, not after a restart, and again only where L1 took it back. Not safe for several threads.</summary>
public sealed class EvidenceSender
{
    private readonly ContractCaller _caller;
    private readonly EvidenceCalls _calls;
    private readonly IL1Client _client;
    private readonly EvidenceSenderOptions _options;
    private readonly TimeProvider _time;
    private readonly Dictionary<(Address Offender, ContractFault Fault), Entry> _entries = [];

    /// <summary>Makes a sender.</summary>
    /// <param name="sender">Who pays, and how much at most.</param>
    /// <param name="client">L1.</param>
    /// <param name="options">The contract and the attempts.</param>
    /// <param name="time">The clock.</param>
    public EvidenceSender(L1Sender sender, IL1Client client, EvidenceSenderOptions options, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(options);
        _caller = new ContractCaller(sender, client, options.Rollup);
        _calls = new EvidenceCalls(client, options.Rollup);
        _client = client;
        _options = options;
        _time = time;
    }

    /// <summary>Offences that the contract can still take stake for.</summary>
    public int Waiting { get; private set; }

    /// <summary>Tells it of an offence that is proven. The same again changes nothing; what the contract cannot judge by signatures alone is left out.</summary>
    /// <param name="offender">Who committed it.</param>
    /// <param name="evidence">What proves it.</param>
    public void Learn(in Address offender, Evidence evidence)
    {
        if (ContractFault.Of(evidence) is { } fault && _options.Contract.Judges(evidence))
        {
            _entries.TryAdd((offender, fault), new Entry(evidence, new Retries(_options.FirstRetry, _options.LongestRetry, _time)));
        }
    }

    /// <summary>Sends the next evidence that is due, and waits for its transaction.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it; null where nothing was due.</returns>
    public async Task<EvidenceStep?> TickAsync(WatcherView view, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(view);
        KeyValuePair<(Address Offender, ContractFault Fault), Entry>? next = null;
        Waiting = 0;
        foreach (KeyValuePair<(Address Offender, ContractFault Fault), Entry> candidate in _entries)
        {
            (Address offender, ContractFault fault) = candidate.Key;

            // What was mined in a block that the view does not have yet is done; what the view has and L1 took back is due again.
            if (candidate.Value.IsUseless || view.Head.Number < candidate.Value.MinedIn || view.State.FindPunishment(offender, fault.Kind, fault.Slot) is not null)
            {
                continue;
            }

            Waiting++;
            if (candidate.Value.Retries.IsDue && (next is null || candidate.Value.Retries.Due < next.Value.Value.Retries.Due))
            {
                next = candidate;
            }
        }

        return next is { } due ? await SendAsync(due.Key.Offender, due.Value, view, cancellationToken).ConfigureAwait(false) : null;
    }

    /// <summary>Learns these offences and forgets all others, so that it is as bounded as their register.</summary>
    internal void LearnOnly(IReadOnlyList<(Address Offender, Evidence Evidence)> offences)
    {
        HashSet<(Address, ContractFault)> stale = [.. _entries.Keys];
        foreach ((Address offender, Evidence evidence) in offences)
        {
            Learn(offender, evidence);
            if (ContractFault.Of(evidence) is { } fault)
            {
                stale.Remove((offender, fault));
            }
        }

        foreach ((Address, ContractFault) key in stale)
        {
            _entries.Remove(key);
        }
    }

    private async Task<EvidenceStep> SendAsync(Address offender, Entry entry, WatcherView view, CancellationToken cancellationToken)
    {
        Duty position = entry.Evidence.Position;
        EvidenceCall call =
            await _calls.PrepareAsync(offender, entry.Evidence, cancellationToken).ConfigureAwait(false);
        if (call is not EvidenceCall.Ready(Bytes evidence, RegisteredValidator validator))
        {
            return call is EvidenceCall.Useless useless
                ? Forget(offender, entry, useless.Reason)
                : Delay(offender, entry, ((EvidenceCall.Unknown)call).Reason);
        }

        if (await FindLossAsync(validator, evidence, view, cancellationToken).ConfigureAwait(false) is { } loss)
        {
            return Delay(offender, entry, loss);
        }

        switch (await _caller.SendAsync(evidence, cancellationToken: cancellationToken).ConfigureAwait(false))
        {
            case ContractCallOutcome.Mined mined:
                entry.MinedIn = mined.Receipt.BlockNumber;
                entry.Retries.Succeeded();
                RollupEvent.ValidatorSlashed? slashed = mined.Receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.ValidatorSlashed>().FirstOrDefault();
                return new EvidenceStep.Punished(offender, position, mined.Receipt.TransactionHash, slashed?.Amount ?? default);
            case ContractCallOutcome.Refused { Rule: not "AlreadyPunished" } refused:
                return Forget(offender, entry, refused.Reason);
            case ContractCallOutcome.Refused when entry.Evidence is Evidence.SkippedCommit:
                // The punishment may be for another slot, and then no view ever shows one for this evidence.
                return Forget(offender, entry, "it has paid for this false claim already");
            case ContractCallOutcome.Refused other:
                // Somebody else was quicker: the next view shows it.
                return Delay(offender, entry, other.Reason);
            case ContractCallOutcome.Delayed delayed:
                return Delay(offender, entry, delayed.Reason);
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }

    /// <summary>Why evidence would cost its sender more than the offender; null if it is worth sending.</summary>
    /// <remarks>
    /// The first penalty is worth any fee, as it ejects above the floor. Afterwards a key can sign faults for each
    /// slot of its committees, and with a small penalty these would drain the sender's key.
    /// </remarks>
    private async Task<string?> FindLossAsync(
        RegisteredValidator offender, Bytes evidence, WatcherView view, CancellationToken cancellationToken)
    {
        if (offender.Status != RegistrationStatus.Exiting
            && !view.State.Punishments.Any(punishment => punishment.Validator == offender.Address))
        {
            return null;
        }

        Penalties penalties;
        try
        {
            // One that has kept its seat at the floor loses it once the set has grown.
            PinnedViews views = new(_client, _options.Rollup, BlockTag.Latest, cancellationToken);
            if (offender.Status == RegistrationStatus.Active
                && await views.TryReadAsync(_options.Rollup, RollupAbi.ActiveCount).ConfigureAwait(false) is { } active
                && await views.ReadAsync(RollupAbi.Term((ulong)RollupTerm.MinCommittee)).ConfigureAwait(false) < active)
            {
                return null;
            }

            penalties = await Penalties.ReadAsync(_client, _options.Rollup, cancellationToken).ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            return exception.Message;
        }

        // A refusal shows again when the evidence is sent, and is handled there.
        (ulong gas, ContractCallOutcome? obstacle) =
            await _caller.EstimateAsync(evidence, cancellationToken).ConfigureAwait(false);
        UInt256 penalty = penalties.Of(penalties.Equivocation, offender.Stake);
        return obstacle is ContractCallOutcome.Delayed delayed ? delayed.Reason
            : obstacle is null && penalty <= view.Head.BaseFeePerGas * gas
                ? $"it is punished already, and the gas costs more than its penalty of {EtherAmount.Text(penalty)}"
            : null;
    }

    private static EvidenceStep.Delayed Delay(in Address offender, Entry entry, string reason)
    {
        return new EvidenceStep.Delayed(offender, entry.Evidence.Position, reason, entry.Retries.Failed());
    }

    private static EvidenceStep.Useless Forget(in Address offender, Entry entry, string reason)
    {
        entry.IsUseless = true;
        return new EvidenceStep.Useless(offender, entry.Evidence.Position, reason);
    }

    private sealed class Entry(Evidence evidence, Retries retries)
    {
        internal Evidence Evidence { get; } = evidence;

        internal Retries Retries { get; } = retries;

        internal ulong MinedIn { get; set; }

        internal bool IsUseless { get; set; }
    }
}
