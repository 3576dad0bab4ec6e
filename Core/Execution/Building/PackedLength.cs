using System.Buffers;
using System.Numerics;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Transactions;

namespace Cloud.Execution.Building;

/// <summary>How many bytes a chunk's transactions take in blobs, transaction by transaction, while it is built. Not safe for several threads.</summary>
/// <remarks>
/// A consensus rule: it must give the same number everywhere, so that it cannot ask a compressor, whose output changes with its version. It counts what a plain search for repeated bytes
/// leaves, which is usually more than Brotli needs: a transfer of 116 bytes counts 80 and takes 73, since its signature does not compress. Repetitions are looked for in the chunk alone.
/// </remarks>
internal sealed class PackedLength : IDisposable
{
    /// <summary>However well data compresses, a reader has to hold it. So it counts this part of its length.</summary>
    internal const int MostCompression = 4;

    // A repetition costs its length and its distance in a compressed stream; a shorter one than 6 bytes would hardly pay.
    private const int RepetitionBytes = 3;
    private const int ShortestRepetition = 6;

    // What does not repeat takes a little more room than it has bytes.
    private const int LiteralsForOneMore = 32;

    private const int PlaceBits = 15;
    private const int FirstCapacity = 1 << 16;

    // Where the bytes that hash to a place stood last, plus 1; 0 for nowhere.
    private readonly int[] _places = ArrayPool<int>.Shared.Rent(1 << PlaceBits);
    private byte[] _seen = ArrayPool<byte>.Shared.Rent(FirstCapacity);
    private int _length;
    private bool _isDisposed;

    internal PackedLength() => _places.AsSpan(0, 1 << PlaceBits).Clear();

    /// <summary>Adds a transaction.</summary>
    /// <param name="transaction">The transaction. Deposits are not looked at: who checks a chunk counts them apart.</param>
    /// <returns>Bytes that it adds, never more than it has.</returns>
    internal int Add(Transaction transaction)
    {
        ReadOnlySpan<byte> raw = transaction.Raw.Span;
        if (transaction.Type == TransactionType.Deposit)
        {
            return raw.Length;
        }

        MakeRoom(raw.Length);
        raw.CopyTo(_seen.AsSpan(_length));
        int at = _length;
        _length += raw.Length;
        int literals = 0;
        int repetitions = 0;
        while (at <= _length - sizeof(uint))
        {
            uint word = WordAt(at);
            ref int place = ref _places[(int)((word * 2_654_435_761) >> (32 - PlaceBits))];
            int before = place - 1;
            place = at + 1;
            int repeated = before >= 0 && WordAt(before) == word ? CommonLength(before, at) : 0;
            if (repeated >= ShortestRepetition)
            {
                repetitions++;
                at += repeated;
            }
            else
            {
                literals++;
                at++;
            }
        }

        literals += _length - at;
        int packed = literals + (literals / LiteralsForOneMore) + (repetitions * RepetitionBytes);
        return Math.Min(raw.Length, Math.Max(packed, (raw.Length + MostCompression - 1) / MostCompression));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (!_isDisposed)
        {
            _isDisposed = true;
            ArrayPool<int>.Shared.Return(_places);
            ArrayPool<byte>.Shared.Return(_seen);
        }
    }

    private uint WordAt(int at) => MemoryMarshal.Read<uint>(_seen.AsSpan(at));

    private int CommonLength(int before, int at) => _seen.AsSpan(at, _length - at).CommonPrefixLength(_seen.AsSpan(before, _length - at));

    private void MakeRoom(int length)
    {
        if (_seen.Length - _length >= length)
        {
            return;
        }

        byte[] larger = ArrayPool<byte>.Shared.Rent((int)BitOperations.RoundUpToPowerOf2((uint)(_length + length)));
        _seen.AsSpan(0, _length).CopyTo(larger);
        ArrayPool<byte>.Shared.Return(_seen);
        _seen = larger;
    }
}
