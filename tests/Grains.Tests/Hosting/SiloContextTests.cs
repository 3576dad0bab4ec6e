using Cloud.Grains.Duties;
using Cloud.Grains.Hosting;
using Cloud.Grains.Tests.Support;
using Cloud.Replica.Work;
using Cloud.Settlement.Alarms;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cloud.Grains.Tests.Hosting;

public sealed class SiloContextTests
{
    [Fact]
    public async Task What_ends_after_the_silo_is_told_that_it_has_stopped()
    {
        TimeProvider time = TimeProvider.System;
        PipelineOptions options = new();
        using Spans spans = new();
        DutyFailures failures = new(new AlarmRegistry(time), null, CallExtensions.IsRoutine, NullLogger.Instance);
        DutyRunner duties = new(time, options.BackOff, failures, spans);
        SiloContext context = new(
            "silo", new TestRollup().Settings, options, null!, null!, duties, time, NullLogger.Instance);
        context.Open(null!, TaskScheduler.Default, null);
        Assert.False(context.Stopped.IsCancellationRequested);
        await context.StopAsync();
        context.Dispose();
        Assert.True(context.Stopped.IsCancellationRequested);
    }
}
