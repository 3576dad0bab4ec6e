namespace Cloud.Simulation.Pipeline;

/// <summary>The invariant that the chain builds within two slots after a prune or a roll-back.</summary>
/// <remarks>They count from when the prune and the window of the newest lock vote are final.</remarks>
internal sealed class PruneWatch(SimulatedPipeline pipeline)
{
    private const int Slots = 2;

    private DateTimeOffset? _pruned;
    private DateTimeOffset? _waitsSince;

    /// <summary>After every step: null where it holds.</summary>
    internal string? Check()
    {
        if (pipeline.L1.PrunedAt != _pruned)
        {
            _pruned = pipeline.L1.PrunedAt;
            _waitsSince = _pruned;
        }

        if (_waitsSince is null || HasBuilt())
        {
            _waitsSince = null;
            return null;
        }

        _waitsSince = IsDisturbed() || !HaveLapsed() ? pipeline.Now : _waitsSince;
        return pipeline.Now - _waitsSince > pipeline.Setup.Slot * Slots
            ? $"L1 has gone back at {_pruned:mm:ss}, and nothing is built from there since {_waitsSince:mm:ss}"
            : null;
    }

    /// <summary>Whether a node has followed the prune, and has a block from after it on what is left.</summary>
    private bool HasBuilt()
    {
        ulong? slot = pipeline.Timetable.BuildingSlotAt(_pruned!.Value);
        return pipeline.Replicas.Values.Any(replica => replica.View.Latest.Slot >= slot
            && replica.View.CheckpointedSlot == pipeline.Chain.DerivableSlot
            && !pipeline.Chain.RolledBack.Any(
                gone => replica.View.FindHeader(gone.FirstBlock + gone.Chunks - 1)?.ComputeHash() == gone.BlockHash));
    }

    /// <summary>Whether the prune is final, and so is the end of the window of the newest lock vote.</summary>
    /// <remarks>A restored key assumes such a vote in each slot that it has forgotten.</remarks>
    private bool HaveLapsed() => pipeline.Chain.FinalTime is var final && final >= _pruned
        && final >= pipeline.Timetable.InclusionEnd(
            Math.Max(pipeline.Invariants.NewestLockVote + 1, pipeline.Restores.UnknownBefore) - 1);

    /// <summary>Whether another fault keeps the present proposer from building.</summary>
    private bool IsDisturbed()
    {
        ulong slot = pipeline.Timetable.BuildingSlotAt(pipeline.Now) ?? 0;
        Address proposer = pipeline.ProposerOf(slot);
        return pipeline.L1.IsUnreachable || pipeline.Chain.IsHalted || slot < pipeline.Mishaps.FeltUntil
            || pipeline.Invariants.Misbehaving.Contains(proposer)
            || (pipeline.Setup.Peers is not null && pipeline.Links.IsCutOff(pipeline.HomeOf(proposer)))
            || pipeline.Context.Silos.Any(static silo => silo is not { IsAlive: true, Runtime.IsPaused: false });
    }
}
