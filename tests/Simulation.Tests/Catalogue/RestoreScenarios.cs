using Cloud.Consensus.Settings;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Keys on a new machine. The invariants judge each signature against those from the old one.</summary>
[Trait("Category", "Simulation")]
public sealed class RestoreScenarios
{
    private int _machine;
    private ulong _signFrom;

    [Theory]
    [InlineData(1, 4, 0.5)]
    [InlineData(2, 4, 0.5)]
    [InlineData(2, 4, 0.95)]
    [InlineData(2, 32, 0.5)]
    public void A_chain_that_is_restored_whole_resumes_and_no_key_contradicts_its_past(
        int window, int epochSlots, double partOfSlot) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(6);
            await pipeline.UntilSlot(6, pipeline.Setup.Slot * partOfSlot);
            Assert.Contains(pipeline.Signed, static signed => signed.Duty.Attestation == AttestationKind.Locked);
            await MoveAsync(pipeline, isRestore: true);

            // The first slot that is built gets to L1: nothing is preconfirmed that the committee must refuse.
            // L1 takes two slots to settle the close of the last window in which a forgotten vote can be. The keys
            // then stand in for those slots, and the next one is built.
            ulong first = _signFrom + (ulong)window - 1 + 2 + 1;
            await pipeline.UntilSlot(first + 4);
            Assert.Equal(
                first,
                pipeline.Signed.First(
                    one => one.Duty.Slot >= _signFrom && one.Duty.Kind == MessageKind.ChunkProposal).Duty.Slot);
            Assert.Contains(pipeline.Landed(), landed => landed.Header.Slot == first);
            Assert.Contains(pipeline.Landed(), landed => landed.Header.Slot == first + 1);
        },
        Setup with { InclusionWindow = window, EpochSlots = epochSlots });

    [Fact]
    public void Keys_whose_database_is_gone_without_a_restore_lose_no_stake() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(6);
            await pipeline.UntilSlot(6, pipeline.Setup.Slot / 2);
            await MoveAsync(pipeline, isRestore: false, pause: pipeline.Setup.Slot * 3);
            int before = pipeline.Signed.Count;

            // The keys wait as if they had been restored in slot 9, and promise nothing meanwhile.
            await pipeline.UntilSlot(19);
            ulong first = pipeline.Signed.Skip(before).First(static one => one.Duty.Kind == MessageKind.ChunkProposal)
                .Duty.Slot;
            Assert.InRange(first, 11UL, 15UL);
            Assert.Contains(pipeline.Landed(), landed => landed.Header.Slot == first);
        },
        Setup);

    [Theory]
    [InlineData(0UL)]
    [InlineData(1UL)]
    public void A_key_that_has_lost_only_its_database_signs_no_more_in_that_slot(ulong restored) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(6);
            await pipeline.UntilSlot(6, pipeline.Setup.Slot / 3);
            pipeline.Kill(0);

            // The note of an earlier restore stays in the folder.
            (_machine, _signFrom) = (_machine + 1, restored);
            int before = pipeline.Signed.Count;
            await pipeline.Restart(0);

            await pipeline.UntilSlot(16);
            Assert.DoesNotContain(
                pipeline.Signed.Skip(before), static one => one.Duty is { Slot: < 8, Kind: not MessageKind.StandIn });
            Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot >= 8);
        },
        Setup);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_starts_on_an_old_copy_loses_no_stake_for_skipping_its_forgotten_commit(bool isL1Away) =>
        PipelineTest.Run(
            async pipeline =>
            {
                const ulong Open = 6;
                int proposer = pipeline.ProposerHome(Open);
                Address key = pipeline.Validators.First(one => pipeline.HomeOf(one) != proposer);
                pipeline.Load(2);
                await pipeline.UntilSlot(Open - 1);
                pipeline.Restores.Backup();

                // The slot stays open, and the chain needs this member's skip.
                await pipeline.Until(() => pipeline.Replicas.Values.All(
                    static replica => replica.View.Views.NewestCommit?.View.Slot == Open));
                Assert.Contains(pipeline.Signed, one =>
                    one.Validator == key && one.Duty is { Slot: Open, Attestation: AttestationKind.Commit });
                pipeline.Kill(proposer);
                pipeline.Kill(pipeline.HomeOf(key));
                pipeline.Restores.CopyBack(key, backup: 1);
                await pipeline.UntilSlot(Open + 3);
                pipeline.L1.IsUnreachable = isL1Away;
                await pipeline.Restart(pipeline.HomeOf(key));
                await pipeline.UntilSlot(Open + 6);
                pipeline.L1.IsUnreachable = false;

                await pipeline.Until(() => pipeline.Landed().Any(static landed => landed.Header.Slot > Open + 3));
                Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot == Open);
            },
            Installations.Of(new PeerLayout()));

    [Fact]
    public void After_an_import_a_key_sits_out_the_slots_that_it_may_have_signed_since_the_export() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(6);
            await pipeline.UntilSlot(3);
            List<(IValidatorGrain Member, byte[] History)> exports = [];
            foreach (Address validator in pipeline.Validators)
            {
                IValidatorGrain member = pipeline.Grains.Validator(validator);
                exports.Add((member, await member.ExportHistory()));
            }

            // The old process signs on, and the new one can sign only after the import.
            await pipeline.UntilSlot(6, pipeline.Setup.Slot / 2);
            pipeline.RefuseToSign = static (_, _) => true;
            await MoveAsync(pipeline, isRestore: false);
            foreach ((IValidatorGrain member, byte[] history) in exports)
            {
                Assert.Equal("", await member.ImportHistory(history));

                // The watermarks are now above the imported lock, which binds all the same.
                SignedDuty vote =
                    Read(history).Signed.Last(static one => one.Duty.Attestation == AttestationKind.Locked);
                ValidatorHistory imported = Read(await member.ExportHistory());
                Assert.True(imported.Watermarks.CheckpointAttestations > vote.Duty.Slot);
                Assert.Contains(vote, imported.Signed);
            }

            int before = pipeline.Signed.Count;
            pipeline.RefuseToSign = null;
            await pipeline.UntilSlot(14);
            Assert.All(
                pipeline.Signed.Skip(before).Where(static signed => signed.Duty.Kind != MessageKind.StandIn),
                static signed => Assert.True(signed.Duty.Slot >= 8, signed.Duty.ToString()));
            Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot >= 8);
        },
        Setup);

    [Fact]
    public void A_history_from_the_future_is_refused_by_name_and_changes_nothing() => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(2);
            IValidatorGrain member = pipeline.Grains.Validator(pipeline.Validators[0]);
            SigningHistory own = ((InterchangeReading.Ok)SigningInterchange.Read(await member.ExportHistory())).History;
            ValidatorHistory empty = new(pipeline.Validators[0], default, []);
            Assert.StartsWith(
                "watermarks.chunks names slot 20,",
                await ImportAsync(empty with { Watermarks = empty.Watermarks with { Chunks = 20 } }));
            Assert.StartsWith(
                "signed_slot_entries names slot 20,",
                await ImportAsync(empty with { Signed = [new SignedDuty(Duty.SlotEntry(20), null)] }));
            Assert.Equal(0UL, Read(await member.ExportHistory()).Watermarks.Chunks);

            // The export of a key that sits out is ahead too, and is taken.
            ulong next = pipeline.Timetable.FirstUnsignedSlotAt(pipeline.Now);
            SigningWatermarks sittingOut = UnknownPast.SitOut(default, next, pipeline.Timetable.Timing.InclusionWindow);
            Assert.Equal("", await ImportAsync(empty with { Watermarks = sittingOut }));

            Task<string> ImportAsync(ValidatorHistory history) =>
                member.ImportHistory(SigningInterchange.Write(own with { Validators = [history] }));
        },
        Setup);

    private static ValidatorHistory Read(byte[] history) =>
        ((InterchangeReading.Ok)SigningInterchange.Read(history)).History.Validators.Single();

    private PipelineSetup Setup => new()
    {
        Silos = 1,
        EpochSlots = 4,
        StorageOf = (_, inner) => new RenamedStorage(inner, $" on machine {_machine}"),
        OptionsOf = _ => new PipelineOptions { Heartbeat = TimeSpan.FromSeconds(1), SignFrom = _signFrom },
    };

    private async Task MoveAsync(SimulatedPipeline pipeline, bool isRestore, TimeSpan pause = default)
    {
        pipeline.Kill(0);
        pipeline.LoseDisk(0);
        _machine++;
        _signFrom = isRestore ? pipeline.Timetable.FirstUnsignedSlotAt(pipeline.Now) : 0;
        await pipeline.Delay(pause);
        await pipeline.Restart(0);
    }
}
