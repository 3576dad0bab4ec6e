using Cloud.L1.Sending;

namespace Cloud.Settlement.Proving;

/// <summary>What a prover needs on a contract with vetoes, where it acts on L1 in its own name.</summary>
/// <param name="Reader">Reads the provers, proofs and vetoes.</param>
/// <param name="Sender">Sends with the prover's own key: the contracts accept approvals and vetoes of no other.</param>
/// <param name="L1BlockTime">Time between two blocks of L1.</param>
/// <param name="Time">The clock.</param>
public sealed record ProverAccount(ProofReader Reader, L1Sender Sender, TimeSpan L1BlockTime, TimeProvider Time)
{
    private const int TurnBlocks = 3;

    /// <summary>Whether another process may be acting with the same key, so that this one lets it go first.</summary>
    public Func<bool> IsStandby { get; init; } = static () => false;

    /// <summary>The data folder, for a <see cref="Hold"/> and the last checked proof; null to keep neither.</summary>
    internal string? Folder { get; init; }

    /// <summary>How long a prover waits for each one that is ahead of it to send a transaction.</summary>
    internal TimeSpan Turn => L1BlockTime * TurnBlocks;

    /// <summary>How long it waits before any approval, proof or confirmation.</summary>
    internal TimeSpan Delay => IsStandby() ? Turn : TimeSpan.Zero;

    /// <summary>The veto of this key, whoever has cast it; null for none.</summary>
    internal async Task<StandingVeto?> FindVetoAsync(CancellationToken token) =>
        (await Reader.ReadVetoesAsync(token).ConfigureAwait(false))
        .FirstOrDefault(veto => veto.Prover == Sender.Address);
}
