using Cloud.Consensus.Signing;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Grains.Tests.Support;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cloud.Grains.Tests.Signing;

public sealed class LedgerSizeTests
{
    // LMDB gives a record above half a page its own pages. Key, version and checksum take some of that half.
    private const int SharesAPage = 1_880;

    [Fact]
    public async Task The_record_that_each_attestation_rewrites_shares_its_page_with_other_keys()
    {
        TestRollup rollup = new();
        using SigningHost host = new(rollup);
        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        SigningLedger ledger = await host.OpenAsync();
        for (ulong slot = 1; slot <= 8; slot++)
        {
            for (uint chunk = 0; chunk < 6; chunk++)
            {
                Statement Of(AttestationKind kind) =>
                    new(Duty.ChunkAttestation(slot, rollup.Proposer, chunk, kind), TestRollup.Digest("chunk"));
                VotingState voted = new(Of(AttestationKind.Vote), Of(AttestationKind.Commit), 0, 0);
                await SignAsync(Duty.FlashblockAttestation(slot, rollup.Proposer, chunk, 400));
                await SignAsync(Of(AttestationKind.Executed).Duty);
                await ledger.DecideAsync((_, _) => new VotingDecision(voted));
            }

            await SignAsync(Duty.CheckpointAttestation(slot, AttestationKind.Executed));
            await SignAsync(Duty.CheckpointAttestation(slot, AttestationKind.Locked));
            LedgerState stored = (await host.ReadAsync<LedgerState>(GrainStates.Ledger)).State;
            Assert.InRange(services.GetRequiredService<Serializer>().SerializeToArray(stored).Length, 1, SharesAPage);
        }

        async Task SignAsync(Duty duty) => Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(
            duty, rollup.Settings.Domains.MessageOf(new Statement(duty, TestRollup.Digest("signed")))));
    }
}
