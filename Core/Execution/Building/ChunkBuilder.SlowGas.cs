namespace Cloud.Execution.Building;

/// <content>Holds back what would take too much of the CPU.</content>
public sealed partial class ChunkBuilder
{
    private readonly SlowGasBudget _slowGas;
    private readonly HashSet<Address> _parked = [];

    private void TakeWithinSlowGas(Transaction offered, in Address sender, in ChunkLimits budget, in ChunkLimits used)
    {
        ulong gas = _selection.IsConditional && _pool.FindCandidate(offered.Hash) is { } candidate
            ? NeedsOf(candidate.Members).Gas
            : offered.GasLimit;
        if ((gas > _slowGas.MaxGasLimit(in budget, in used) && !_selection.IsFromDraft) || IsBehindAside(sender, gas))
        {
            Park(in sender);
            return;
        }

        Take(offered, in sender, in budget, in used);
        _slowGas.Count(in budget, in used, _execution.UsedOf(_plan));
    }

    /// <summary>Leaves the offered sender out until the next time of the schedule, or the end of a run aside.</summary>
    /// <remarks>A skipped one would be offered again for each early flashblock, and misfits end a round.</remarks>
    private void Park(in Address sender)
    {
        _selection.Pass();
        _parked.Add(sender);
    }

    private void Unpark()
    {
        foreach (Address sender in _parked)
        {
            // It rules out no nonce, but is news of the sender.
            _selection.StartAt(in sender, 0);
        }

        _parked.Clear();
    }
}
