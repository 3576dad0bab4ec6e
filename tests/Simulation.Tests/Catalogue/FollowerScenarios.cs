using Cloud.Network.Links;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Statuses;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>One installation has all keys. A follower dials it, and a second follower dials the first.</summary>
[Trait("Category", "Simulation")]
public sealed class FollowerScenarios
{
    private const int Last = 2;

    private static readonly PipelineSetup Line =
        Installations.Of(new PeerLayout { Installations = [0, 1, 2], Members = 1, Links = [(1, 0), (2, 1)] });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_follower_behind_a_follower_forwards_a_transaction_and_shows_each_status(bool hasBatches) =>
        PipelineTest.Run(
            async pipeline =>
            {
                await pipeline.UntilSlot(1, TimeSpan.FromSeconds(0.5));
                Assert.True(pipeline.Node(Last).HasCaughtUp);
                Hash256 sent = (await pipeline.Submit(user: 0, Last))!.Value;
                await pipeline.UntilAllHave(2);

                TransactionStatus[] steps =
                    [.. pipeline.Replica(Last).FindReport(sent)!.History.Select(static step => step.Status)];
                Assert.Contains(steps, static step => step is TransactionStatus.Preconfirmed);
                Assert.Contains(steps, static step => step is TransactionStatus.Attested);
                Assert.Contains(steps, static step => step is TransactionStatus.Locked);
                Assert.Contains(steps, static step => step is TransactionStatus.Checkpointed);
                Assert.Equal(pipeline.Replica(0).View.Tips.Checkpointed, pipeline.Replica(Last).View.Tips.Checkpointed);
                Assert.Empty(pipeline.Links.Refusals);
            },
            Line with { Batches = hasBatches ? new BatchRules() : null });

    [Fact]
    public void A_follower_refuses_changed_messages_and_executes_none_of_them() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(4);
            await pipeline.UntilSlot(1, TimeSpan.FromSeconds(0.5));
            pipeline.Links.Change = static (from, to, bytes) =>
                (from, to) == (1, Last)
                && PeerFrame.Decode(bytes) is { Kind: FrameKind.Gossip or FrameKind.Answer } frame
                    ? (frame with { Items = [.. frame.Items.Select(Changed)] }).Encode()
                    : bytes;
            await pipeline.UntilSlot(2);

            Assert.Contains(
                pipeline.Links.Refusals, static one => one is (Last, { Fault: PeerFault.InvalidMessages }));
            Assert.NotEmpty(pipeline.Chunks(1, 1));
            Assert.Empty(pipeline.Chunks(Last, 1));
            await pipeline.SettleAsync();

            static byte[] Changed(byte[] item) =>
                [.. item.Select((value, at) => at == item.Length / 3 ? (byte)(value ^ 1) : value)];
        },
        Line);

    [Fact]
    public void A_new_follower_gets_the_locked_backlog_and_its_blobs_from_a_follower() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Chain.IsCongested = true;
            pipeline.Load(2);
            pipeline.Kill(Last);
            pipeline.LoseDisk(Last);

            // Later than gossip remembers the first lock.
            await pipeline.UntilSlot(13, TimeSpan.FromSeconds(1));
            pipeline.Kill(0);
            LockCertificate[] locks = [.. pipeline.Replica(1).View.Locks];
            Assert.Equal(13, locks.Length);
            await pipeline.Restart(Last);
            await pipeline.Until(() => pipeline.Replica(Last).View.Locks.SequenceEqual(locks)
                && locks.All(held => pipeline.BlobsOf(Last).ContainsKey(held.Data!.Blobs.VersionedHashes[0])));

            // The operator is gone, and so is the first follower. The second one posts what was locked.
            pipeline.Kill(1);
            pipeline.EndL1Faults();
            await pipeline.Until(() => pipeline.Landed().Count() == locks.Length);
        },
        Line with { Backlog = new BacklogRules(20, 22) });

    [Fact]
    public void The_newest_lock_reaches_a_follower_that_was_once_told_there_is_none() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Chain.IsCongested = true;
            pipeline.Kill(Last);
            await pipeline.UntilSlot(1, TimeSpan.FromSeconds(1));
            pipeline.Kill(0);
            await pipeline.UntilSlot(12);
            pipeline.Links.Change = static (_, _, bytes) => PeerFrame.Decode(bytes) is { Kind: FrameKind.Answer } frame
                ? (frame with { Items = [] }).Encode()
                : bytes;
            await pipeline.Restart(Last);
            await pipeline.UntilSlot(13);
            Assert.Empty(pipeline.Replica(Last).View.Locks);

            pipeline.Links.Change = null;
            await pipeline.Until(() => pipeline.Replica(Last).View.Locks.Length == 1, pipeline.Setup.Slot);
        },
        Line);

    [Fact]
    public void Two_new_followers_do_not_take_each_other_for_the_chain() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Links.Separate(TimeSpan.FromSeconds(4), 0);
            await pipeline.Delay(TimeSpan.FromSeconds(3));
            Assert.Single(pipeline.Network(Last).Router.Peers);
            Assert.False(pipeline.Node(1).HasCaughtUp || pipeline.Node(Last).HasCaughtUp);
            await pipeline.Until(() => pipeline.Node(Last).HasCaughtUp, TimeSpan.FromSeconds(4));
        },
        Line);

    [Fact]
    public void A_follower_without_a_peer_raises_an_alarm_until_it_has_one() => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(0);
            pipeline.Kill(1);
            await pipeline.Until(() => pipeline.FindAlarm(Last, "no-peers") is not null);
            Assert.Null(pipeline.FindAlarm(0, "no-peers"));
            await pipeline.Restart(1);
            await pipeline.Until(() => pipeline.FindAlarm(Last, "no-peers") is null, TimeSpan.FromSeconds(3));
        },
        Line);
}
