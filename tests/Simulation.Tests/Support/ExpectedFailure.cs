using Cloud.Simulation.Pipeline;

namespace Cloud.Simulation.Tests.Support;

/// <summary>The list of scenarios that fail until their cause is mended. One that passes fails its test.</summary>
/// <param name="Symptom">Words of the failure, so that no other one hides behind it.</param>
/// <param name="Cause">Why it fails.</param>
internal sealed record ExpectedFailure(string Symptom, string Cause)
{
    internal static ExpectedFailure MissingDepositHaltsTheChain { get; } = new(
        "the backlog draining did not come to hold",
        "A lock holds while its deposit can be mined again, and no node sends a deposit that would end the wait.");

    /// <summary>Runs a scenario, and fails unless it ends with the symptom.</summary>
    internal void Check(Func<SimulatedPipeline, Task> scenario, PipelineSetup setup, ulong seed = 1)
    {
        SimulationOutcome outcome = PipelineSimulation.Run(seed, setup with { KeepsLog = true }, scenario);
        Assert.False(outcome.HasPassed, $"The run passes. Take it off the list of expected failures: {Cause}");
        string headline = outcome.Describe().Split('\n')[0];
        Assert.True(headline.Contains(Symptom, StringComparison.Ordinal), $"Not '{Symptom}', but {headline}");
    }
}
