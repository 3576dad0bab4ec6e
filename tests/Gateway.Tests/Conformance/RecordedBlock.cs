using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;

namespace Cloud.Gateway.Tests.Conformance;

/// <summary>A block of any fork, as far as the tests need it.</summary>
/// <param name="Raw">The encoded block.</param>
/// <param name="Hash">Its name.</param>
/// <param name="Transactions">As a client sends them: without the string around a typed one.</param>
internal sealed record RecordedBlock(Bytes Raw, Hash256 Hash, ImmutableArray<Bytes> Transactions)
{
    public static RecordedBlock Read(ref RlpReader reader)
    {
        Assert.True(reader.TryReadItem(out ReadOnlySpan<byte> raw), "chain.rlp is no list of blocks");
        RlpReader outer = new(raw);
        Assert.True(outer.TryReadList(out RlpReader block));
        Assert.True(block.TryReadItem(out ReadOnlySpan<byte> header));
        Assert.True(block.TryReadList(out RlpReader list));
        ImmutableArray<Bytes>.Builder transactions = ImmutableArray.CreateBuilder<Bytes>();
        while (!list.IsAtEnd)
        {
            ReadOnlySpan<byte> transaction;
            Assert.True(list.IsNextList ? list.TryReadItem(out transaction) : list.TryReadString(out transaction));
            transactions.Add(Bytes.CopyOf(transaction));
        }

        return new RecordedBlock(Bytes.CopyOf(raw), Keccak256.Hash(header), transactions.ToImmutable());
    }
}
