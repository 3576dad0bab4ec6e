using Cloud.Consensus.Settings;
using Cloud.Duties.Alarms;
using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>One process holds the whole committee, and still nobody signs what only the builder has executed.</summary>
[Trait("Category", "Simulation")]
public sealed class ReexecutionScenarios
{
    private static readonly Address Payee = Address.Parse("0x00000000000000000000000000000000000fee01");

    private static readonly PipelineSetup OneProcess = new PipelineSetup().On(SimulatedTransport.Local);

    private static readonly PipelineOptions Alone = new()
    {
        Heartbeat = TimeSpan.FromSeconds(1),
        AttestsFlashblocks = true,
    };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_defect_in_the_builders_execution_gets_no_signature_of_the_committee(bool isolated) =>
        PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(12);
            await pipeline.UntilSlot(2, TimeSpan.FromSeconds(0.5));

            // The builder is the first to execute the transaction, and adds its tip to a wrong balance.
            pipeline.Misreads = address =>
            {
                bool isWrong = address == Payee;
                pipeline.Misreads = isWrong ? null : pipeline.Misreads;
                return isWrong;
            };
            await pipeline.Until(() => pipeline.Misreads is null, what: "the defect");
            DateTimeOffset planted = pipeline.Now;
            await pipeline.UntilSlot(4);

            // Neither the flashblock, nor its chunk, nor what builds on it, nor their checkpoints.
            Assert.Contains(pipeline.Events(0), static seen => seen is ReplicaEvent.ChunkExecuted { Block.Slot: 2 });
            Assert.DoesNotContain(pipeline.Signed, signed => signed.At >= planted && signed.Duty is
            {
                Slot: 2,
                Kind: MessageKind.FlashblockAttestation or MessageKind.ChunkAttestation
                    or MessageKind.CheckpointAttestation,
            });
            Assert.DoesNotContain(
                pipeline.Events(0), static seen => seen is ReplicaEvent.ChunkCertified { Certificate.Slot: 2 });
            AlarmRegistry alarms = pipeline.Context.Silos[0].Services.GetRequiredService<AlarmRegistry>();
            Assert.Contains(alarms.Active, static alarm => alarm.Kind.Name == "execution-mismatch");

            await pipeline.SettleAsync();
            Assert.DoesNotContain(pipeline.Landed(), static landed => landed.Header.Slot == 2);
        },
        OneProcess with { Options = Alone with { Isolated = isolated, FeeRecipient = Payee } });

    [Fact]
    public void Every_flashblock_is_executed_a_second_time_and_attested_while_its_chunk_is_open() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(12);
            await pipeline.UntilSlot(3, TimeSpan.FromSeconds(0.5));
            int shown = pipeline.Events(0).Count(static seen => seen is ReplicaEvent.FlashblockShown);
            Assert.True(shown > 10);
            Assert.Equal(shown, pipeline.Replica(0).SecondExecutions);
            Assert.Contains(pipeline.Events(0), static seen => seen is ReplicaEvent.FlashblockCertified);
            Assert.InRange(pipeline.Replica(0).OpenForks, 0, 1);
        },
        OneProcess with { Options = Alone });

    [Fact]
    public void A_slot_keeps_its_fee_recipient_when_the_process_restarts_with_another_one()
    {
        Address? recipient = null;
        PipelineTest.Run(
            async pipeline =>
            {
                pipeline.Load(12);
                await pipeline.UntilSlot(2, TimeSpan.FromSeconds(4));
                pipeline.Kill(0);
                recipient = Payee;
                await pipeline.Restart(0);
                await pipeline.UntilSlot(5);
                CheckpointHeader Of(ulong slot) => pipeline.Landed().Single(one => one.Header.Slot == slot).Header;
                Assert.Equal((pipeline.ProposerOf(2), Payee), (Of(2).FeeRecipient, Of(3).FeeRecipient));
                Assert.True(Of(2).Chunks > 2);
            },
            OneProcess with { OptionsOf = _ => Alone with { FeeRecipient = recipient } });
    }
}
