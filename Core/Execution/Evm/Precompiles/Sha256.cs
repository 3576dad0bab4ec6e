using System.Security.Cryptography;
using Cloud.Ethereum.Crypto;

namespace Cloud.Execution.Evm.Precompiles;

/// <summary>0x02: SHA-256.</summary>
internal sealed class Sha256 : Precompile
{
    public override string Name => "SHA256";

    public override int SlowGasWeight => SlowGasWeights.Slow;

    public override long Gas(ReadOnlySpan<byte> input) => 60 + (12 * GasSchedule.Words(input.Length));

    public override int OutputRoom(ReadOnlySpan<byte> input) => SHA256.HashSizeInBytes;

    public override bool TryRun(ReadOnlySpan<byte> input, Span<byte> output, out int written)
    {
        OpenSsl.Sha256(input, output);
        written = SHA256.HashSizeInBytes;
        return true;
    }
}
