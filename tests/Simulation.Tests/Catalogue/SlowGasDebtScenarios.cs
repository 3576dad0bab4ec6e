using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Proposing;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>A rollup that weighs its second provers' time, and on which nothing else makes a block.</summary>
[Trait("Category", "Simulation")]
public sealed class SlowGasDebtScenarios
{
    // Init code with 7.3 million rounds of BLAKE2F, a little more than three blocks' slow gas. Its input is refused.
    private static readonly Bytes Slow = Convert.FromHexString("6070600153600260d4535f5f60d55f60095afa");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Empty_blocks_pay_a_debt_off_at_once_so_that_a_held_call_gets_in(bool mayRest) => PipelineTest.Run(
        static async p =>
        {
            await p.UntilSlot(2);
            await p.Submit(user: 0, to: null, Slow, gas: 8_000_000);
            await p.UntilSlot(2, p.Setup.Chunk);
            Hash256 held = (await p.Submit(user: 1, to: null, Bytes.Empty, gas: 8_000_000))!.Value;

            await p.UntilSlot(2, 4.5 * p.Setup.Chunk);
            Assert.Equal([1, 0, 0, 1], p.Chunks(0, 2).Select(static block => block.Transactions.Length));
            Assert.Equal(held, p.Chunks(0, 2)[^1].Transactions[0].Hash);
        },
        new PipelineSetup().On(SimulatedTransport.Local) with
        {
            // As on Ethereum, where a quiet chain that is awake builds a block every 6 s.
            Slot = TimeSpan.FromSeconds(24),
            L1Slot = TimeSpan.FromSeconds(12),
            Chunk = TimeSpan.FromSeconds(2),
            WeighsProverGas = true,
            Options = new()
            {
                Proposer = new ProposerOptions { StaysAwakeFor = TimeSpan.FromMinutes(3) },
                LongestRest = mayRest ? TimeSpan.FromHours(1) : TimeSpan.Zero,
            },
        });
}
