using System.Buffers;
using System.Buffers.Binary;
using Cloud.Ethereum.Crypto;
using Cloud.Execution.State.Tries;

namespace Cloud.Execution.State;

/// <summary>Writes the state of a flattened block as parts for <see cref="StateImport"/>.</summary>
/// <remarks>
/// A part is a list of records: kind (1 byte), key (32), length (4, little-endian), value as it is on disk. No
/// snapshot stays open, so the node can flatten blocks meanwhile.
/// </remarks>
internal static class StateExport
{
    internal const int HeaderLength = 1 + Hash256.Length + sizeof(int);

    internal static IEnumerable<byte[]> Parts(DiskState disk, ulong blockNumber, int partLength)
    {
        ArrayBufferWriter<byte> part = new();
        foreach ((StateRecordKind kind, Hash256 key, ReadOnlyMemory<byte> value) in Records(disk, blockNumber))
        {
            Write(part, kind, in key, value.Span);
            if (part.WrittenCount >= partLength)
            {
                yield return part.WrittenSpan.ToArray();
                part.ResetWrittenCount();
            }
        }

        if (part.WrittenCount > 0)
        {
            yield return part.WrittenSpan.ToArray();
        }
    }

    private static IEnumerable<(StateRecordKind, Hash256, ReadOnlyMemory<byte>)> Records(DiskState disk, ulong block)
    {
        HashSet<Hash256> codes = [Keccak256.OfEmpty];
        foreach ((Hash256 key, ReadOnlyMemory<byte> stored, _) in disk.Scan(block, default))
        {
            AccountRecord account = AccountRecord.FromStored(stored.Span);
            Hash256 code = account.Account.CodeHash;
            if (codes.Add(code))
            {
                yield return (StateRecordKind.Code, code, disk.GetCode(in code));
            }

            yield return (StateRecordKind.Account, key, stored);
            if (account.StorageRoot != Keccak256.OfEmptyRlpString)
            {
                foreach (Leaf slot in disk.Scan(block, key))
                {
                    yield return (StateRecordKind.Slot, slot.Key, slot.Value);
                }
            }
        }
    }

    private static void Write(
        ArrayBufferWriter<byte> part, StateRecordKind kind, in Hash256 key, ReadOnlySpan<byte> value)
    {
        Span<byte> header = part.GetSpan(HeaderLength);
        header[0] = (byte)kind;
        key.CopyTo(header[1..]);
        BinaryPrimitives.WriteInt32LittleEndian(header[(1 + Hash256.Length)..], value.Length);
        part.Advance(HeaderLength);
        part.Write(value);
    }
}
