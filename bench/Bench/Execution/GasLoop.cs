using System.Runtime.InteropServices;
using Cloud.Execution.Evm;
using static Cloud.Execution.Evm.Opcode;

namespace Cloud.Bench.Execution;

/// <summary>A contract that repeats some instructions until it has spent two million gas.</summary>
/// <remarks>It returns the gas that is left and the output of its last call, on which two EVMs must agree.</remarks>
internal sealed record GasLoop(string Name, byte[] Code, byte[] Input)
{
    private const int Budget = 2_000_000;

    /// <summary>Repeats instructions that leave the stack as it was.</summary>
    /// <param name="name">The row's name.</param>
    /// <param name="input">What memory holds. Its first three words are also on the stack, the first on top.</param>
    /// <param name="body">The instructions.</param>
    /// <param name="copies">How often they stand in the loop, so that the loop's own gas does not count.</param>
    internal static GasLoop Of(string name, byte[] input, Opcode[] body, int copies = 64)
    {
        Opcode[] setup =
        [
            // A call without input ends at once, so the contract can be its own callee.
            CallDataSize, .. Push(7), JumpI, Stop, JumpDest,
            CallDataSize, Push0, Push0, CallDataCopy, .. Push(Budget), Gas, Sub,
            .. Push(64), MLoad, .. Push(32), MLoad, Push0, MLoad,
        ];
        Opcode[] code =
        [
            .. setup, JumpDest, .. Enumerable.Repeat(body, copies).SelectMany(static copy => copy),
            Dup4, Gas, Gt, .. Push(setup.Length), JumpI,
            Gas, Push0, MStore, ReturnDataSize, Push0, .. Push(32), ReturnDataCopy,
            ReturnDataSize, .. Push(32), Add, Push0, Return,
        ];
        return new(name, Array.ConvertAll(code, static opcode => (byte)opcode), input);
    }

    /// <summary>Repeats a call of a precompile. If that fails, and so burns gas for nothing, the loop fails.</summary>
    internal static GasLoop Calling(string name, int address, byte[] input) => Of(
        name, input, [Push0, Push0, CallDataSize, Push0, .. Push(address), Gas, StaticCall, IsZero, Push0, JumpI], 1);

    /// <summary>The same loop for another amount of gas, below 2^24.</summary>
    internal GasLoop Spending(int gas)
    {
        byte[] code = [.. Code];
        Span<Opcode> opcodes = MemoryMarshal.Cast<byte, Opcode>(code.AsSpan());
        Push(gas).CopyTo(opcodes[opcodes.IndexOf(Push(Budget))..]);
        return this with { Code = code };
    }

    internal static Opcode[] Push(int value) =>
        [Push3, (Opcode)(byte)(value >> 16), (Opcode)(byte)(value >> 8), (Opcode)(byte)value];
}
