using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Options;
using Cloud.Replica.Statuses;
using Cloud.Replica.Work;

namespace Cloud.Replica.Tests.Node;

public sealed class SlowCallTests
{
    private static readonly Address Endless = Address.Parse("0x00000000000000000000000000000000000000e0");

    [Theory]
    [InlineData(5, false)]
    [InlineData(11.8, true)]
    public void A_chunk_shows_transfers_while_it_waits_for_a_slow_call_and_is_the_last_if_that_took_the_slot(
        double seconds, bool isLast)
    {
        NodeRollup plain = new();
        GenesisAccount contract = new(Endless, default, 1, Bytes.FromHex("0x5b5f56"));
        NodeRollup rollup = new() { Genesis = plain.Genesis with { Accounts = plain.Genesis.Accounts.Add(contract) } };
        ManualTime time = new(rollup.Timetable.Consensus.FrameStart(1));
        VirtualRun.Run(time, async () =>
        {
            ReplicaOptions options = new()
            {
                Budgets = LocalBudgets.Cluster with { FlashblockSpacing = TimeSpan.FromMilliseconds(5) },
            };
            TestNode node = await TestNode.OpenAsync(
                rollup, time, options: options, work: new SlowAside(TimeSpan.FromSeconds(seconds), time));
            Hash256 slow = await node.SubmitAsync(rollup.Send(rollup.Accounts[0], 0, Endless, gas: 2_500_000));
            Task<ChunkProposal> building = node.BuildAsync(1, 0);
            await Task.Delay(TimeSpan.FromSeconds(3), time);
            Hash256 transfer = await node.SubmitAsync(rollup.Send(rollup.Accounts[1], 0));
            await Task.Delay(TimeSpan.FromMilliseconds(2), time);
            Assert.IsType<TransactionStatus.Preconfirmed>(node.StatusOf(transfer));

            ChunkHeader header = (await building).Header;
            Assert.Equal([transfer, slow], header.Transactions);
            Assert.Equal(isLast, header.IsLast);
        });
    }

    /// <summary>Runs work at once, except a slow call, which takes a time.</summary>
    private sealed class SlowAside(TimeSpan duration, TimeProvider time) : IWorkRunner
    {
        private readonly InlineWorkRunner _inner = new();

        public int MaxThreads => 1;

        public void Post(Action work) => _inner.Post(work);

        public async Task<T> RunAsync<T>(Func<Task<T>> work)
        {
            await Task.Delay(typeof(T) == typeof(bool) ? duration : TimeSpan.Zero, time);
            return await work();
        }
    }
}
