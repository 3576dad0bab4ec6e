using System.Runtime.InteropServices;

namespace Cloud.Execution.Evm;

/// <summary>The instruction stream of some bytecode, in native memory so that pointers into it stay.</summary>
/// <remarks>
/// The GC does not see native memory, so waiting for a finalizer would leave it without a bound. The code that owns the
/// translation and each frame that runs it count as users, and the last one frees it. Thread-safe.
/// </remarks>
internal sealed unsafe class Translation
{
    private int _users = 1;

    /// <summary>Translates bytecode. The caller is the first user.</summary>
    public Translation(ReadOnlySpan<byte> code, OpcodeTable opcodes)
    {
        JumpMap = (int*)NativeMemory.AllocZeroed((nuint)code.Length, sizeof(int));
        ReadOnlySpan<byte> stream =
            CodeCompiler.OfThread.TranslateWhole(code, opcodes, new Span<int>(JumpMap, code.Length));
        Stream = (byte*)NativeMemory.Alloc((nuint)stream.Length);
        stream.CopyTo(new Span<byte>(Stream, stream.Length));
        Size = ((long)code.Length * sizeof(int)) + stream.Length;
    }

    // For a cache that is dropped as a whole.
    ~Translation() => Free();

    /// <summary>Invalid jumps land at 0; the code begins at <see cref="CodeCompiler.Entry"/>.</summary>
    public byte* Stream { get; private set; }

    /// <summary>For each position the offset of its block in <see cref="Stream"/>; 0 without a JUMPDEST.</summary>
    public int* JumpMap { get; private set; }

    /// <summary>Bytes of native memory.</summary>
    public long Size { get; }

    /// <summary>Adds a user, unless the last one has left.</summary>
    public bool TryRetain()
    {
        for (int users = Volatile.Read(ref _users); users > 0; users = Volatile.Read(ref _users))
        {
            if (Interlocked.CompareExchange(ref _users, users + 1, users) == users)
            {
                return true;
            }
        }

        return false;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            Free();
        }
    }

    private void Free()
    {
        NativeMemory.Free(JumpMap);
        NativeMemory.Free(Stream);
        JumpMap = null;
        Stream = null;
    }
}
