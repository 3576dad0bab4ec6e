using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.Evm.Precompiles;

/// <summary>0x05: modular power (EIP-198), priced by EIP-2565 or, with bounded operands, by EIP-7823 and EIP-7883.</summary>
internal sealed class ModExp(bool isBounded) : Precompile
{
    private const int HeaderLength = 3 * UInt256.Length;
    private const ulong MaxOperandLength = 1024;

    public override string Name => "MODEXP";

    public override int SlowGasWeight => SlowGasWeights.Slow;

    public override long Gas(ReadOnlySpan<byte> input)
    {
        UInt256 baseLength = Header(input, 0);
        UInt256 exponentLength = Header(input, 1);
        UInt256 modulusLength = Header(input, 2);
        UInt256 longest = UInt256.Max(baseLength, modulusLength);
        long minimum = isBounded ? 500 : 200;
        if (isBounded && (longest > MaxOperandLength || exponentLength > MaxOperandLength))
        {
            return long.MaxValue;
        }

        if (longest.IsZero && !isBounded)
        {
            return minimum;
        }

        if (longest > uint.MaxValue || exponentLength > uint.MaxValue)
        {
            // The price of a longer operand is beyond any gas limit, save where the exponent is long and nothing is to be multiplied.
            return long.MaxValue;
        }

        UInt128 words = (longest.U0 + 7) / 8;
        UInt128 complexity = !isBounded ? words * words : longest.U0 <= 32 ? 16 : 2 * words * words;
        UInt128 price = complexity * Iterations(input, baseLength, exponentLength.U0);
        price = isBounded ? price : price / 3;
        return price > long.MaxValue ? long.MaxValue : Math.Max(minimum, (long)price);
    }

    public override int OutputRoom(ReadOnlySpan<byte> input) => Header(input, 2) is { IsUInt64: true, U0: <= int.MaxValue } length ? (int)length.U0 : 0;

    public override bool TryRun(ReadOnlySpan<byte> input, Span<byte> output, out int written)
    {
        int length = OutputRoom(input);
        written = length;
        if (length == 0)
        {
            return true;
        }

        // What was paid for bounds the lengths of base and modulus, and that of the exponent as long as the modulus is not empty.
        int baseLength = int.CreateSaturating(Header(input, 0).U0);
        int exponentLength = int.CreateSaturating(Header(input, 1).U0);
        ReadOnlySpan<byte> operands = input.Length > HeaderLength ? input[HeaderLength..] : default;
        if (operands.Length <= (long)baseLength + exponentLength)
        {
            // The modulus is all padding, and so zero.
            output[..length].Clear();
            return true;
        }

        // The input may end within the modulus.
        ReadOnlySpan<byte> rest = operands[(baseLength + exponentLength)..];
        byte[] modulus = new byte[length];
        rest[..Math.Min(rest.Length, length)].CopyTo(modulus);
        Gmp.Power(operands[..baseLength], operands.Slice(baseLength, exponentLength), modulus, output[..length]);
        return true;
    }

    private static UInt256 Header(ReadOnlySpan<byte> input, int index)
    {
        Span<byte> padded = stackalloc byte[UInt256.Length];
        padded.Clear();
        int start = Math.Min(index * UInt256.Length, input.Length);
        input[start..Math.Min(start + UInt256.Length, input.Length)].CopyTo(padded);
        return UInt256.FromBigEndian(padded);
    }

    private UInt128 Iterations(ReadOnlySpan<byte> input, in UInt256 baseLength, ulong exponentLength)
    {
        int headLength = (int)Math.Min(exponentLength, UInt256.Length);
        Span<byte> head = stackalloc byte[UInt256.Length];
        head.Clear();
        if (baseLength < (ulong)input.Length && HeaderLength + baseLength.U0 < (ulong)input.Length)
        {
            int start = HeaderLength + (int)baseLength.U0;
            input.Slice(start, Math.Min(headLength, input.Length - start)).CopyTo(head);
        }

        int bits = UInt256.FromBigEndian(head[..headLength]).BitLength;
        ulong beyond = exponentLength > UInt256.Length ? exponentLength - UInt256.Length : 0;
        UInt128 iterations = ((UInt128)beyond * (isBounded ? 16u : 8u)) + (uint)Math.Max(0, bits - 1);
        return iterations == 0 ? 1 : iterations;
    }
}
