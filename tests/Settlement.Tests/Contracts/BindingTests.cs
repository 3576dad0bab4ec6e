using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>Compares the generated calls with a second encoder, and gives their readers bad answers.</summary>
public sealed class BindingTests
{
    private static readonly Address Account = Address.Parse("0x00000000000000000000000000000000000000aa");
    private static readonly Hash256 Word = Keccak256.Hash([1]);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(32)]
    [InlineData(33)]
    public void Calldata_is_the_standard_encoding(int length)
    {
        byte[] data = [.. Enumerable.Repeat((byte)0xff, length)];
        CheckpointRecord record = new(Word, default, ulong.MaxValue, 0);
        AbiTuple locked = new AbiTuple()
            .AddArray(new AbiTuple().Add(Account).Add(default(Address))).Add(UInt256.MaxValue).AddBytes(data)
            .AddBytes([]).AddArray(new AbiTuple().Add(record.Encode()).Add(record.Encode()));
        Bytes expected = new AbiTuple()
            .Add(Word).Add(Hash256.Zero).Add(Word).AddBytes(data).AddArray(new AbiTuple().AddBytes(data).AddBytes([]))
            .Add(locked).EncodeCall(ContractArtifact.Rollup.Selector("proposeWith").Span);

        Solidity.Lock typed =
            new([Account, default], UInt256.MaxValue, data, default, [record.ToAbi(), record.ToAbi()]);
        Assert.Equal(expected, RollupAbi.ProposeWith(Word, default, Word, data, [data, default], typed));
    }

    [Fact]
    public void An_answer_that_is_cut_off_anywhere_is_malformed()
    {
        byte[] whole = new AbiTuple()
            .AddArray(new AbiTuple().Add(Word))
            .AddArray(new AbiTuple().Add(new AbiTuple().Add(Account).Add(7UL).Add(Word).AddBytes(Word.ToArray())))
            .Encode();
        Assert.Equal(
            new Solidity.Change(Account, 7, Word, Word.ToArray()),
            Assert.Single(GovernorAbi.Scheduled.Read(whole)!.Value.Changes));
        for (int length = 0; length < whole.Length; length++)
        {
            Assert.Null(GovernorAbi.Scheduled.Read(whole[..length]));
        }
    }

    [Fact]
    public void An_array_that_is_longer_than_its_answer_is_malformed() =>
        Assert.Null(RollupAbi.Forks.Read(new AbiTuple().Add(32UL).Add((ulong)int.MaxValue).Encode()));

    [Fact]
    public void A_value_out_of_range_is_malformed_and_an_amount_has_no_limit()
    {
        Bytes highest = new AbiTuple().Add(UInt256.MaxValue).Encode();
        Assert.Null(RollupAbi.EpochSlots.Read(highest));
        Assert.Null(RollupAbi.Verifier.Read(highest));
        Assert.Null(RollupAbi.UsersCanLeave.Read(highest));
        Assert.Equal(UInt256.MaxValue, RollupAbi.RequiredStake.Read(highest));
    }

    [Fact]
    public void A_payout_of_version_3_is_read_although_it_lacks_a_later_field() => Assert.Equal(
        3UL,
        RollupAbi.PayoutOf(0UL).Read(new AbiTuple().Add(1UL).Add(2UL).Add(3UL).Add(4UL).Add(0UL).Encode())
            ?.VetoLiftedAt);
}
