using System.Collections.Immutable;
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
        await slot.Count([Vote(0), forged, Vote(0)], null);
        await slot.Count([], rollup.ProposeCheckpoint([rollup.Propose(0, isLast: true)]));
        await slot.Count([.. members.Select(member => rollup.Attest(member, header))], null);
        Assert.Empty((await slot.Count([Vote(1)], null)).OfType<LockCertificate>());
        Assert.Null((await slot.View())!.Lock);

        LockCertificate held = Assert.Single((await slot.Count([Vote(2)], null)).OfType<LockCertificate>());
        Assert.Equal(new CertificateCheck.Valid(3), held.Check(rollup.Settings.Domains, rollup.Committee));
        Assert.Equal(header, held.Checkpoint);
        await slot.Count([Vote(3)], null);
        Assert.Equal(held, (await slot.View())!.Lock);
    }
}
