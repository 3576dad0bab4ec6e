using Cloud.Duties.Alarms;
using Cloud.L1.Contracts;
using Cloud.Settlement.Watching;
using static System.FormattableString;

namespace Cloud.Silo.Health;

/// <summary>Decides when the chain has no committee, is stalled, or lacks a proof. Not thread-safe.</summary>
internal sealed class ChainRules(RollupClock clock, AlarmRegistry alarms)
{
    // A restored node signs nothing for two slots, and one proposer may be down. Neither is a stall.
    private const int StalledSlots = 3;

    // After a pause the keeper and the prover need a few L1 blocks to catch up.
    private const int GraceSlots = 1;
    private const double OverdueEpochs = 2;

    private readonly Streak _withoutCommittee = new();
    private readonly Streak _stalled = new();
    private readonly Streak _withoutLocked = new();
    private readonly Streak _unproven = new();
    private ulong _attested;

    /// <summary>How long after its end an epoch can still be proven.</summary>
    public TimeSpan ProofWindow => Epoch * clock.ProofWindow;

    /// <summary>The proof age from which on a proof is overdue.</summary>
    public TimeSpan ProofDue => Epoch * Math.Min(OverdueEpochs, clock.ProofWindow / 2.0);

    private TimeSpan Epoch => TimeSpan.FromSeconds((long)clock.SlotDuration * clock.EpochSlots);

    /// <summary>Time since the end of the oldest epoch with a checkpoint that is not proven.</summary>
    public TimeSpan ProofAgeOf(RollupState state, DateTimeOffset now)
    {
        if (state.At(state.Proven.Number + 1) is not { } oldest)
        {
            return TimeSpan.Zero;
        }

        // Provers wait for more epochs if the oldest one ends with a batch.
        ulong epoch = clock.EpochOf(oldest.Record.Slot);
        bool isQuiet = state.Checkpoints.Skip(1).TakeWhile(one => clock.EpochOf(one.Record.Slot) == epoch)
            .TakeLast(2).Any(static one => one.Record.IsInsideBatch);
        uint epochs = isQuiet ? Settlement.Proving.ProofRange.QuietEpochs(clock) : 1;
        ulong end = clock.StartOf((epoch + epochs) * clock.EpochSlots);
        return TimeSpan.FromSeconds(Math.Max(0, now.ToUnixTimeSeconds() - (long)end));
    }

    /// <summary>Raises and clears the alarms. The first step of a streak ends a partial slot, hence "above".</summary>
    public void Observe(in ChainObservation chain)
    {
        bool lacksCommittee = _withoutCommittee.Observe(chain.Slot, chain.HasCommittee == false) > GraceSlots;
        alarms.Update(
            NodeAlarms.NoCommittee,
            lacksCommittee
                ? Invariant($"L1 shows no committee for epoch {clock.EpochOf(chain.Slot)}, so nobody can propose.")
                : null);

        int stalled = _stalled.Observe(chain.Slot, chain.IsBlockDue && chain.Attested <= _attested);
        _attested = chain.Attested;
        alarms.Update(
            NodeAlarms.ChainStalled,
            stalled > StalledSlots
                ? Invariant($"No block was attested for {stalled - 1} slots; the newest is block {chain.Attested}.")
                    + (chain.FindWait?.Invoke() is { } wait ? $" {wait}" : "")
                : null);

        alarms.Update(
            NodeAlarms.LockedBlockMissing,
            _withoutLocked.Observe(chain.Slot, chain.MissingLocked is not null) > GraceSlots
                ? Invariant($"The checkpoint of slot {chain.MissingLocked} is locked, and this node lacks its blocks.")
                : null);

        bool isOverdue = _unproven.Observe(chain.Slot, chain.ProofAge > ProofDue) > GraceSlots;
        alarms.Update(
            NodeAlarms.ProofOverdue,
            isOverdue
                ? Invariant($"An epoch that ended {chain.ProofAge.TotalSeconds:F0} s ago is not proven; ")
                    + Invariant($"the proof window is {ProofWindow.TotalSeconds:F0} s.")
                : null);
    }
}
