using Cloud.Consensus.Members;
using Cloud.Protocol.Messages;
using Cloud.Silo.Pipeline;

namespace Cloud.Grains.Tests.Pipeline;

/// <summary>A silo that ends in order, of three that share a storage.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class SiloStopTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Its_validators_wake_elsewhere_without_waiting_for_a_heartbeat()
    {
        // Nobody looks after validators but when a silo comes or goes.
        await using RealTimePipeline pipeline = new(validators: 6, silos: 3, heartbeat: TimeSpan.FromHours(1));
        await pipeline.StartAsync();
        await Until(() => pipeline.Genesis.Validators.All(validator => HostOf(pipeline, validator) is not null));
        SiloNode leaving = HostOf(pipeline, pipeline.ProposerOf(0))!;
        Address[] guests = [.. leaving.Residents.Validators.Keys];
        SiloNode[] staying = [.. pipeline.Nodes.Where(node => node != leaving)];
        Assert.NotEmpty(guests);
        await pipeline.StopAsync(leaving);

        // The silo does not wait for the calls that wake them, so one may still be on its way.
        await Until(() => guests.All(validator => staying.Any(node => node.Residents.Validators.ContainsKey(validator))));
        Assert.Empty(leaving.Residents.Validators);
    }

    [Fact]
    public async Task One_that_comes_back_takes_its_share_of_the_validators_and_the_chain_goes_on()
    {
        await using RealTimePipeline pipeline = new(validators: 8, silos: 2, users: 1);
        await pipeline.StartAsync();
        SiloNode staying = pipeline.Node();
        await pipeline.StopAsync(pipeline.Node(1));
        await Until(() => staying.Residents.Validators.Count == 8);

        SiloNode back = await pipeline.RestartAsync();
        await Until(() => (staying.Residents.Validators.Count, back.Residents.Validators.Count) == (4, 4));

        // A quorum is six: it takes both silos.
        ulong built = staying.Replica.View.Tips.Proposed.Number;
        await back.Replica.SubmitAsync(pipeline.Transfer(0, 0).Memory);
        await Until(() => staying.Replica.View.Tips.Attested.Number > built);
        Assert.Equal(pipeline.Genesis.Validators.Order(), staying.Residents.Validators.Keys.Concat(back.Residents.Validators.Keys).Order());
    }

    [Fact]
    public async Task Whose_replica_has_stopped_signs_no_checkpoint_that_leaves_out_what_was_shown()
    {
        await using RealTimePipeline pipeline = new(validators: 1, silos: 1, users: 1);
        await pipeline.StartAsync();
        SiloNode node = pipeline.Node();
        ulong nonce = 0;
        IProposer? duty = null;
        await Until(async () =>
        {
            await node.Replica.SubmitAsync(pipeline.Transfer(0, nonce++).Memory);
            duty = node.Residents.Proposers.Find(duty => node.Replica.View.HasChunk(duty.Slot, 0) && node.Replica.FindFlashblocks(duty.Slot, 1).Length > 0 && !node.Replica.View.HasChunk(duty.Slot, 1));
            return duty is not null;
        });
        node.Replica.Abort();
        await Until(() => !node.Residents.Proposers.Contains(duty!));
        Assert.False(pipeline.Keys.HasSigned(Duty.CheckpointAttestation(duty!.Slot, AttestationKind.Executed)));
    }

    private static SiloNode? HostOf(RealTimePipeline pipeline, Address validator) => pipeline.Nodes.FirstOrDefault(node => node.Residents.Validators.ContainsKey(validator));

    private static Task Until(Func<bool> condition) => Until(() => Task.FromResult(condition()));

    private static async Task Until(Func<Task<bool>> condition)
    {
        using CancellationTokenSource limit = new(Patience);
        while (!await condition())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, limit.Token);
        }
    }
}
