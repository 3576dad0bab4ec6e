using Cloud.Grains.Faults;
using Cloud.Grains.Signing;
using Cloud.Grains.Tallies;
using Orleans.Serialization;

namespace Cloud.Migrations.Version1;

/// <summary>The grain states that files of the format "grains 1" hold.</summary>
internal static class Version1States
{
    // A record: its format, 16 bytes of version, how the state is encoded, the state.
    private const int HeaderLength = 17;
    private const byte Format = 1;
    private const byte Encoded = 1;

    /// <summary>Where the encoded state begins in a record.</summary>
    /// <exception cref="SerializerException">The record is not of this format.</exception>
    internal static Version1Reader Open(ReadOnlySpan<byte> record) => record.Length > HeaderLength && record[0] == Format && record[HeaderLength] == Encoded
        ? new Version1Reader(record[(HeaderLength + 1)..])
        : throw new SerializerException("A record has an unknown format.");

    internal static LedgerState Ledger(ref Version1Reader reader)
    {
        LedgerState state = new();
        reader.ReadObject((uint number, ref Version1Reader member) =>
        {
            switch (number)
            {
                case 0:
                    state.Watermarks = member.ReadUInt64Array();
                    break;
                case 1:
                    state.Signed = member.ReadList(Entry);
                    break;
            }
        });
        return state;
    }

    internal static TallyState Tally(ref Version1Reader reader)
    {
        TallyState state = new();
        reader.ReadObject((uint number, ref Version1Reader member) =>
        {
            switch (number)
            {
                case 0:
                    state.Proposals = member.ReadList(Bytes);
                    break;
                case 1:
                    state.Certificates = member.ReadList(Bytes);
                    break;
            }
        });
        return state;
    }

    internal static SlasherState Faults(ref Version1Reader reader)
    {
        SlasherState state = new();
        reader.ReadObject((uint number, ref Version1Reader member) =>
        {
            switch (number)
            {
                case 0:
                    state.Evidence = member.ReadList(Bytes);
                    break;
                case 1:
                    state.Oldest = member.ReadUInt64();
                    break;
            }
        });
        return state;
    }

    private static byte[] Bytes(ref Version1Reader reader) => reader.ReadBytes();

    private static LedgerEntry Entry(ref Version1Reader reader)
    {
        LedgerEntry entry = new();
        reader.ReadObject((uint number, ref Version1Reader member) =>
        {
            switch (number)
            {
                case 0:
                    entry.Kind = member.ReadByte();
                    break;
                case 1:
                    entry.Slot = member.ReadUInt64();
                    break;
                case 2:
                    entry.Producer = member.ReadBytes();
                    break;
                case 3:
                    entry.Chunk = member.ReadUInt32();
                    break;
                case 4:
                    entry.Index = member.ReadUInt32();
                    break;
                case 5:
                    entry.Attestation = member.ReadByte();
                    break;
                case 6:
                    entry.Root = member.ReadBytes();
                    break;
            }
        });
        return entry;
    }
}
