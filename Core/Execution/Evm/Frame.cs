using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm.Journal;

namespace Cloud.Execution.Evm;

/// <summary>One call in progress: its registers, its memory and what it knows of itself. Frames are kept and reused by depth.</summary>
internal sealed unsafe class Frame : IDisposable
{
    // Memory larger than this is given back after the transaction.
    private const ulong MaxKeptMemory = 1 << 20;

    private ulong _capacity;
    private byte[]? _piece;
    private Translation? _whole;
    private bool _isStepwise;

    // Registers, saved while a callee runs.
    public byte* Ip;
    public UInt256* Sp;
    public long Gas;

    public UInt256* StackBase;

    /// <summary>Code in native memory, copied from <see cref="Code"/> for fewer steps.</summary>
    public byte* Stream;
    public int* JumpMap;
    public ulong CodeLength;

    /// <summary>Positions that <see cref="JumpMap"/> has: none while the code runs in pieces.</summary>
    public ulong MapLength;

    /// <summary>Memory: <see cref="MemorySize"/> bytes, a multiple of 32. A word at an offset below <see cref="MemoryWords"/> lies inside.</summary>
    public byte* Memory;
    public ulong MemorySize;
    public ulong MemoryWords;

    public byte* Input;
    public int InputLength;

    public JournaledAccount Account = null!;
    public CompiledCode Code = null!;
    public Address Caller;
    public UInt256 AddressWord;
    public UInt256 CallerWord;
    public UInt256 Value;
    public CallKind Kind;
    public bool IsStatic;

    /// <summary>Gas at the beginning.</summary>
    public long GasGiven;

    /// <summary>The only code whose translation the frame drops. After an exception it stays until the next call ends.</summary>
    public CompiledCode? InitCode;
    public required int Depth { get; init; }

    public Snapshot Snapshot;

    // Where the caller wants the output.
    public ulong ReturnOffset;
    public ulong ReturnLength;

    public byte* Output;
    public int OutputLength;

    ~Frame() => NativeMemory.Free(Memory);

    public ReadOnlySpan<byte> InputSpan => new(Input, InputLength);

    public ReadOnlySpan<byte> OutputSpan => new(Output, OutputLength);

    public bool IsCreation => Kind >= CallKind.Create;

    /// <summary>The first block of <see cref="Code"/>.</summary>
    /// <param name="stepwise">Whether each instruction is reported to a tracer.</param>
    public byte* Enter(bool stepwise)
    {
        // After an exception the frame still has the translation of its last call.
        ReleaseWhole();
        (CodeLength, MapLength, _isStepwise) = ((ulong)Code.Length, 0, stepwise);
        return TryUseWhole() ? Stream + CodeCompiler.Entry : PieceAt(0);
    }

    /// <summary>The block at a destination that <see cref="JumpMap"/> lacks; null for an invalid jump.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public byte* FindBlock(in UInt256 destination) =>
        !Code.IsJumpDestination(destination) ? null
        : TryUseWhole() ? Stream + JumpMap[destination.U0]
        : PieceAt((int)destination.U0);

    /// <summary>Replaces the frame's piece of code with the one at a position.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public byte* PieceAt(int pc)
    {
        _piece ??= GC.AllocateUninitializedArray<byte>(CodeCompiler.MaxPieceLength, pinned: true);
        byte* piece = (byte*)Unsafe.AsPointer(ref _piece[0]);
        Code.TranslatePiece(pc, piece, _isStepwise);
        return piece;
    }

    public void ClearMemory()
    {
        MemorySize = 0;
        MemoryWords = 0;
    }

    /// <summary>Grows the memory with zeros.</summary>
    /// <param name="size">New size in bytes, a multiple of 32 that is greater than the old one.</param>
    public void GrowMemory(ulong size)
    {
        if (size > _capacity)
        {
            ulong capacity = Math.Max(4096, Math.Max(size, 2 * _capacity));
            Memory = (byte*)NativeMemory.Realloc(Memory, (nuint)capacity);
            _capacity = capacity;
        }

        NativeMemory.Clear(Memory + MemorySize, (nuint)(size - MemorySize));
        MemorySize = size;
        MemoryWords = size - UInt256.Length + 1;
    }

    /// <summary>Lets go of what only the finished call needed.</summary>
    public void Release()
    {
        ReleaseWhole();
        InitCode?.DropTranslation();
        InitCode = null;
        Code = null!;
        Account = null!;
    }

    /// <summary>Gives memory back that was larger than usual.</summary>
    public void Trim()
    {
        if (_capacity > MaxKeptMemory)
        {
            NativeMemory.Free(Memory);
            Memory = null;
            _capacity = 0;
        }

        ClearMemory();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Release();
        NativeMemory.Free(Memory);
        Memory = null;
        _capacity = 0;
        GC.SuppressFinalize(this);
    }

    private bool TryUseWhole()
    {
        _whole ??= _isStepwise ? null : Code.TryRetainWhole();
        if (_whole is null)
        {
            return false;
        }

        Stream = _whole.Stream;
        JumpMap = _whole.JumpMap;
        MapLength = CodeLength;
        return true;
    }

    private void ReleaseWhole()
    {
        _whole?.Release();
        _whole = null;
    }
}
