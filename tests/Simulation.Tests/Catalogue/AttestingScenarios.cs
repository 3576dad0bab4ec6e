using System.Collections.Immutable;
using Cloud.Consensus.Cluster;
using Cloud.Grains.Interfaces.Chunks;
using Cloud.Grains.Interfaces.Faults;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Attestation;
using Cloud.Replica.Events;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Numbers 40 and 41 of building-in-chunks, section 7: what a validator waits for, what it refuses, and by what name.</summary>
[Trait("Category", "Simulation")]
public sealed class AttestingScenarios
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Case_40_and_41_A_chunk_that_comes_late_is_waited_for_until_the_deadline_and_no_longer(bool comesInTime) => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(18);
        await pipeline.UntilSlot(2);
        Dictionary<Address, string> homes = [];
        foreach (Address validator in pipeline.Validators)
        {
            homes[validator] = (await pipeline.Grains.Validator(validator).Wake(2)).Silo;
        }

        // One silo hears nothing on the streams, and gets the slot's first chunk from nobody.
        // The later ones are announced to it, and the votes.
        string late = homes.Values.Where(silo => silo != homes[pipeline.ProposerOf(2)]).GroupBy(silo => silo).MinBy(group => group.Count())!.Key;
        Address[] waiting = [.. pipeline.Validators.Where(validator => homes[validator] == late)];
        int replica = late[^1] - '0';

        // A quorum lives elsewhere.
        UnsuitableSeedException.ThrowUnless(pipeline.Validators.Length - waiting.Length >= pipeline.CommitteeOf(2).Quorum);
        GrainId first = pipeline.Grains.Chunk(2, 0).GetGrainId();
        bool isHeld = true;
        HashSet<uint> announced = [];
        bool isProposed = false;
        pipeline.Lose = message =>
        {
            bool isChunk = message.Interface == nameof(IChunkGrain) && message.Target == first;
            if (message.To == late && message is { Interface: nameof(ISiloFeed), Method: nameof(ISiloFeed.Announce) } && message.Argument(0) is ChunkNotice { Slot: 2 } notice)
            {
                announced.Add(notice.Index);
                return isHeld && notice.Index == 0;
            }

            isProposed |= message.To == late && message.Method == nameof(ISiloFeed.Take)
                && message.Argument(0) is ImmutableArray<VotingMessage> news
                && news.Any(static one => one is Ballot { Proposal.View.Slot: 2 });
            return isHeld && ((message.To == late && message.Stream is not null) || (message.From == late && isChunk));
        };
        DateTimeOffset deadline = pipeline.Timetable.AttestationDeadline(2);
        await pipeline.UntilSlot(3, TimeSpan.FromSeconds(1));
        Assert.Contains(1U, announced);
        Assert.True(isProposed);
        Assert.True(pipeline.Chunks(1 - Math.Min(replica, 1), 2).Count >= 2, pipeline.Describe());
        Assert.Empty(pipeline.Chunks(replica, 2));

        // Nor from L1, whose chunks lack the proposer's signature that an attestation carries.
        pipeline.Chain.IsCongested = true;
        if (!comesInTime)
        {
            await pipeline.Delay(deadline - pipeline.Now + TimeSpan.FromMilliseconds(100));
        }

        Assert.DoesNotContain(SignedOf(pipeline, 2), signed => waiting.Contains(signed.Validator));
        isHeld = false;
        pipeline.Lose = null;
        await pipeline.UntilSlot(5);

        // The others did not wait for them.
        Assert.Contains(SignedOf(pipeline, 2), signed => !waiting.Contains(signed.Validator) && signed.Duty.Kind == MessageKind.ChunkAttestation);
        (Address Validator, Duty Duty, DateTimeOffset At)[] signed = [.. SignedOf(pipeline, 2).Where(signed => waiting.Contains(signed.Validator))];
        if (comesInTime)
        {
            // They attest as soon as it is here, each of them all that the slot has by then, though several come at once.
            Duty[] chunks = [.. SignedOf(pipeline, 2).Select(one => one.Duty).Where(duty => duty.Kind == MessageKind.ChunkAttestation).Distinct()];
            Assert.True(chunks.Length >= 2, pipeline.Describe());
            Assert.All(waiting, validator => Assert.Equal(chunks.Order(), signed.Where(one => one.Validator == validator && one.Duty.Kind == MessageKind.ChunkAttestation).Select(one => one.Duty).Distinct().Order()));
            Assert.All(signed, one => Assert.True(one.At <= deadline, $"{one.Duty} at {one.At:mm:ss.fff}, after {deadline:mm:ss.fff}"));
        }
        else
        {
            // A sign-off has no deadline.
            Assert.All(signed, static one => Assert.Equal(MessageKind.CheckpointAttestation, one.Duty.Kind));
            Assert.DoesNotContain(pipeline.Signed, one => waiting.Contains(one.Validator)
                && one.Duty is { Slot: 2, Attestation: AttestationKind.Vote });
            Assert.Contains(pipeline.Log, line => line.Contains($"{late} ", StringComparison.Ordinal)
                && line.Contains($"Chunk 1 of slot 2 is not attested: {ChunkVerdict.TimedOut}", StringComparison.Ordinal));
        }

        // What is missing is nobody's fault.
        Assert.Empty(await pipeline.Grains.Slasher().Faults());
        await pipeline.SettleAsync(slots: 12);
    }, new PipelineSetup { Validators = 8 });

    [Theory]
    [InlineData("parent", null, null)]
    [InlineData("later slot", ChunkVerdict.WrongLink, ChunkLinkFault.ParentInLaterSlot)]
    [InlineData("index", ChunkVerdict.WrongLink, ChunkLinkFault.FirstIndexNotZero)]
    [InlineData("number", ChunkVerdict.WrongLink, ChunkLinkFault.WrongNumber)]
    [InlineData("timestamp", ChunkVerdict.WrongLink, ChunkLinkFault.WrongTimestamp)]
    [InlineData("gas limit", ChunkVerdict.StateMismatch, null)]
    [InlineData("base fee", ChunkVerdict.StateMismatch, null)]
    [InlineData("randao", ChunkVerdict.StateMismatch, null)]
    [InlineData("state root", ChunkVerdict.StateMismatch, null)]
    [InlineData("transactions", ChunkVerdict.StateMismatch, null)]
    [InlineData("nothing", ChunkVerdict.Valid, null)]
    public void Case_40_Each_mismatch_of_a_chunk_is_refused_by_its_name_and_the_right_one_is_attested(string what, ChunkVerdict? verdict, ChunkLinkFault? fault) => PipelineTest.Run(
        async pipeline =>
        {
            Address bad = pipeline.Withhold(3);
            pipeline.Load(6);
            if (what == "later slot")
            {
                // Slot 4 would wait for a flashblock of slot 3 that is in the log, although its key signs nothing.
                ILogStore logs = pipeline.Context.Silos[0].Services.GetRequiredService<ILogStore>();
                Assert.True(await new SharedLog(logs, pipeline.Genesis.Rollup, bad, 3, null!).EndIfEmptyAsync());

                // The silo that is still to build slot 3 begins slot 4 only when that cannot come any more.
                await pipeline.UntilSlot(3);
                string builder = (await pipeline.Grains.Validator(bad).Wake(3)).Silo;
                UnsuitableSeedException.ThrowUnless(builder != (await pipeline.Grains.Validator(pipeline.ProposerOf(4)).Wake(4)).Silo);
            }

            // The slot above has chunks of its own by then, or the window of the second chunk is open, where that matters.
            await (what == "later slot" ? pipeline.UntilSlot(4, TimeSpan.FromSeconds(5)) : pipeline.UntilSlot(3, TimeSpan.FromSeconds(what == "index" ? 4 : 1)));
            Hash256 wrong = new(Enumerable.Repeat((byte)5, 32).ToArray());
            uint index = what == "index" ? 1U : 0;
            ChunkProposal chunk = ForgedChunks.OnHead(
                pipeline,
                3,
                header => what switch
                {
                    "parent" => header with { ParentHash = wrong },
                    "number" => header with { Number = header.Number + 1 },
                    "timestamp" => header with { Timestamp = header.Timestamp + 1 },
                    "gas limit" => header with { GasLimit = header.GasLimit - 1 },
                    "base fee" => header with { BaseFeePerGas = header.BaseFeePerGas + 1 },
                    "randao" => header with { PrevRandao = wrong },
                    "state root" => header with { StateRoot = wrong },
                    "transactions" => header with { TransactionsRoot = wrong },
                    _ => header,
                },
                index: index);
            IChunkGrain grain = pipeline.Grains.Chunk(3, index);
            Assert.Equal(MessageOutcome.Accepted, (await grain.Propose(chunk)).Outcome);
            await pipeline.UntilSlot(6);
            ChunkView view = (await grain.Pull())!;
            FaultView[] faults = [.. await pipeline.Grains.Slasher().Faults()];
            if (verdict == ChunkVerdict.Valid)
            {
                Assert.True(view.Signers >= 3, pipeline.Describe());
                Assert.NotNull(view.Certificate);
                Assert.Empty(faults);
            }
            else
            {
                Assert.Equal(0, view.Signers);
                Assert.DoesNotContain(
                    SignedOf(pipeline, 3), static one => one.Duty.Kind == MessageKind.ChunkAttestation);
                Assert.Null(Landed(pipeline, 3));
                string[] refusals = [.. pipeline.Log.Where(line => line.Contains($"Chunk {index} of slot 3 is not attested", StringComparison.Ordinal))];
                for (int silo = 0; silo < 3; silo++)
                {
                    // A parent that nobody has is waited for: no verdict comes before the time is over.
                    Assert.Contains(refusals, line => line.Contains($"silo {silo} ", StringComparison.Ordinal)
                        && line.Contains($"attested: {verdict ?? ChunkVerdict.TimedOut} {fault}", StringComparison.Ordinal));
                }

                // A block that no execution gives proves its signer's fault; a place or a parent proves nothing, for honest views can differ.
                Assert.Equal(verdict == ChunkVerdict.StateMismatch ? [(bad, Offence.InvalidChunkProposal)] : [], faults.Select(one => (one.Offender, one.Offence)));
            }

            await pipeline.SettleAsync(slots: 12);
        },
        new PipelineSetup { Grace = TimeSpan.FromSeconds(12) });

    [Theory]
    [InlineData("nothing", null)]
    [InlineData("parent", CheckpointFault.WrongParent)]
    [InlineData("out hash", CheckpointFault.OutHashMismatch)]
    [InlineData("state root", CheckpointFault.StateRootMismatch)]
    [InlineData("chunks hash", CheckpointFault.ChunksMismatch)]
    [InlineData("first block", CheckpointFault.FirstBlockMismatch)]
    [InlineData("timestamp", CheckpointFault.TimestampMismatch)]
    [InlineData("gas", CheckpointFault.GasMismatch)]
    [InlineData("in hash", CheckpointFault.InHashMismatch)]
    [InlineData("block", null)]
    [InlineData("chunk count", null)]
    [InlineData("chunks of the slot before", null)]
    public void Case_41_A_proposal_gets_votes_only_if_its_checkpoint_is_what_its_chunk_gives(
        string what, CheckpointFault? fault) => PipelineTest.Run(
        async pipeline =>
        {
            Address bad = pipeline.ProposerOf(3);
            pipeline.Invariants.Misbehaving.Add(bad);
            pipeline.RefuseToSign = (validator, duty) => validator == bad && duty.Slot == 3;
            pipeline.Load(6);
            await pipeline.UntilSlot(3, TimeSpan.FromSeconds(1));
            Proposal previous = pipeline.Replica(0).View.Views.Newest!.Proposal;
            CheckpointHeader parent = (await pipeline.Grains.Slot(2).View())!.Proposal!.Header;
            (CheckpointHeader good, ChunkProposal chunk) =
                ForgedChunks.SlotOn(pipeline.Replica(0).View.Recent[^1], parent, pipeline, 3);
            Hash256 wrong = new(Enumerable.Repeat((byte)5, 32).ToArray());
            CheckpointHeader of = what == "chunks of the slot before" ? parent : good;
            CheckpointHeader header = new(
                3,
                what == "parent" ? wrong : good.Parent,
                what == "first block" ? of.FirstBlock + 1 : of.FirstBlock,
                what == "chunk count" ? 2U : 1U,
                what == "chunks hash" ? wrong : of.ChunksHash,
                what == "block" ? wrong : of.BlockHash,
                what == "state root" ? wrong : of.StateRoot,
                what == "in hash" ? wrong : of.InHash,
                what == "out hash" ? wrong : of.OutHash,
                what == "timestamp" ? of.Timestamp + 1 : of.Timestamp,
                of.FeeRecipient,
                what == "gas" ? of.GasUsed + 1 : of.GasUsed);
            Assert.Equal(MessageOutcome.Accepted, (await pipeline.Grains.Chunk(3, 0).Propose(chunk)).Outcome);
            Exception? refusal = await Record.ExceptionAsync(
                () => pipeline.OfferAsync(Proposal.Of(new ViewId(3, 0), previous.View, [header], isLast: true)));

            // View 0 cannot have two chunks of its slot, so that ballot does not even decode.
            Assert.Equal(what == "chunk count" ? typeof(InvalidDataException) : null, refusal?.GetType());
            await pipeline.Delay(TimeSpan.FromSeconds(2));
            if (fault is { } name)
            {
                Assert.Equal(
                    new CheckpointCheck.Invalid(name),
                    await pipeline.Ask(pipeline.Replica(0).WaitForCheckpointAsync(header)));
            }

            // A later proposer adopts a chunk that gets no votes, under its right header.
            await pipeline.Until(() => Landed(pipeline, 3) is not null, what: "slot 3 on L1");
            Assert.Equal(good, Landed(pipeline, 3));

            // Two complete the quorum, and the third does not vote if it has the certificate first.
            Assert.Contains(
                pipeline.Signed.Count(static one => one.Duty is { Slot: 3, Attestation: AttestationKind.Vote }),
                (int[])(what == "nothing" ? [2, 3] : [0]));
            await pipeline.SettleAsync(slots: 12);
        });

    [Theory]
    [InlineData("in hash")]
    [InlineData("fee recipient")]
    public void A_chunk_that_no_checkpoint_can_have_costs_only_its_own_slot(string what) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Withhold(3);
            pipeline.Load(6);
            await pipeline.UntilSlot(3, TimeSpan.FromSeconds(1));
            if (what == "fee recipient")
            {
                await pipeline.Grains.Chunk(3, 0).Propose(ForgedChunks.OnHead(pipeline, 3, static header => header));
                await pipeline.UntilSlot(3, TimeSpan.FromSeconds(4));
            }

            uint index = (uint)pipeline.Chunks(0, 3).Count;
            ChunkProposal chunk = ForgedChunks.On(
                pipeline.Replica(0).View.Recent[^1],
                pipeline,
                3,
                header => index > 0 ? header with { FeeRecipient = SimulatedPipeline.AddressOf(0) } : header,
                index: index,
                isLast: true,
                inHash: index > 0 ? default : new Hash256(Enumerable.Repeat((byte)5, 32).ToArray()));
            Assert.Equal(MessageOutcome.Accepted, (await pipeline.Grains.Chunk(3, index).Propose(chunk)).Outcome);
            await pipeline.UntilSlot(8);
            Assert.NotNull(Landed(pipeline, 4));
            Assert.NotNull(Landed(pipeline, 5));
            await pipeline.SettleAsync();
        });

    private static CheckpointHeader? Landed(SimulatedPipeline pipeline, ulong slot) => pipeline.Landed().FirstOrDefault(landed => landed.Header.Slot == slot)?.Header;

    /// <summary>What says that a member has executed something; a vote to lock does not.</summary>
    private static IEnumerable<(Address Validator, Duty Duty, DateTimeOffset At)> SignedOf(SimulatedPipeline pipeline, ulong slot) =>
        pipeline.Signed.Where(signed => signed.Duty.Slot == slot && signed.Duty.Attestation == AttestationKind.Executed);

    [Fact]
    public void A_certificate_whose_announcement_is_lost_is_fetched_and_holds_no_checkpoint_up() => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(18);
        pipeline.Lose = static message => message is { Interface: nameof(ISlotGrain), Method: nameof(ISlotGrain.Certified) } && message.Argument(0) is ChunkCertificate { Slot: 2, Index: 1 };
        await pipeline.UntilSlot(3, TimeSpan.FromSeconds(2));
        for (int silo = 0; silo < 3; silo++)
        {
            Assert.Contains(pipeline.Events(silo).OfType<ReplicaEvent.ChunkCertified>(), certified => certified.Certificate is { Slot: 2, Index: 1 });
            Assert.Contains(pipeline.Events(silo).OfType<ReplicaEvent.CheckpointProposed>(), proposed => proposed.Header.Slot == 2);
        }

        pipeline.Lose = null;
        await pipeline.SettleAsync();
    });
}
