using Cloud.Ethereum.Crypto;

namespace Cloud.Execution.Evm.Precompiles;

/// <summary>0x03: RIPEMD-160 (ISO/IEC 10118-3), left-padded to a word.</summary>
internal sealed class Ripemd160 : Precompile
{
    private const int WordLength = 32;
    private const int Padding = 12;

    public override string Name => "RIPEMD160";

    public override long Gas(ReadOnlySpan<byte> input) => 600 + (120 * GasSchedule.Words(input.Length));

    public override int OutputRoom(ReadOnlySpan<byte> input) => WordLength;

    public override bool TryRun(ReadOnlySpan<byte> input, Span<byte> output, out int written)
    {
        output[..Padding].Clear();
        OpenSsl.Ripemd160(input, output[Padding..]);
        written = WordLength;
        return true;
    }
}
