using System.Text.Json;
using Cloud.Duties.Memory;
using Cloud.Execution.State;
using Cloud.Gateway.Eth;
using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

public sealed class ReplayTests
{
    [Fact]
    public async Task Transactions_that_are_traced_in_any_order_have_the_traces_of_their_whole_block()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address counter = await chain.DeployAsync(Contracts.Counter, 0, 0);
        await chain.SealAsync();
        List<(string Hash, string Trace)> traces = [];
        object tracer = new { tracer = "prestateTracer", tracerConfig = new { diffMode = true } };
        for (ulong nonce = 1; nonce <= 60; nonce++)
        {
            await chain.SendAsync(chain.Transfer(0, nonce, counter, 0, 100_000));
            if (nonce % 30 == 0)
            {
                await chain.SealAsync();
                JsonElement block = await chain.ResultAsync("debug_traceBlockByNumber", "latest", tracer);
                traces.AddRange(block.EnumerateArray().Select(static one =>
                    (one.GetProperty("txHash").GetString()!, one.GetProperty("result").GetRawText())));
            }
        }

        Assert.Equal(60, traces.Count);
        foreach (int place in (int[])[9, 8, 29, 0, 16, 23, 24, 7, 59, 17, 46, .. Enumerable.Range(0, 60)])
        {
            JsonElement trace = await chain.ResultAsync("debug_traceTransaction", traces[place].Hash, tracer);
            Assert.Equal(traces[place].Trace, trace.GetRawText());
        }
    }

    [Fact]
    public void Only_the_parts_of_one_block_are_kept_and_only_if_they_fit()
    {
        StateChanges part = new();
        part.For(default).After = default(Account);
        (Hash256 first, Hash256 second) = (Hash256.Parse($"0x{1:x64}"), Hash256.Parse($"0x{2:x64}"));
        using MemoryShare memory = new(2_000);
        ReplayedParts kept = new(memory);

        kept.Keep(first, [part, part]);
        kept.Keep(first, [part]);
        kept.Keep(second, [part, part, part]);
        Assert.Equal((2, 0), (kept.Of(first).Length, kept.Of(second).Length));

        kept.Keep(second, [part]);
        Assert.Equal((0, 1), (kept.Of(first).Length, kept.Of(second).Length));
    }
}
