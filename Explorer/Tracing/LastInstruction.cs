using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;

namespace Cloud.Explorer.Tracing;

/// <summary>Remembers the newest instruction, to tell how far it has come in reth if its call halts.</summary>
/// <remarks>
/// Consensus does not say in which order an instruction takes its operands and pays, and our EVM has its own. reth's
/// traces show its order: it pays the fixed price first, then for lengths, then for memory, and last for state.
/// </remarks>
internal sealed class LastInstruction
{
    // SWAP16 reaches deepest.
    private readonly UInt256[] _stack = new UInt256[17];
    private Opcode _opcode;
    private (int Pops, int Pushes, long Price) _shape;
    private (int Memory, int ReturnData) _lengths;
    private int _height;
    private long _gas;
    private long _left;

    /// <summary>Takes the instruction that is about to run.</summary>
    public void Note(in StepInfo step)
    {
        _height = Math.Min(step.Stack.Length, _stack.Length);
        step.Stack[^_height..].CopyTo(_stack);
        (_opcode, _gas, _shape) = (step.Opcode, step.Gas, (step.Pops, step.Pushes, step.StaticGas));
        _lengths = (step.Memory.Length, step.ReturnData.Length);
    }

    /// <summary>The gas that it has paid at the halt, and as many words of the stack as it returns. Ask once.</summary>
    public (long Cost, UInt256[] Pushed) Halt(HaltReason halt)
    {
        _left = _gas;
        if (ReachesState(halt == HaltReason.WriteProtection) && halt == HaltReason.OutOfGas)
        {
            _left = 0;
        }

        return (_gas - _left, _stack[Math.Max(0, _height - _shape.Pushes).._height]);
    }

    private static UInt128 WordsOf(UInt128 bytes) => (bytes + 31) / 32;

    private static UInt128 PriceOfMemory(UInt128 words) =>
        (words * GasSchedule.MemoryWord) + (words * words / GasSchedule.MemoryQuadraticDivisor);

    private bool ReachesState(bool isForbidden)
    {
        // The operands, the top one first.
        UInt256[] at = new UInt256[_stack.Length];
        _stack.AsSpan(0, _height).CopyTo(at);
        at.AsSpan(0, _height).Reverse();
        int pops = _shape.Pops;
        return _opcode switch
        {
            Opcode.Create or Opcode.Create2 => !isForbidden && Pop(3) && at[2] <= (ulong)GasSchedule.MaxInitCodeSize
                && PayWords(at[2], GasSchedule.InitCodeWord) && Expand(at[1], at[2]) && Pop(pops - 3),
            >= Opcode.Log0 and <= Opcode.Log4 => Pay(GasSchedule.Log) && !isForbidden && Pop(2) && at[1].IsUInt64
                && Pay((ulong)(_shape.Price - GasSchedule.Log) + ((UInt128)(ulong)at[1] * GasSchedule.LogByte))
                && Expand(at[0], at[1]),
            _ when !Pay((ulong)_shape.Price) => false,
            Opcode.Call or Opcode.CallCode or Opcode.DelegateCall or Opcode.StaticCall => Pop(pops - 4)
                && !isForbidden && Pop(4) && Expand(at[pops - 4], at[pops - 3]) && Expand(at[pops - 2], at[pops - 1]),
            _ when _height < pops => false,

            // These write their result over their last operand.
            Opcode.Exp => Pop(1),
            Opcode.Keccak256 => Pop(1) && PayWords(at[1], GasSchedule.KeccakWord) && Expand(at[0], at[1]),
            Opcode.MLoad or Opcode.MStore => Expand(at[0], 32),
            Opcode.MStore8 => Expand(at[0], 1),
            Opcode.Return or Opcode.Revert => Expand(at[0], at[1]),
            Opcode.CallDataCopy or Opcode.CodeCopy => Copy(at[0], at[2]),
            Opcode.ExtCodeCopy => Copy(at[1], at[3]),
            Opcode.MCopy => Copy(UInt256.Max(at[0], at[1]), at[2]),
            Opcode.ReturnDataCopy => !UInt256.AddOverflows(at[1], at[2], out UInt256 end)
                && end <= (ulong)_lengths.ReturnData && Copy(at[0], at[2]),
            Opcode.SStore => _left > GasSchedule.StorageSentry,
            _ => true,
        };
    }

    private bool Pop(int words)
    {
        bool has = words <= _height;
        _height -= has ? words : 0;
        return has;
    }

    /// <summary>A price that is too high takes all the gas.</summary>
    private bool Pay(UInt128 price)
    {
        bool has = price <= (ulong)_left;
        _left = has ? _left - (long)price : 0;
        return has;
    }

    private bool PayWords(in UInt256 length, uint price) => length.IsUInt64 && Pay(WordsOf((ulong)length) * price);

    private bool Copy(in UInt256 offset, in UInt256 length) =>
        PayWords(length, GasSchedule.CopyWord) && Expand(offset, length);

    /// <summary>Memory that is too dear takes no gas.</summary>
    private bool Expand(in UInt256 offset, in UInt256 length)
    {
        if (length.IsZero || !offset.IsUInt64 || !length.IsUInt64)
        {
            return length.IsZero;
        }

        UInt128 had = WordsOf((uint)_lengths.Memory);
        UInt128 words = UInt128.Max(had, WordsOf((UInt128)(ulong)offset + (ulong)length));
        UInt128 price = PriceOfMemory(words) - PriceOfMemory(had);
        if (price > (ulong)_left)
        {
            return false;
        }

        _lengths.Memory = (int)words * 32;
        return Pay(price);
    }
}
