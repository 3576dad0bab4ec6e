using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Grains.Tests.Support;
using Cloud.Protocol.Messages;

namespace Cloud.Grains.Tests.Slots;

public sealed class LockTallyTests(PipelineCluster cluster) : IClassFixture<PipelineCluster>
{
    [Fact]
    public async Task A_checkpoint_is_locked_by_a_quorum_of_votes_and_by_nothing_less()
    {
        TestRollup rollup = cluster.Rollup;
        ImmutableArray<Address> members = rollup.Committee.Members;
        ISlotGrain slot = cluster.Grains.Slot(TestRollup.Slot);
        CheckpointHeader header = rollup.ProposeCheckpoint([rollup.Propose(0, isLast: true)]).Header;
        CheckpointAttestation Vote(int member) => rollup.Attest(members[member], header, AttestationKind.Locked);

        // A vote that comes before the checkpoint counts with it; one that somebody forged, or sent twice, never does.
        CheckpointAttestation forged = Vote(1) with { Signature = rollup.Sign(rollup.Outsider, Vote(1).Statement) };
        BatchReply early = await slot.Attest([Vote(0), forged, Vote(0)]);
        Assert.Equal([MessageOutcome.Accepted, MessageOutcome.Rejected, MessageOutcome.Duplicate],
            early.Replies.Select(reply => reply.Outcome));
        await slot.Count([], rollup.ProposeCheckpoint([rollup.Propose(0, isLast: true)]));
        await slot.Attest([.. members.Select(member => rollup.Attest(member, header))]);
        Assert.False((await slot.Attest([Vote(1)])).IsCertified);
        Assert.Null(await slot.FindLock());

        Assert.True((await slot.Attest([Vote(2)])).IsCertified);
        Assert.Equal(new CertificateCheck.Valid(3), (await slot.FindLock())!.Check(rollup.Settings.Domains, rollup.Committee));
        Assert.Equal(header, (await slot.FindLock())!.Checkpoint);
        Assert.Equal(MessageOutcome.Late, (await slot.Attest([Vote(3)])).Replies.Single().Outcome);
    }
}
