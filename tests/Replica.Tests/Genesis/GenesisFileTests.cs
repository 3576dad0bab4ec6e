using System.Collections.Immutable;
using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Tests.Support;
using Cloud.Replica.Tests.Node;

namespace Cloud.Replica.Tests.Genesis;

public sealed class GenesisFileTests
{
    [Fact]
    public void What_is_written_is_read_again()
    {
        NodeRollup rollup = new();
        GenesisConfig genesis = rollup.Genesis with
        {
            Randao = NodeRollup.Digest("randao"),
            Accounts =
            [
                new GenesisAccount(
                    rollup.Accounts[0], UInt256.MaxValue, 7, new byte[] { 0x60, 0x01 }, ImmutableDictionary<UInt256, UInt256>.Empty.Add(3, 4).Add(UInt256.MaxValue, 1)),
                new GenesisAccount(rollup.Accounts[1], 5),
            ],
        };
        string text = GenesisFile.Write(genesis);
        GenesisConfig read = Assert.IsType<GenesisReading.Read>(GenesisFile.Parse(text)).Genesis;
        Assert.Equal(text, GenesisFile.Write(read));
        Assert.Equal(genesis.Timing, read.Timing);
        Assert.Equal(genesis.Chain, read.Chain);
        Assert.Equal(genesis.Validators, read.Validators);
        Assert.Equal(genesis.Randao, read.Randao);
        Assert.Equal(genesis.Accounts[0].Storage!.OrderBy(slot => slot.Key), read.Accounts[0].Storage!.OrderBy(slot => slot.Key));
    }

    [Fact]
    public void Limits_of_before_blobs_were_counted_stay_what_they_were()
    {
        NodeRollup rollup = new();
        string former = GenesisFile.Write(rollup.Genesis);
        Assert.DoesNotContain("blobs", former, StringComparison.Ordinal);
        GenesisConfig read = Assert.IsType<GenesisReading.Read>(GenesisFile.Parse(former)).Genesis;
        Assert.Equal((720_000UL, null), (read.SlotLimits.DataBytes, read.SlotLimits.Blobs));
        Assert.Equal(720_000, read.ChunkLimits.Data);
        GenesisConfig counted = rollup.Genesis with { SlotLimits = rollup.Genesis.SlotLimits with { Blobs = 12 } };
        Assert.Equal(counted.SlotLimits, Assert.IsType<GenesisReading.Read>(GenesisFile.Parse(GenesisFile.Write(counted))).Genesis.SlotLimits);
    }

    [Fact]
    public void Rules_of_batches_are_read_again_and_a_rollup_without_them_has_a_leader()
    {
        GenesisConfig genesis = new NodeRollup().Genesis;
        Assert.Equal(IngestMode.Leader, Assert.IsType<GenesisReading.Read>(GenesisFile.Parse(GenesisFile.Write(genesis))).Genesis.Ingest);
        BatchRules rules = new TestBatches(scheme: BatchScheme.Bls).Rules with { Interval = TimeSpan.FromMilliseconds(57), Lifetime = TimeSpan.FromMinutes(5) };
        BatchRules read = Assert.IsType<GenesisReading.Read>(GenesisFile.Parse(GenesisFile.Write(genesis with { Batches = rules }))).Genesis.Batches!;
        Assert.Equal(rules, read with { BlsKeys = rules.BlsKeys });
        Assert.Equal(rules.BlsKeys.ToArray(), read.BlsKeys.ToArray());
    }

    [Fact]
    public void Little_is_enough()
    {
        GenesisReading reading = GenesisFile.Parse("""
            {
              "chainId": "0x385", "rollup": "0x00000000000000000000000000000000000000c0",
              "timing": { "profile": "continuous", "genesis": 1800000000, "slot": 12, "l1Slot": 2, "chunk": 2 },
              "alloc": { "f39fd6e51aad88f6f4ce6ab8827279cfffb92266": { "balance": "0xde0b6b3a7640000" } } // as Ethereum's tools write it
            }
            """);
        GenesisConfig genesis = Assert.IsType<GenesisReading.Read>(reading).Genesis;
        Assert.Equal(901UL, genesis.Chain.ChainId);
        Assert.Equal(6, genesis.Timing.MaxChunksPerSlot);
        Assert.Equal(1_000_000_000_000_000_000UL, (ulong)genesis.Accounts[0].Balance);
    }

    [Theory]
    [InlineData("10", "64")]
    [InlineData("0x10", "0x064")]
    [InlineData("0000000000000000000000000000000000000000000000000000000000000010", "0064")]
    public void Storage_is_hex_with_or_without_its_prefix_as_in_geth(string slot, string value)
    {
        (UInt256 key, UInt256 word) = Assert.Single(ReadStorage(slot, value));
        Assert.Equal((16UL, 100UL), ((ulong)key, (ulong)word));
    }

    [Theory]
    [InlineData("100", "0x1")]
    [InlineData("0x1", "100")]
    [InlineData("0x1", "zz")]
    public void Storage_that_geth_would_not_read_is_refused_and_not_taken_for_decimal(string slot, string value) =>
        Assert.Contains(
            "0x", Assert.Throws<FormatException>(() => ReadStorage(slot, value)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("", "no JSON")]
    [InlineData("[]", "no object")]
    [InlineData("""{ "chainId": -1 }""", "chainId")]
    [InlineData("""{ "chainId": 1, "rollup": "0x12" }""", "rollup")]
    [InlineData("""{ "chainId": 1, "rollup": "0x00000000000000000000000000000000000000c0", "timing": { "profile": "fast", "genesis": 1 } }""", "timing.profile")]
    [InlineData("""{ "chainId": 1, "rollup": "0x00000000000000000000000000000000000000c0", "timing": { "profile": "continuous", "genesis": 1, "slot": 12, "l1Slot": 2 } }""", "timing.chunk")]
    [InlineData("""{ "chainId": 1, "rollup": "0x00000000000000000000000000000000000000c0", "timing": { "profile": "continuous", "genesis": 1, "slot": 13, "l1Slot": 2, "chunk": 2 } }""", "Timing.Slot")]
    [InlineData("""{ "chainId": 1, "rollup": "0x00000000000000000000000000000000000000c0", "timing": { "profile": "continuous", "genesis": 1, "slot": 12, "l1Slot": 2, "chunk": 2 }, "alloc": { "0x1": {} } }""", "alloc")]
    [InlineData("""{ "chainId": 1, "rollup": "0x00000000000000000000000000000000000000c0", "timing": { "profile": "continuous", "genesis": 1, "slot": 12, "l1Slot": 2, "chunk": 2 }, "gasLimit": 1 }""", "GasLimit")]
    public void Bad_files_are_refused_with_the_name_of_what_is_wrong(string text, string part)
    {
        ImmutableArray<string> faults = Assert.IsType<GenesisReading.Refused>(GenesisFile.Parse(text)).Faults;
        Assert.Contains(faults, fault => fault.Contains(part, StringComparison.Ordinal));
    }

    private static ImmutableDictionary<UInt256, UInt256> ReadStorage(string slot, string value) => GenesisFile
        .ReadAccounts(JsonElement.Parse($$"""{"{{new string('7', 40)}}":{"storage":{"{{slot}}":"{{value}}"} } }"""))[0]
        .Storage!;
}
