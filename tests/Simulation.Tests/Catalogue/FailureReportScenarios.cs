using System.Diagnostics;
using System.Diagnostics.Metrics;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Protocol.Proposing;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Failures of a slot's tasks are errors with their slot, counted, and alarms. The chain goes on.</summary>
[Trait("Category", "Simulation")]
public sealed class FailureReportScenarios
{
    private static readonly Address Poisoned = Address.Parse(new string('b', 40));

    [Fact]
    public void An_exception_in_the_evm_names_its_slot_and_transaction()
    {
        Defect defect = new() { Reads = int.MaxValue };
        PipelineTest.Run(
            async pipeline =>
            {
                await pipeline.UntilSlot(2, TimeSpan.FromSeconds(1));
                Hash256? hash = await pipeline.Submit(0, Poisoned, default);
                await pipeline.Until(() => pipeline.Replica(0).EvmExceptions > 0);
                Alarm alarm = Assert.Single(AlarmsOf(pipeline));
                Assert.Equal("evm-exception", alarm.Kind.Name);
                Assert.Contains($"in slot 2 on transaction {hash}", alarm.Cause, StringComparison.Ordinal);
                Assert.Contains(pipeline.Log, line => line.Contains(
                    $"Error AlarmReporter: Alarm evm-exception: {alarm.Cause}", StringComparison.Ordinal));
                long counted = 0;
                using MeterListener listener = Listen(
                    pipeline, "preconf.evm.exceptions", (_, count, _, _) => counted = count);
                listener.RecordObservableInstruments();
                Assert.Equal(pipeline.Replica(0).EvmExceptions, counted);
                defect.Reads = 0;
                await pipeline.Until(() => pipeline.Replica(0).View.CheckpointedSlot >= 2);
            },
            SetupWith(defect));
    }

    [Fact]
    public void An_exception_in_the_builder_is_an_error_with_slot_and_transaction_and_ends_only_that_slot()
    {
        Defect defect = new();
        PipelineTest.Run(
            async pipeline =>
            {
                List<object?> counted = [];
                await pipeline.UntilSlot(2, TimeSpan.FromSeconds(1));
                using MeterListener listener = Listen(
                    pipeline, "preconf.tasks.failed", (_, _, tags, _) => counted.Add(tags[0].Value));
                defect.Writes = 1;
                Hash256? hash = await pipeline.Submit(0);
                await pipeline.Until(() => pipeline.Replica(0).View.CheckpointedSlot >= 3, TimeSpan.FromMinutes(2));
                string error = "Error DutyRunner: The task build failed in slot 2: planted "
                    + $"(the last transaction executed was {hash})";
                Assert.Contains(pipeline.Log, line => line.Contains(error, StringComparison.Ordinal));
                Assert.Contains(pipeline.Log, line =>
                    line.Contains($"Slot 2 is abandoned: {AbandonReason.Faulted}", StringComparison.Ordinal));
                Assert.Equal(["build"], counted);
                Assert.Equal("The task build failed in slot 2.", Assert.Single(AlarmsOf(pipeline)).Cause);
            },
            SetupWith(defect));
    }

    [Fact]
    public void A_signer_that_does_not_answer_is_an_error_with_task_and_slot() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.RefuseToSign = (_, duty) => duty.Slot == 2;
            pipeline.Load(4);
            await pipeline.Until(() => pipeline.Replica(0).View.CheckpointedSlot >= 4, TimeSpan.FromMinutes(2));
            Assert.Contains(pipeline.Log, line =>
                line.Contains("Error DutyRunner: The task sign failed in slot 2", StringComparison.Ordinal));
            Assert.Equal("sign", Assert.Single(AlarmsOf(pipeline)).Subject);
        },
        new PipelineSetup { Silos = 1 });

    [Fact]
    public void A_healthy_cluster_reports_no_failure() => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(6);
        await pipeline.UntilSlot(6);
        Assert.DoesNotContain(pipeline.Log, line => line.Contains(" Error ", StringComparison.Ordinal));
        Assert.Empty(AlarmsOf(pipeline));
    });

    [Fact]
    public void Building_signing_attesting_and_publishing_are_spans_of_their_slot() => PipelineTest.Run(
        async pipeline =>
        {
            Spans spans = pipeline.Context.Silos[0].Services.GetRequiredService<Spans>();
            HashSet<(string Name, object? Slot)> ended = [];
            using ActivityListener listener = new()
            {
                ShouldListenTo = source => source == spans.Source,
                Sample = (ref _) => ActivitySamplingResult.AllData,
                ActivityStopped = span => ended.Add((span.OperationName, span.GetTagItem("preconf.slot"))),
            };
            ActivitySource.AddActivityListener(listener);
            pipeline.Load(3);
            await pipeline.Until(() => pipeline.Replica(0).View.CheckpointedSlot >= 2, TimeSpan.FromMinutes(2));
            Assert.Equal(
                ["append", "attest", "build", "publish", "show", "sign"],
                ended.Where(span => span.Slot is 2L).Select(span => span.Name).Order(StringComparer.Ordinal));
        },
        new PipelineSetup { Silos = 1 });

    [Fact]
    public void Executing_the_flashblock_of_another_silo_is_a_span() => PipelineTest.Run(async pipeline =>
    {
        Spans spans = pipeline.Context.Silos[0].Services.GetRequiredService<Spans>();
        bool isTraced = false;
        using ActivityListener listener = new()
        {
            ShouldListenTo = source => source == spans.Source,
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = span => isTraced |= span.OperationName == "execute",
        };
        ActivitySource.AddActivityListener(listener);
        pipeline.Load(3);
        await pipeline.Until(() => isTraced, TimeSpan.FromMinutes(2));
    });

    private static PipelineSetup SetupWith(Defect defect) =>
        new() { Silos = 1, HasMetrics = true, WrapState = state => new DefectiveState(state, defect) };

    private static Alarm[] AlarmsOf(SimulatedPipeline pipeline) =>
        [.. pipeline.Context.Silos[0].Services.GetRequiredService<AlarmRegistry>().Active];

    private static MeterListener Listen(SimulatedPipeline pipeline, string name, MeasurementCallback<long> measured)
    {
        IMeterFactory factory = pipeline.Context.Silos[0].Services.GetRequiredService<IMeterFactory>();
        MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == name && instrument.Meter.Scope == factory)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback(measured);
        listener.Start();
        return listener;
    }

    /// <summary>How many more reads of the poisoned account, and writes of the first user's, throw.</summary>
    private sealed class Defect
    {
        public int Reads { get; set; }

        public int Writes { get; set; }
    }

    private sealed class DefectiveState(IStateLayer inner, Defect defect) : IStateLayer
    {
        public Hash256 Root => inner.Root;

        public IStateLayer Extend(StateChanges changes) =>
            changes.Accounts.ContainsKey(SimulatedPipeline.AddressOf(0)) && defect.Writes-- > 0
                ? throw new InvalidOperationException("planted")
                : new DefectiveState(inner.Extend(changes), defect);

        public bool TryGetAccount(in Address address, out Account account) =>
            address == Poisoned && defect.Reads-- > 0
                ? throw new InvalidOperationException("planted")
                : inner.TryGetAccount(in address, out account);

        public UInt256 GetStorage(in Address address, in UInt256 key) => inner.GetStorage(in address, in key);

        public bool HasStorage(in Address address) => inner.HasStorage(in address);

        public ReadOnlyMemory<byte> GetCode(in Hash256 codeHash) => inner.GetCode(in codeHash);
    }
}
