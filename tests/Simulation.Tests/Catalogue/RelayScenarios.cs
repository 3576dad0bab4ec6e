using Cloud.Network.Links;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Four members, each with a link to each other one.</summary>
[Trait("Category", "Simulation")]
public sealed class RelayScenarios
{
    /// <summary>Before the user's node repeats a transaction.</summary>
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(1.5);

    [Fact]
    public void A_transaction_travels_once_to_each_other_member() => Run(async p =>
    {
        int copies = 0;
        p.Links.Change = (_, _, bytes) =>
        {
            copies += HasTransactions(bytes) ? 1 : 0;
            return bytes;
        };

        await SubmitUntilAttestedAsync(p, (p.ProposerHome(1) + 1) % 4, Soon);

        Assert.Equal(3, copies);
    });

    [Fact]
    public void A_repeated_transaction_is_relayed_around_a_live_link_that_loses_it() => Run(async p =>
    {
        (int proposer, int user) = (p.ProposerHome(1), (p.ProposerHome(1) + 1) % 4);
        p.Links.Change = (from, to, bytes) => (from, to) == (user, proposer) && HasTransactions(bytes)
            ? new PeerFrame(FrameKind.Gossip, [], []).Encode()
            : bytes;

        await SubmitUntilAttestedAsync(p, user, p.Timetable.FrameEnd(1) - p.Now);
    });

    [Fact]
    public void The_others_relay_around_a_link_that_has_gone_dark() => Run(async p =>
    {
        (int proposer, int user) = (p.ProposerHome(2), (p.ProposerHome(2) + 1) % 4);
        await p.Delay(p.Timetable.FrameStart(2) - TimeSpan.FromSeconds(3.5) - p.Now);
        p.Links.Darken(TimeSpan.FromSeconds(10), proposer, user);
        await p.UntilSlot(2);

        await SubmitUntilAttestedAsync(p, user, Soon);
    });

    private static bool HasTransactions(byte[] frame) => PeerFrame.Decode(frame)!.Kind == FrameKind.Transactions;

    private static async Task SubmitUntilAttestedAsync(SimulatedPipeline pipeline, int silo, TimeSpan limit)
    {
        (int before, _) = pipeline.AttestedPromises(silo);
        Assert.IsType<Hash256>(await pipeline.Submit(0, silo));
        await pipeline.Until(() => pipeline.AttestedPromises(silo) == (before + 1, 0), limit);
    }

    private static void Run(Func<SimulatedPipeline, Task> scenario) => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(1);
            await scenario(pipeline);
            await pipeline.SettleAsync();
        },
        Installations.Of(new PeerLayout()) with { Slot = TimeSpan.FromSeconds(24) });
}
