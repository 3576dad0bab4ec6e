using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Tests.Messages;

namespace Cloud.Parsers.Tests;

internal sealed class RlpTarget : Target
{
    internal override IEnumerable<byte[]> Seeds() =>
        [[0xc3, 0xc0, 0x80, 0x01], .. Enumerable.Range(0, 4).Select(i => new MessageGenerators(i).Evidence().Encode())];

    internal override bool Accepts(byte[] input)
    {
        // The typed readers get invalid input too.
        _ = new RlpReader(input).TryReadUInt64(out _) | new RlpReader(input).TryReadUInt256(out _)
            | new RlpReader(input).TryReadInt32(out _) | new RlpReader(input).TryReadBoolean(out _)
            | new RlpReader(input).TryReadOptionalAddress(out _) | new RlpReader(input).TryReadHash256(out _)
            | new RlpReader(input).TryCountItems(out _);
        if (RlpReader.Validate(input) != RlpError.None)
        {
            return false;
        }

        using RlpWriter writer = RlpWriter.Rent();
        Copy(new RlpReader(input), writer);
        Assert.True(writer.WrittenSpan.SequenceEqual(input));
        return true;
    }

    private static void Copy(RlpReader reader, RlpWriter writer)
    {
        while (!reader.IsAtEnd)
        {
            if (reader.IsNextList)
            {
                Assert.True(reader.TryReadList(out RlpReader items));
                int list = writer.BeginList();
                Copy(items, writer);
                writer.EndList(list);
            }
            else
            {
                Assert.True(reader.TryReadString(out ReadOnlySpan<byte> value));
                writer.Write(value);
            }
        }
    }
}
