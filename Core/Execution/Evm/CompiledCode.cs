using System.Runtime.InteropServices;
using Cloud.Protocol.Primitives;

namespace Cloud.Execution.Evm;

/// <summary>Bytecode with its translation, in native memory so that pointers into it stay. Thread-safe.</summary>
/// <remarks>
/// Gas pays only for what runs. So long code first runs in pieces, which are translated when they are reached and
/// then forgotten. It is translated whole once the pieces have cost about as much as that does.
/// </remarks>
internal sealed unsafe class CompiledCode : IDisposable
{
    /// <summary>A cold call pays for the translation of so many bytes.</summary>
    public const int PrepaidLength = 1024;

    private readonly Lock _gate = new();
    private readonly OpcodeTable _opcodes;
    private readonly bool _stepwise;
    private volatile byte* _stream;
    private InstructionStarts? _starts;

    // Instructions that are still to run in pieces. A count that a race loses only delays the translation.
    private int _unpaid;

    /// <summary>Copies the bytecode.</summary>
    /// <param name="code">Bytecode of any length.</param>
    /// <param name="opcodes">The opcodes of the fork.</param>
    /// <param name="stepwise">Whether each instruction is reported to a tracer. Such code never runs in pieces.</param>
    public CompiledCode(ReadOnlySpan<byte> code, OpcodeTable opcodes, bool stepwise)
    {
        (_opcodes, _stepwise) = (opcodes, stepwise);
        _unpaid = stepwise ? 0 : code.Length - PrepaidLength;
        Code = (byte*)NativeMemory.Alloc((nuint)code.Length);
        Length = code.Length;
        Size = Length + (Length / 8);
        code.CopyTo(new Span<byte>(Code, Length));
    }

    ~CompiledCode() => Free();

    /// <summary>No code at all: stops at once.</summary>
    public static CompiledCode Empty { get; } = new([], ForkRules.Cancun.Opcodes, stepwise: false);

    /// <summary>The bytecode.</summary>
    public byte* Code { get; private set; }

    /// <summary>Length of the bytecode.</summary>
    public int Length { get; }

    /// <summary>For each position the offset of its block in <see cref="Stream"/>; 0 without a JUMPDEST.</summary>
    public int* JumpMap { get; private set; }

    /// <summary>The whole translation. Invalid jumps land at 0; it begins at <see cref="CodeCompiler.Entry"/>.</summary>
    public byte* Stream => _stream;

    /// <summary>Bytes of memory.</summary>
    public long Size { get; private set; }

    /// <summary>Told when <see cref="Size"/> has grown.</summary>
    public Action? Grown { get; init; }

    private ReadOnlySpan<byte> Bytecode => new(Code, Length);

    /// <summary>Whether there is a <see cref="Stream"/> with its map. Makes them if that is paid for.</summary>
    public bool TryTranslateWhole()
    {
        if (_stream is null && _unpaid <= 0)
        {
            TranslateWhole();
        }

        return _stream is not null;
    }

    /// <summary>Translates what runs next into room of <see cref="CodeCompiler.MaxPieceLength"/> bytes.</summary>
    public void TranslatePiece(int pc, byte* piece) =>
        _unpaid -= CodeCompiler.OfThread.TranslatePiece(Bytecode, _opcodes, pc, piece);

    public bool IsJumpDestination(in UInt256 position) =>
        position < (ulong)Length && (Opcode)Code[position.U0] == Opcode.JumpDest
        && (_starts ??= new InstructionStarts(Bytecode)).Contains((int)position.U0);

    /// <inheritdoc/>
    public void Dispose()
    {
        Free();
        GC.SuppressFinalize(this);
    }

    private void TranslateWhole()
    {
        lock (_gate)
        {
            if (_stream is not null)
            {
                return;
            }

            JumpMap = (int*)NativeMemory.AllocZeroed((nuint)Length, sizeof(int));
            ReadOnlySpan<byte> stream =
                CodeCompiler.OfThread.TranslateWhole(Bytecode, _opcodes, _stepwise, new Span<int>(JumpMap, Length));
            byte* copy = (byte*)NativeMemory.Alloc((nuint)stream.Length);
            stream.CopyTo(new Span<byte>(copy, stream.Length));
            Size += ((long)Length * sizeof(int)) + stream.Length;

            // Last, because other threads read it without the lock.
            _stream = copy;
        }

        Grown?.Invoke();
    }

    private void Free()
    {
        NativeMemory.Free(Code);
        NativeMemory.Free(JumpMap);
        NativeMemory.Free(_stream);
        JumpMap = null;
        Code = _stream = null;
    }
}
