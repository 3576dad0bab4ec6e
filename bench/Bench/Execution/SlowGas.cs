using System.Security.Cryptography;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using static Cloud.Bench.Execution.GasLoop;
using static Cloud.Execution.Evm.Opcode;

namespace Cloud.Bench.Execution;

/// <summary>The opcodes that do the most work for their gas, and every precompile, with slow inputs.</summary>
internal static class SlowGas
{
    // The generator of EIP-197.
    private static readonly byte[] Bn254G2 = Convert.FromHexString(
        "198e9393920d483a7260bfb731fb5d25f1aa493335a9e71297e485b7aef312c2"
        + "1800deef121f1e76426a00665e5c4479674322d4f75edadd46debd5cd992f6ed"
        + "090689d0585ff075ec9e99ad690c3395bc4b313370b38ef355acdadcd122975b"
        + "12c85ea5db8c6deb4aab71808dcb408fe3d1e7690c43d37b4ce6cc0166fa7daa");

    // Twice the generator, whose own coordinates are short.
    private static readonly byte[] Bn254G1 = Convert.FromHexString(
        "030644e72e131a029b85045b68181585d97816a916871ca8d3c208c16d87cfd3"
        + "15ed738c0e0a7c92e7845f96b2ae9c0a68a6a449e3538fc7ff3ebf7a5a18a2c4");

    internal static IEnumerable<GasLoop> All() => [.. Opcodes(), .. Hashes(), .. Powers(), .. Curves(), .. Bls()];

    /// <summary>Code that stops after one jump, for which it must be analysed.</summary>
    internal static byte[] JumpingCode(int length, int seed) =>
    [
        (byte)Push1, 3, (byte)Jump, (byte)JumpDest, (byte)Stop,
        .. Noise(length - 5, seed).Select(static noise => (byte)(noise < 64 ? Push1 : JumpDest)),
    ];

    private static IEnumerable<GasLoop> Opcodes()
    {
        // A divisor of three limbs leaves a division both long steps and several of them.
        byte[] operands = [0x87, .. Noise(31), .. Ones(32), .. new byte[15], .. Noise(17)];
        (string Name, Opcode[] Body)[] bodies =
        [
            ("JUMPDEST", [JumpDest]),
            ("DIV", [Dup3, Dup2, Div, Pop]),
            ("SMOD", [Dup3, Dup2, Smod, Pop]),
            ("ADDMOD", [Dup3, Dup3, Dup3, AddMod, Pop]),
            ("MULMOD", [Dup3, Dup3, Dup3, MulMod, Pop]),
            ("EXP", [Dup2, Dup2, Exp, Pop]),
            ("MCOPY of a byte", [.. Push(1), Dup1, Push0, MCopy]),
            ("KECCAK256 of a new word", [.. Push(32), Push0, Opcode.Keccak256, Push0, MStore]),
            ("KECCAK256 of 8 KiB", [.. Push(8192), Push0, Opcode.Keccak256, Push0, MStore]),
            ("TSTORE to new slots", [Gas, Gas, TStore]),
            ("SSTORE, warm", [Gas, Push0, SStore]),
            ("EXTCODEHASH, warm", [Opcode.Address, ExtCodeHash, Pop]),
            ("LOG0", [Push0, Push0, Log0]),
            ("STATICCALL, warm", [Push0, Push0, Push0, Push0, Opcode.Address, Gas, StaticCall, Pop]),
        ];
        foreach ((string name, Opcode[] body) in bodies)
        {
            yield return Of(name, operands, body);
        }

        // The code differs each time, so no cache helps.
        Opcode[] fill = Repeat<Opcode>(48, i => [CallDataSize, Push0, .. Push(i << 10), MCopy]);
        Opcode[] create = [Gas, .. Push(32), MStore, .. Push(48 << 10), Push0, Push0, Create, Pop];
        Opcode[] creations = [.. fill, .. Repeat(16, _ => create)];
        yield return Of("CREATE of 48 KiB of JUMPDEST", JumpingCode(1024, 0), creations, copies: 1);

        // Each byte runs once, for one gas. The word that differs is the operand of the PUSH32.
        byte[] straight = [.. Enumerable.Range(0, 1024).Select(static i => (byte)(i == 31 ? Push32 : JumpDest))];
        yield return Of("CREATE that runs 48 KiB of JUMPDEST", straight, creations, copies: 1);
    }

    private static IEnumerable<GasLoop> Hashes()
    {
        foreach ((string name, int address) in new[] { ("SHA256", 2), ("RIPEMD160", 3), ("IDENTITY", 4) })
        {
            yield return Calling($"{name} of a word", address, Noise(32));
            yield return Calling($"{name} of 4 KiB", address, Noise(4096));
        }

        yield return Calling("BLAKE2F, 12 rounds", 9, [0, 0, 0, 12, .. Noise(208), 1]);
        yield return Calling("BLAKE2F, 65,536 rounds", 9, [0, 1, 0, 0, .. Noise(208), 1]);
    }

