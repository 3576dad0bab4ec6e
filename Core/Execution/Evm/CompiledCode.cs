using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.Evm;

/// <summary>Bytecode, and its translation once that is paid for. Thread-safe.</summary>
/// <remarks>
/// Gas pays only for what runs. So long code first runs in pieces, which are translated when they are reached and
/// then forgotten. It is translated whole once the pieces have cost about as much as that does.
/// </remarks>
/// <param name="code">Bytecode of any length. Nobody writes to it.</param>
/// <param name="opcodes">The opcodes of the fork.</param>
internal sealed unsafe class CompiledCode(ReadOnlyMemory<byte> code, OpcodeTable opcodes)
{
    /// <summary>A cold call pays for the translation of so many bytes.</summary>
    public const int PrepaidLength = 1024;

    // About the bytes of this object and of its entry in a cache.
    private const int Overhead = 384;

    private readonly Lock _gate = new();
    private Translation? _whole;
    private InstructionStarts? _starts;

    // Instructions that are still to run in pieces. A count that a race loses only delays the translation.
    private long _unpaid = code.Length - PrepaidLength;

    /// <summary>No code at all: stops at once.</summary>
    public static CompiledCode Empty { get; } = new(default, ForkRules.Cancun.Opcodes);

    public ReadOnlySpan<byte> Bytecode => code.Span;

    public int Length => code.Length;

    /// <summary>Bytes of memory, on the heap and outside it.</summary>
    public long Size => Overhead + Length + (Length / 8) + (Volatile.Read(ref _whole)?.Size ?? 0);

    /// <summary>Called when <see cref="Size"/> has grown.</summary>
    public Action<CompiledCode>? Grown { get; init; }

    /// <summary>The whole translation, which the caller must release; null while it is not paid for.</summary>
    public Translation? TryRetainWhole()
    {
        // Only a call's override or a genesis has longer code. It would make each thread's buffer 29 times as long.
        if (_whole is null && _unpaid <= 0 && Length <= GasSchedule.MaxInitCodeSize)
        {
            lock (_gate)
            {
                Volatile.Write(ref _whole, _whole ?? new Translation(Bytecode, opcodes));
            }

            Grown?.Invoke(this);
        }

        return Volatile.Read(ref _whole) is { } whole && whole.TryRetain() ? whole : null;
    }

    /// <summary>Translates what runs next into room of <see cref="CodeCompiler.MaxPieceLength"/> bytes.</summary>
    public void TranslatePiece(int pc, byte* piece, bool stepwise) =>
        _unpaid -= CodeCompiler.OfThread.TranslatePiece(Bytecode, opcodes, pc, piece, stepwise);

    public bool IsJumpDestination(in UInt256 position) =>
        position < (ulong)Length && (Opcode)Bytecode[(int)position.U0] == Opcode.JumpDest
        && (_starts ??= new InstructionStarts(Bytecode)).Contains((int)position.U0);

    /// <summary>Frees the translation once no frame runs it. Another one must be paid for in full.</summary>
    public void DropTranslation()
    {
        Translation? whole;
        lock (_gate)
        {
            (whole, _whole, _unpaid) = (_whole, null, Length);
        }

        whole?.Release();
    }
}
