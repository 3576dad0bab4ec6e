using Cloud.Simulation.Pipeline;

namespace Cloud.Simulation.Tests.Support;

/// <summary>The list of scenarios that fail until their cause is mended. One that passes fails its test.</summary>
/// <param name="Symptom">Words of the failure, so that no other one hides behind it.</param>
/// <param name="Cause">Why it fails.</param>
internal sealed record ExpectedFailure(string Symptom, string Cause)
{
    internal static ExpectedFailure DelayedDepositCostsTheOpenSlot { get; } = new(
        "the open slot is lost",
        "Lock protocol: nobody attests a checkpoint while L1 lacks a deposit below it, and a slot without a lock "
        + "is given up when its window ends.");

    internal static ExpectedFailure MissingDepositHaltsTheChain { get; } = new(
        "the backlog draining did not come to hold",
        "Lock protocol: a lock holds while its deposit can be mined again, so the chain waits for the next deposit.");

    internal static ExpectedFailure PrunedLocksMustLapse { get; } = new(
        "a block after the prune did not come to hold",
        "Lock protocol: a key skips a slot that it has voted to lock only once the end of that slot's window is "
        + "settled, also if L1 has pruned the slot's parent.");

    internal static ExpectedFailure VotesWithoutALockOutliveAPrune { get; } = new(
        "the backlog draining did not come to hold",
        "Lock protocol: a checkpoint with some lock votes and no lock is never void, so after L1 has pruned its "
        + "ancestors its voters block the view change until their votes expire.");

    /// <summary>Runs a scenario, and fails unless it ends with the symptom.</summary>
    internal void Check(Func<SimulatedPipeline, Task> scenario, PipelineSetup setup, ulong seed = 1)
    {
        SimulationOutcome outcome = PipelineSimulation.Run(seed, setup with { KeepsLog = true }, scenario);
        Assert.False(outcome.HasPassed, $"The run passes. Take it off the list of expected failures: {Cause}");
        string headline = outcome.Describe().Split('\n')[0];
        Assert.True(headline.Contains(Symptom, StringComparison.Ordinal), $"Not '{Symptom}', but {headline}");
    }
}
