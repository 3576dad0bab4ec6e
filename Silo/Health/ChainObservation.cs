namespace Cloud.Silo.Health;

/// <summary>The chain at one poll.</summary>
/// <param name="Slot">The slot that is being built.</param>
/// <param name="Attested">Height of the newest attested block.</param>
/// <param name="IsBlockDue">False while the chain idles, as it may.</param>
/// <param name="HasCommittee">Whether L1 shows a committee for the slot; null while L1 has not been read.</param>
/// <param name="ProofAge">Time since the end of the oldest epoch that is not proven; zero if there is none.</param>
/// <param name="MissingLocked">The slot of a locked checkpoint whose blocks the node lacks; null for none.</param>
internal readonly record struct ChainObservation(
    ulong Slot, ulong Attested, bool IsBlockDue, bool? HasCommittee, TimeSpan ProofAge, ulong? MissingLocked = null)
{
    /// <summary>Gives what the committee waits for, see <see cref="VotingWaits"/>. Asked only for a stall.</summary>
    public Func<string?>? FindWait { get; init; }
}
