using System.Buffers;
using System.Numerics;
using Cloud.Duties.Memory;

namespace Cloud.Gateway.JsonRpc;

/// <summary>A growing buffer for a request or an answer, from which the end can be cut off. Not thread-safe.</summary>
/// <remarks>Writing past its limit, or past its client's share, throws a <see cref="RpcLimitException"/>.</remarks>
/// <param name="limit">Most bytes that it may hold.</param>
/// <param name="memory">What it counts against, disposed with it; null for a buffer of the gateway's own.</param>
internal sealed class PooledBuffer(int limit, MemoryLease? memory = null) : IBufferWriter<byte>, IDisposable
{
    private const int FirstRoom = 4096;

    // The pool keeps dozens of arrays of each size, which no budget would count.
    private const int MaxPooled = 1 << 20;

    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(Math.Min(FirstRoom, limit));

    /// <summary>Bytes written.</summary>
    public int Length { get; private set; }

    /// <summary>What was written; valid until the next write.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    /// <inheritdoc/>
    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)(_bytes.Length - Length), nameof(count));
        Length += count;
    }

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(Math.Max(sizeHint, 1));
        return _bytes.AsMemory(Length);
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Write(ReadOnlySpan<byte> bytes)
    {
        Reserve(bytes.Length);
        bytes.CopyTo(_bytes.AsSpan(Length));
        Length += bytes.Length;
    }

    /// <summary>Cuts off all behind a length.</summary>
    public void TruncateTo(int length)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, Length);
        Length = length;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Replace([]);
        Length = 0;
        memory?.Dispose();
    }

    private void Reserve(int room)
    {
        long needed = (long)Length + room;
        if (needed <= _bytes.Length)
        {
            return;
        }

        int size = needed <= limit
            ? (int)Math.Min(limit, BitOperations.RoundUpToPowerOf2((uint)needed))
            : throw new RpcLimitException(RpcError.TooLarge(limit));
        if (memory?.TryResize(size) == false)
        {
            throw new RpcLimitException(RpcError.NoMemory(memory)) { IsOfShare = true };
        }

        byte[] larger = size > MaxPooled ? GC.AllocateUninitializedArray<byte>(size) : ArrayPool<byte>.Shared.Rent(size);
        Written.CopyTo(larger);
        Replace(larger);
    }

    private void Replace(byte[] bytes)
    {
        if (_bytes.Length is > 0 and <= MaxPooled)
        {
            ArrayPool<byte>.Shared.Return(_bytes);
        }

        _bytes = bytes;
    }
}
