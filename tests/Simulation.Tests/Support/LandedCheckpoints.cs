using Cloud.Replica.Events;
using Cloud.Settlement.L1Events;
using Cloud.Simulation.Pipeline;

namespace Cloud.Simulation.Tests.Support;

/// <summary>What has landed on L1.</summary>
internal static class LandedCheckpoints
{
    /// <summary>The changes of the contract on L1's chain, oldest first.</summary>
    internal static IEnumerable<RollupChange> Changes(this SimulatedPipeline pipeline) =>
        pipeline.L1.Blocks.SelectMany(static block => block.Changes);

    /// <summary>The checkpoints on L1's chain, oldest first. A mend repeats those that it makes readable.</summary>
    internal static IEnumerable<RollupChange.CheckpointLanded> Landed(this SimulatedPipeline pipeline) =>
        pipeline.Changes().OfType<RollupChange.CheckpointLanded>();

    /// <summary>The invalidations, replacements, drops and roll-backs on L1's chain, oldest first.</summary>
    internal static IEnumerable<RollupChange.CheckpointInvalidated> Removed(this SimulatedPipeline pipeline) =>
        pipeline.Changes().OfType<RollupChange.CheckpointInvalidated>();

    /// <summary>Asserts that no silo has taken back a block or broken a promise.</summary>
    internal static void AssertKept(this SimulatedPipeline pipeline) => Assert.DoesNotContain(
        Enumerable.Range(0, pipeline.Setup.Silos).SelectMany(pipeline.Events),
        static happened => happened is ReplicaEvent.Pruned or ReplicaEvent.StatusChanged { Change.Broken: not null });
}
