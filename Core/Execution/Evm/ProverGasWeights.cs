namespace Cloud.Execution.Evm;

/// <summary>Prover gas is the time of <c>preconf-prover</c>: all gas that is spent, and these amounts on top.</summary>
/// <remarks>
/// They are the column <c>prover gas</c> of <c>./bench.sh prover gas blocks</c> less the gas, rounded up. Derivation
/// does not know them, so a change needs no fork. But votes do, so it needs a new version of the peer protocol and of
/// the cluster's format.
/// </remarks>
internal static class ProverGasWeights
{
    /// <summary>What one core of that prover does in a second.</summary>
    public const int OfCore = 30_000_000;

    /// <summary>That of BLAKE2F. No transaction counts more than so many times its gas limit.</summary>
    public const int Heaviest = 25;

    /// <summary>For its signature and its receipt.</summary>
    public const int Transaction = 5_000;

    /// <summary>For an account or slot that a transaction meets first: its path in the witness.</summary>
    public const int ColdKey = 3_000;

    /// <summary>For the first write of a slot in a transaction, and for a payment: a new path in the store.</summary>
    public const int ChangedKey = 8_000;

    public const int ExponentByte = 4 * GasSchedule.ExpByte;

    /// <summary>For hashing and analysing a contract, when a block first runs it.</summary>
    public static int OfCode(int length) => length / 2;

    /// <summary>The sum for a block of straight-line code must fit 16 bits.</summary>
    public static ushort Of(Opcode opcode) => opcode switch
    {
        >= Opcode.Push1 and <= Opcode.Push32 => (ushort)((opcode - Opcode.Push1) / 6 * 4),
        (>= Opcode.Mul and <= Opcode.SignExtend and not Opcode.Sub) or Opcode.Sar => 4,
        Opcode.Clz or Opcode.Address or Opcode.Origin or Opcode.Caller or Opcode.Coinbase or Opcode.PrevRandao
            or Opcode.CallDataLoad or Opcode.MStore => 10,
        Opcode.MLoad or Opcode.Keccak256 => 20,
        Opcode.MStore8 => 30,
        Opcode.Balance or Opcode.ExtCodeSize or Opcode.ExtCodeCopy or Opcode.ExtCodeHash or Opcode.SLoad
            or Opcode.TLoad or Opcode.TStore => 300,

        // Each of these ends its block.
        Opcode.SStore => 1_300,
        Opcode.Call or Opcode.CallCode or Opcode.DelegateCall or Opcode.StaticCall => 2_000,
        _ => 0,
    };

    /// <summary>For each gas of a precompile, by the last two bytes of its address.</summary>
    public static int OfPrecompile(int number) => number switch
    {
        // BLAKE2F and P256VERIFY, which that prover runs in JavaScript.
        9 => Heaviest - 1,
        0x100 => 12,

        // BLS12-381.
        >= 11 and <= 17 => 3,

        // ECRECOVER, MODEXP and BN254.
        1 or (>= 5 and <= 8) => 1,
        _ => 0,
    };
}
