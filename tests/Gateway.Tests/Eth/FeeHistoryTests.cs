using System.Text.Json;
using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

public sealed class FeeHistoryTests
{
    [Fact]
    public async Task Rewards_are_the_tips_at_percentiles_of_a_blocks_gas_and_zero_in_an_empty_block()
    {
        await using TestChain chain = await TestChain.StartAsync();
        foreach ((int nonce, ulong tip) in ((ulong[])[7, 3, 9, 3]).Index())
        {
            await chain.SendAsync(
                (chain.Transfer(0, (ulong)nonce).Fields with { MaxPriorityFeePerGas = tip }).Sign(chain.Users[0]));
        }

        await chain.SealAsync();
        await chain.SealAsync();
        JsonElement history = await chain.ResultAsync("eth_feeHistory", 2, "latest", (int[])[0, 50, 51, 75, 100]);

        Assert.Equal(
            """[["0x3","0x3","0x7","0x7","0x9"],["0x0","0x0","0x0","0x0","0x0"]]""",
            history.GetProperty("reward").GetRawText());
    }
}
