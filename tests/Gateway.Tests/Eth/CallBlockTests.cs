using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>The block that a call runs in, for each tag.</summary>
public sealed class CallBlockTests
{
    private const string Probe = "0x00000000000000000000000000000000000000ee";
    private const string Number = "0x435f5260205ff3";
    private const string Timestamp = "0x425f5260205ff3";
    private const string ParentHash = "0x60014303405f5260205ff3";

    [Fact]
    public async Task On_a_resting_chain_pending_and_every_estimate_run_in_the_block_that_comes_next()
    {
        await using TestChain chain = await TestChain.StartAsync();
        chain.Manual!.Advance(TimeSpan.FromMinutes(10) + TimeSpan.FromSeconds(5));
        ulong slot = chain.Node.Timetable.Consensus.BuildingSlotAt(chain.Time.GetUtcNow())!.Value;
        ulong next = chain.Node.Timetable.Consensus.ChunkTimestamp(slot, 0);

        // It reverts while the timestamp is below the first word of its calldata.
        object timeLock = CodeOf("0x6000354210600957005b5f5ffd");
        object expired = new { to = Probe, data = $"0x{next:x64}" };
        object locked = new { to = Probe, data = $"0x{next + 1:x64}" };
        foreach (string? tag in (string?[])[null, "latest", "pending"])
        {
            await chain.ResultAsync("eth_estimateGas", expired, tag, timeLock);
            Assert.Equal(3, (await chain.ErrorAsync("eth_estimateGas", locked, tag, timeLock)).Code);
            JsonElement list = await chain.ResultAsync("eth_createAccessList", expired, tag, timeLock);
            Assert.False(list.TryGetProperty("error", out _));
        }

        Hash256 parent = chain.Node.View.Latest.Hash;
        Assert.Equal($"0x{next:x64}", await SeenAsync(chain, Timestamp, "pending"));
        Assert.Equal($"0x{1:x64}", await SeenAsync(chain, Number, "pending"));
        Assert.Equal($"{parent}", await SeenAsync(chain, ParentHash, "pending"));
        object history = new { to = "0x0000f90827f1c53a10cb7a02335b175320002935", data = $"0x{0:x64}" };
        Assert.Equal($"{parent}", (await chain.ResultAsync("eth_call", history, "pending")).GetString());
        JsonElement simulated = await chain.ResultAsync(
            "eth_simulateV1", new { blockStateCalls = new[] { new { } } }, "pending");
        Assert.Equal($"0x{next:x}", simulated[0].GetProperty("timestamp").GetString());
        Assert.Equal($"0x{chain.Node.View.Latest.Header.Timestamp:x64}", await SeenAsync(chain, Timestamp, "latest"));
    }

    [Fact]
    public async Task Latest_is_the_sealed_block_until_a_later_one_has_shown_a_receipt()
    {
        await using TestChain chain = await TestChain.StartAsync();
        await chain.SealAsync();
        await chain.FlashblockAsync();
        Assert.Equal($"0x{1:x64}", await SeenAsync(chain, Number, "latest"));
        Assert.Equal($"0x{2:x64}", await SeenAsync(chain, Number, "pending"));

        // A contract must not see a time before the one that a transaction has stored.
        await chain.SendAsync(chain.Transfer(0, 0));
        await chain.FlashblockAsync();
        Assert.Equal($"0x{chain.Node.View.Pending!.Header.Timestamp:x64}", await SeenAsync(chain, Timestamp, "latest"));
    }

    [Fact]
    public async Task A_fee_cap_from_the_latest_header_is_accepted_while_the_base_fee_rises()
    {
        await using RisingFeeChain chain = await RisingFeeChain.StartAsync();
        await chain.SendAsync(chain.Transfer(0, 0));
        await chain.FlashblockAsync();
        UInt256 latest = chain.Node.View.Latest.Header.BaseFeePerGas;
        Assert.True(chain.Node.View.Pending!.Header.BaseFeePerGas > latest + 10UL);

        foreach (string method in (string[])["eth_estimateGas", "eth_call", "eth_createAccessList"])
        {
            foreach (string? tag in (string?[])[null, "latest", "pending"])
            {
                await chain.ResultAsync(method, Offering(latest + 10UL), tag);
                (_, string refusal, _) = await chain.ErrorAsync(method, Offering(latest - 1UL), tag);
                Assert.Contains("less than block base fee", refusal, StringComparison.Ordinal);
            }
        }

        object Offering(UInt256 cap) => new
        {
            from = $"{chain.User(1)}",
            to = Probe,
            maxFeePerGas = cap.ToQuantity(),
            maxPriorityFeePerGas = "0xa",
        };
    }

    private static Dictionary<string, object> CodeOf(string code) => new() { [Probe] = new { code } };

    private static async Task<string?> SeenAsync(TestChain chain, string code, string tag) =>
        (await chain.ResultAsync("eth_call", new { to = Probe }, tag, CodeOf(code))).GetString();
}
