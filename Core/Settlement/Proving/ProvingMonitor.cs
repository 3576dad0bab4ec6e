using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.Settlement.Watching;
using static System.FormattableString;

namespace Cloud.Settlement.Proving;

/// <summary>Keeps a node's picture of provers, proofs and vetoes. One thread refreshes it, any may read it.</summary>
/// <param name="reader">Reads the contract.</param>
/// <param name="key">The prover key of this process; null if it has none.</param>
public sealed class ProvingMonitor(ProofReader reader, Address? key)
{
    private volatile ProvingStatus? _present;
    private L1Block? _readAt;

    /// <summary>What was read last; null before that.</summary>
    public ProvingStatus? Present => _present;

    /// <summary>Whether the key is one of the provers; null before L1 was read.</summary>
    public bool? IsRegistered => _present is { } status ? key is { } own && status.Terms.MayEndorse(own) : null;

    /// <summary>The prover key of this process; null if it has none.</summary>
    public Address? Key => key;

    /// <summary>Whether the key is one of the standby provers.</summary>
    internal bool IsInStandby => key is { } own && _present?.Terms.IsInStandby(own) == true;

    /// <summary>Says whether this process proves.</summary>
    /// <returns>A sentence for health and log.</returns>
    public string Describe() => _present?.Terms is not { } terms ? "The provers are not read from L1 yet."
        : (key is not { } own ? "This node does not prove: it has no prover key. "
            : terms.MayEndorse(own) ? $"This node has the key of the prover {own}. "
            : terms.Provers.Contains(own) ? $"This node does not prove: its key {own} is for preconf-prover. "
            : terms.IsInStandby(own) ? $"This node has the key of the standby prover {own}. "
            : $"This node leaves proofs to others, since its key {own} is no prover. ")
            + Invariant($"A proof needs {terms.Set.FirstThreshold} of {terms.Set.First.Length} provers")
            + (terms.Set.SecondCount == 0
                ? "."
                : Invariant($" and {terms.Set.SecondThreshold} of {terms.Set.SecondCount} second provers."));

    /// <summary>Reads the contract, if the last reading is 10 blocks or 2 minutes old.</summary>
    /// <param name="view">L1.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Completes when <see cref="Present"/> shows it.</returns>
    /// <exception cref="IOException">L1 has not answered. The last picture stays.</exception>
    public async Task RefreshAsync(WatcherView view, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(view);
        if (!SlowPoll.IsDue(_readAt, view.Head))
        {
            return;
        }

        // First, so that a veto which comes between the reads shows in the proof before it raises the alarm.
        ImmutableArray<StandingVeto> vetoes = await reader.ReadVetoesAsync(cancellationToken).ConfigureAwait(false);
        ulong proven = view.State.Proven.Number;
        _present = new ProvingStatus(
            view.Head.Number,
            await reader.ReadTermsAsync(cancellationToken).ConfigureAwait(false),
            proven == 0 ? null : await reader.FindProofAsync(proven, cancellationToken).ConfigureAwait(false),
            vetoes,
            await reader.FindEndAsync(cancellationToken).ConfigureAwait(false));
        _readAt = view.Head;
    }
}
