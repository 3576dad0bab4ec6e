using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.Evm.Precompiles;

/// <summary>The precompiled contracts of one fork by address.</summary>
internal sealed class PrecompileTable
{
    private const int P256Address = 0x100;

    private static readonly PrecompileTable[] Tables =
        [new PrecompileTable(ForkRules.Cancun), new PrecompileTable(ForkRules.Prague), new PrecompileTable(ForkRules.Osaka)];

    private readonly Precompile?[] _byNumber = new Precompile?[P256Address + 1];

    private readonly Precompile?[] _warm;

    // Only simulations move contracts to addresses of any kind.
    private readonly Dictionary<Address, Precompile>? _moved;

    private PrecompileTable(PrecompileTable table, IEnumerable<KeyValuePair<Address, Address?>> moves)
    {
        table._byNumber.CopyTo(_byNumber, 0);
        _warm = table._warm;
        _moved = [];
        foreach ((Address from, Address? to) in moves)
        {
            Precompile moved = table.Find(in from) ?? throw new ArgumentException($"{from} is no precompiled contract.", nameof(moves));
            _byNumber[NumberOf(in from)] = null;
            if (to is { } target)
            {
                _moved[target] = moved;
            }
        }
    }

    private PrecompileTable(ForkRules rules)
    {
        _warm = _byNumber;
        _byNumber[1] = new EcRecover();
        _byNumber[2] = new Sha256();
        _byNumber[3] = new Ripemd160();
        _byNumber[4] = new Identity();
        _byNumber[5] = new ModExp(rules.HasModExpBounds);
        _byNumber[6] = new Bn254Add();
        _byNumber[7] = new Bn254Mul();
        _byNumber[8] = new Bn254Pairing();
        _byNumber[9] = new Blake2F();
        _byNumber[10] = new PointEvaluation();
        if (rules.HasBlsPrecompiles)
        {
            _byNumber[11] = Bls12381Operation.G1Add;
            _byNumber[12] = Bls12381Operation.G1Msm;
            _byNumber[13] = Bls12381Operation.G2Add;
            _byNumber[14] = Bls12381Operation.G2Msm;
            _byNumber[15] = Bls12381Operation.PairingCheck;
            _byNumber[16] = Bls12381Operation.MapFpToG1;
            _byNumber[17] = Bls12381Operation.MapFp2ToG2;
        }

        if (rules.HasP256Precompile)
        {
            _byNumber[P256Address] = new P256Verify();
        }
    }

    /// <summary>The table of a fork.</summary>
    public static PrecompileTable Of(ForkRules rules) => Tables[(int)rules.Fork];

    /// <summary>The contract at an address, or null.</summary>
    public Precompile? Find(in Address address)
    {
        int number = NumberOf(in address);
        return number <= P256Address && _byNumber[number] is { } found && !Address.AsSpan(in address)[..18].ContainsAnyExcept((byte)0) ? found : _moved?.GetValueOrDefault(address);
    }

    /// <summary>The same contracts at other places.</summary>
    /// <param name="moves">Where each goes; null for nowhere.</param>
    /// <returns>A table for one simulation.</returns>
    public PrecompileTable Move(IEnumerable<KeyValuePair<Address, Address?>> moves) => new(this, moves);

    /// <summary>All contracts of a fork with their names.</summary>
    public IEnumerable<KeyValuePair<string, Address>> Named()
    {
        for (int number = 0; number < _byNumber.Length; number++)
        {
            if (_byNumber[number] is { } precompile)
            {
                byte[] address = new byte[Address.Length];
                (address[^2], address[^1]) = ((byte)(number >> 8), (byte)number);
                yield return new(precompile.Name, new Address(address));
            }
        }
    }

    /// <summary>Whether the fork has a contract at the address in a stack word's low 160 bits. Such accounts are always warm (EIP-2929), also where a simulation has moved the contract away.</summary>
    public bool Contains(in UInt256 word) => word.U1 == 0 && (uint)word.U2 == 0 && word.U0 <= P256Address && _warm[(int)word.U0] is not null;

    /// <summary>The last two bytes of an address.</summary>
    public static int NumberOf(in Address address)
    {
        ReadOnlySpan<byte> bytes = Address.AsSpan(in address);
        return (bytes[18] << 8) | bytes[19];
    }
}
