using Cloud.Consensus.Duties;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Silo.Adapters;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cloud.Grains.Tests.Hosting;

public sealed class SiloTurnsTests
{
    [Fact]
    public async Task What_ends_after_the_silo_is_told_that_it_has_stopped()
    {
        TimeProvider time = TimeProvider.System;
        PipelineOptions options = new();
        using Spans spans = new();
        DutyFailures failures = new(new AlarmRegistry(time), null, GrainCalls.IsRoutine, NullLogger.Instance);
        DutyRunner duties = new(time, options.BackOff, failures, spans);
        SiloTurns turns = new(duties);
        turns.Open(TaskScheduler.Default);
        Assert.False(turns.Stopped.IsCancellationRequested);
        await turns.StopAsync();
        turns.Dispose();
        Assert.True(turns.Stopped.IsCancellationRequested);
    }
}
