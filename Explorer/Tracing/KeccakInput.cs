using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;

namespace Cloud.Explorer.Tracing;

/// <summary>Reads what a KECCAK256 instruction is about to hash.</summary>
internal static class KeccakInput
{
    // Bytes that the input may reach beyond the present end of memory. A larger range is no storage key.
    private const int MaxExpansion = 1 << 20;

    /// <summary>Copies the input, with zeros where memory has yet to grow.</summary>
    /// <param name="step">Any instruction.</param>
    /// <returns>Null for another instruction, and for a range far beyond the memory.</returns>
    public static byte[]? Of(in StepInfo step)
    {
        if (step.Opcode != Opcode.Keccak256 || step.Stack is not [.., UInt256 length, UInt256 offset])
        {
            return null;
        }

        UInt256 reach = (ulong)step.Memory.Length + MaxExpansion;
        if (length > reach || (!length.IsZero && offset > reach - length))
        {
            return null;
        }

        byte[] input = new byte[length.U0];
        ReadOnlySpan<byte> present = offset < (ulong)step.Memory.Length ? step.Memory[(int)offset.U0..] : default;
        present[..Math.Min(present.Length, input.Length)].CopyTo(input);
        return input;
    }
}