    private static IEnumerable<GasLoop> Powers()
    {
        // The price has steps at a modulus of 32 bytes and at 500 gas, and the first two bits cost as much as one.
        (int, int)[] sizes = [(32, 8), (32, 32), (32, 256), (40, 11), (128, 2), (256, 17), (1024, 2)];
        foreach ((int length, int bits) in sizes)
        {
            byte[] exponent = Ones((bits + 7) / 8);
            exponent[0] >>= -bits & 7;
            foreach ((string kind, byte last) in new[] { ("odd", (byte)0x65), ("even", (byte)0x66) })
            {
                byte[] lengths = [.. Word(length), .. Word(exponent.Length), .. Word(length)];
                yield return Calling(
                    $"MODEXP, {length} bytes {kind}, exponent of {bits} bits",
                    5,
                    [.. lengths, 0xfe, .. Noise(length - 1), .. exponent, 0x71, .. Noise(length - 2, 1), last]);
            }
        }
    }

    private static IEnumerable<GasLoop> Curves()
    {
        byte[] digest = Noise(32);
        byte[] generatorX = Convert.FromHexString("79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798");
        yield return Calling("ECRECOVER", 1, [.. digest, .. Word(27), .. generatorX, .. Scalar(1)]);
        yield return Calling("BN254_ADD", 6, [.. Bn254G1, .. Word(1), .. Word(2)]);
        yield return Calling("BN254_MUL", 7, [.. Bn254G1, 0xff, .. Noise(31)]);
        yield return Calling("BN254_PAIRING of 1", 8, [.. Bn254G1, .. Bn254G2]);
        yield return Calling("BN254_PAIRING of 16", 8, Repeat<byte>(16, _ => [.. Bn254G1, .. Bn254G2]));

        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        ECPoint point = key.ExportParameters(includePrivateParameters: false).Q;
        yield return Calling("P256VERIFY", 256, [.. digest, .. key.SignHash(digest), .. point.X!, .. point.Y!]);

        byte[] blob = Repeat(4096, Scalar);
        (byte[] commitment, byte[] proof, byte[] value) = (new byte[48], new byte[48], new byte[32]);
        _ = Kzg.CommitByReference(blob, commitment);
        _ = Kzg.ProvePoint(blob, Scalar(0), proof, value);
        yield return Calling(
            "KZG_POINT_EVALUATION",
            10,
            [.. Kzg.VersionedHash(commitment).ToArray(), .. Scalar(0), .. value, .. commitment, .. proof]);
    }

    private static IEnumerable<GasLoop> Bls()
    {
        yield return Calling("BLS12_G1ADD", 11, Repeat(2, G1));
        yield return Calling("BLS12_G2ADD", 13, Repeat(2, G2));
        foreach (int count in new[] { 1, 2, 16 })
        {
            yield return Calling($"BLS12_G1MSM of {count}", 12, Repeat<byte>(count, i => [.. G1(i), .. Large(i)]));
            yield return Calling($"BLS12_G2MSM of {count}", 14, Repeat<byte>(count, i => [.. G2(i), .. Large(i)]));
        }

        yield return Calling("BLS12_PAIRING_CHECK of 1", 15, [.. G1(0), .. G2(0)]);
        yield return Calling("BLS12_PAIRING_CHECK of 16", 15, Repeat<byte>(16, i => [.. G1(i), .. G2(i)]));
        yield return Calling("BLS12_MAP_FP_TO_G1", 16, Element(0));
        yield return Calling("BLS12_MAP_FP2_TO_G2", 17, Repeat(2, Element));

        // Above the group's order.
        static byte[] Large(int seed) => [0xe3, .. Noise(31, seed)];

        static byte[] Element(int seed) => [.. new byte[17], .. Noise(47, seed)];

        static byte[] G1(int seed)
        {
            byte[] point = new byte[Bls12381.G1Length];
            _ = Bls12381.MapFieldElementToG1(Element(seed), point);
            return point;
        }

        static byte[] G2(int seed)
        {
            byte[] point = new byte[Bls12381.G2Length];
            _ = Bls12381.MapFieldElementToG2([.. Element(seed), .. Element(seed + 1)], point);
            return point;
        }
    }

    private static T[] Repeat<T>(int count, Func<int, T[]> part) => [.. Enumerable.Range(0, count).SelectMany(part)];

    private static byte[] Scalar(int seed) => [0x2b, .. Noise(31, seed)];

    private static byte[] Ones(int length) => [.. Enumerable.Repeat(byte.MaxValue, length)];

    private static byte[] Word(int value) => [.. new byte[UInt256.Length - 2], (byte)(value >> 8), (byte)value];

    /// <summary>The same bytes in each run. The last is odd, so that their powers do not become zero.</summary>
    private static byte[] Noise(int length, int seed = 0)
    {
        byte[] bytes = new byte[length];
        new Random(seed).NextBytes(bytes);
        bytes[^1] |= 1;
        return bytes;
    }
}
