using Cloud.Replica.ForkChoice;
using Cloud.Replica.Import;
using Cloud.Replica.Node;
using Cloud.Replica.Options;
using Cloud.Settlement.L1Events;
using Cloud.Simulation.Doubles;

namespace Cloud.Replica.Tests.Node;

/// <summary>The node's prover takes a stored block for verified, so one that is not must lead to a repair.</summary>
public sealed class UnverifiedBlockTests
{
    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time = new(NodeRollup.Start);

    private Address Receiver => _rollup.Accounts[1];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stored_block_is_a_divergence_if_its_second_execution_failed(bool fails) =>
        VirtualRun.Run(_time, async () =>
        {
            // The builder is the first to read the receiver's balance.
            int reads = 0;
            MemoryChainStorage storage = new() { Misreads = address => fails && address == Receiver && reads++ == 0 };
            ReplicaOptions options = new() { Chain = new ChainOptions { SettleDepth = 1 } };
            TestNode built = await TestNode.OpenAsync(_rollup, _time, storage, options: options);
            await using ReplicaNode node = built.Node;
            await built.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0, Receiver));
            await built.BuildAsync(1, 0, isLast: true);
            RollupChange landed = new RollupChange.CheckpointLanded(1, built.Checkpoint(1), AttestationVerdict.Valid);

            await node.L1MovedAsync(NodeRollup.L1(100, 12));
            await node.L1MovedAsync(NodeRollup.L1(101, 14, "", landed));
            await node.L1MovedAsync(NodeRollup.L1(102, 16));

            Assert.Equal((1UL, fails), (storage.Head!.Number, node.Diverged.IsCompleted));
            if (fails)
            {
                Contradiction found = await node.Diverged;
                Assert.True(found.IsDivergence);
                Assert.EndsWith("whose second execution failed.", found.Cause, StringComparison.Ordinal);
            }
        });
}
