using Cloud.Network.Gossiping;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>
/// A proposer is killed in slot 1, and the others seal its open chunk. It returns in its slot 3, and proposes to adopt
/// what only it has. Another member has slot 4.
/// </summary>
[Trait("Category", "Simulation")]
public sealed class ReturnScenarios
{
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(200);

    private static readonly PipelineSetup Four =
        Installations.Of(new PeerLayout { Latency = TimeSpan.FromMilliseconds(40) });

    [Theory]
    [InlineData(false, 0.5)]
    [InlineData(true, 5)]
    public void A_longer_version_of_a_sealed_chunk_keeps_its_attested_promises(bool hasBatches, double seconds) => Run(
        hasBatches,
        lossAt: 3,
        async (p, returning, _) =>
        {
            await p.UntilSlot(4, TimeSpan.FromSeconds(-seconds));
            await p.Restart(returning);
        });

    [Theory]
    [InlineData(false, 3, 1)]
    [InlineData(true, 3, 0.25)]
    [InlineData(false, 2.05, 0.25)]
    public void A_proposal_that_the_next_slot_has_overtaken_does_not_displace_it(
        bool hasBatches, double lossAt, double heardAt) => Run(
        hasBatches,
        lossAt,
        async (p, returning, _) =>
        {
            DateTimeOffset heard = p.Timetable.FrameStart(4) + TimeSpan.FromSeconds(heardAt);
            await p.UntilSlot(4, TimeSpan.FromSeconds(-1));
            p.LoseGossip((from, _, topic) => from == returning && topic == GossipTopic.Ballot && p.Now < heard);
            await p.Restart(returning);
        });

    [Fact]
    public void Late_votes_for_it_break_no_attested_promise() => Run(
        hasBatches: false,
        lossAt: 3,
        async (p, returning, next) =>
        {
            // The next proposer does not hear of the proposal, and the others' votes are late.
            DateTimeOffset heard = p.Timetable.FrameStart(4) + TimeSpan.FromSeconds(1);
            await p.UntilSlot(4, TimeSpan.FromSeconds(-1));
            p.LoseGossip((from, to, topic) => p.Now < heard && (to == next || from != returning)
                && topic is GossipTopic.Ballot or GossipTopic.ViewCertificate);
            await p.Restart(returning);
        });

    /// <param name="hasBatches">Whether the rollup has certified batches.</param>
    /// <param name="lossAt">The second of slot 1 from which nobody hears the proposer. A chunk lasts two.</param>
    /// <param name="comeBack">Restarts the proposer. It gets that silo, and the one of the next proposer.</param>
    private static void Run(bool hasBatches, double lossAt, Func<SimulatedPipeline, int, int, Task> comeBack) =>
        PipelineTest.Run(
            async p =>
            {
                (int home, int next) = (p.ProposerHome(1), p.ProposerHome(4));
                UnsuitableSeedException.ThrowUnless(
                    p.ProposerHome(2) == home && p.ProposerHome(3) == home && next != home);
                DateTimeOffset loss = p.Timetable.FrameStart(1) + TimeSpan.FromSeconds(lossAt);
                p.LoseGossip((from, _, topic) =>
                    from == home && p.Now > loss && topic is GossipTopic.Flashblock or GossipTopic.Chunk);
                await p.UntilSlot(1);
                await SendUntil(p, home, p.Timetable.FrameStart(1) + TimeSpan.FromSeconds(4.5));
                p.Kill(home);
                p.Links.Heal();

                await comeBack(p, home, next);
                await p.UntilSlot(4);
                await SendUntil(p, next, p.Timetable.FrameStart(5));
                await p.SettleAsync();

                Assert.All(p.Replicas.Keys, silo => Assert.Equal(0, p.AttestedPromises(silo).Broken));
                Assert.NotEqual(0, p.AttestedPromises(next).Given);
            },
            Four with { Batches = hasBatches ? new() : null });

    private static async Task SendUntil(SimulatedPipeline pipeline, int silo, DateTimeOffset end)
    {
        for (int user = 0; pipeline.Now < end; user = (user + 1) % 8)
        {
            await pipeline.Submit(user, silo);
            await pipeline.Delay(Pace);
        }
    }
}
