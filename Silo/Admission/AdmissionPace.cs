namespace Cloud.Silo.Admission;

/// <summary>The share of a chain's capacity that blob proofs, L1 and the provers keep up with.</summary>
/// <remarks>
/// While L1 is away, or checkpoints wait to be posted together, only the second half of the backlog's bound slows
/// admission. Not safe for several threads.
/// </remarks>
/// <param name="slot">The duration of a slot.</param>
/// <param name="bound">The most slots that may be missing on L1; 0 for a chain that does not run ahead.</param>
internal sealed class AdmissionPace(TimeSpan slot, ulong bound)
{
    /// <summary>How often <see cref="Step"/> is called in a slot.</summary>
    internal const int StepsPerSlot = 6;

    // One checkpoint is on its way, and the next may be locked just before it lands.
    private const int UsuallyUnposted = 2;
    private const double LeastNearBound = 1.0 / 16;

    // Blobs are filled all through a slot, but checkpoints come once in it, so their stages take fewer, larger steps.
    private readonly Throttle _proofs = new(cut: 0.8, growth: 0.005);
    private readonly Throttle _l1 = new(cut: 0.7, growth: 0.05);
    private readonly Throttle _prover = new(cut: 0.7, growth: 0.05);
    private readonly Throttle _secondProvers = new(cut: 0.7, growth: 0.05);
    private SettlementLag _slotBefore;
    private double _loads;
    private int _steps;

    /// <summary>Takes one step.</summary>
    /// <param name="lag">What waits now.</param>
    /// <param name="load">What is admitted now, as a share of the chain's capacity.</param>
    /// <returns>The limit, above 0 and at most 1.</returns>
    internal double Step(SettlementLag lag, double load)
    {
        _proofs.Observe(lag.Proofs.Wait > slot / 2, lag.Proofs.Blobs, load);
        _loads += load;
        if (++_steps == StepsPerSlot)
        {
            double mean = _loads / StepsPerSlot;
            _l1.Observe(lag.Unposted > UsuallyUnposted, lag.UnpostedBlobs, mean, lag.Posted <= _slotBefore.Posted);
            _prover.Observe(
                lag.Followed < _slotBefore.Posted, lag.UnfollowedBlocks, mean, lag.Followed == _slotBefore.Followed);
            ulong unverified = lag.Locked - Math.Min(lag.Locked, lag.Verified ?? lag.Locked);
            _secondProvers.Observe(
                lag.Verified < _slotBefore.Locked, unverified, mean, lag.Verified == _slotBefore.Verified);
            (_slotBefore, _loads, _steps) = (lag, 0, 0);
        }

        double nearBound = bound == 0 || lag.Unposted <= UsuallyUnposted
            ? 1
            : Math.Clamp(2 - (2.0 * lag.Unposted / bound), LeastNearBound, 1);
        return new[] { _proofs.Share, nearBound, _l1.Share, _prover.Share, _secondProvers.Share }.Min();
    }
}
