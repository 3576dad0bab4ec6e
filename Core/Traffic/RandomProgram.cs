using Cloud.Execution.Evm;
using Cloud.Execution.Processing;

namespace Cloud.Traffic;

/// <summary>Creation code that reads at random what a block offers, and logs and stores the hash of it all.</summary>
/// <remarks>
/// Two executions that see another environment get other roots. So whoever executes the block again, a validator or a
/// prover, checks every read.
/// </remarks>
internal sealed class RandomProgram
{
    /// <summary>Gas with which every program succeeds.</summary>
    public const ulong Gas = 300_000;

    // Each costs less than 6,000 gas with its bytes of code.
    private const int RandomReads = 24;

    private static readonly Opcode[] Values =
    [
        Opcode.Coinbase, Opcode.Timestamp, Opcode.Number, Opcode.PrevRandao, Opcode.GasLimit, Opcode.ChainId,
        Opcode.BaseFee, Opcode.BlobBaseFee, Opcode.GasPrice, Opcode.Origin, Opcode.SelfBalance, Opcode.Gas,
    ];

    private static readonly Opcode[] OfAccounts = [Opcode.Balance, Opcode.ExtCodeHash, Opcode.ExtCodeSize];

    // The block itself, its nearest ancestors, which may be unsealed, and both sides of the window's end.
    private static readonly int[] Depths = [0, 1, 2, 3, 255, 256, 257];

    private readonly List<byte> _code = [];
    private readonly Random _random;

    private RandomProgram(int seed) => _random = new Random(seed);

    /// <summary>Makes a program. The same arguments give the same code.</summary>
    /// <param name="seed">The load's seed.</param>
    /// <param name="number">The transaction's number in the load.</param>
    /// <returns>The data of a transaction that creates a contract.</returns>
    public static byte[] Create(int seed, long number) =>
        new RandomProgram(unchecked((seed * 1_000_003) + (int)number)).Write();

    private byte[] Write()
    {
        foreach (int depth in Depths)
        {
            Mix(() => ReadHash(depth));
        }

        for (int i = 0; i < RandomReads; i++)
        {
            Mix(ReadSomething);
        }

        Emit(Opcode.Push0, Opcode.MLoad, Opcode.Push0, Opcode.SStore);
        Push(32);
        Emit(Opcode.Push0, Opcode.Log0);
        return [.. _code];
    }

    /// <summary>Hashes the first word of memory together with a value that is read.</summary>
    private void Mix(Action read)
    {
        read();
        Push(32);
        Emit(Opcode.MStore);
        Push(64);
        Emit(Opcode.Push0, Opcode.Keccak256, Opcode.Push0, Opcode.MStore);
    }

    private void ReadSomething()
    {
        switch (_random.Next(8))
        {
            case 0 or 1:
                ReadHash(_random.Next(_random.Next(2) == 0 ? 16 : 300));
                break;
            case 2:
                // The fee recipient's and the sender's balances change within a block, and so does the fee vault's.
                Emit(Pick<Opcode>([Opcode.Coinbase, Opcode.Origin]), Pick<Opcode>(OfAccounts));
                break;
            case 3:
                Push(Pick(ReservedAddresses.All.AsSpan()));
                Emit(Pick<Opcode>(OfAccounts));
                break;
            case 4:
                Push(1 + _random.Next(300));
                Emit(Opcode.Number, Opcode.Sub);
                Ask(SystemContracts.BlockHashHistory);
                break;
            case 5:
                Emit(Opcode.Timestamp);
                Ask(SystemContracts.BeaconRoots);
                break;
            default:
                Emit(Pick<Opcode>(Values));
                break;
        }
    }

    private void ReadHash(int depth)
    {
        Push(depth);
        Emit(Opcode.Number, Opcode.Sub, Opcode.BlockHash);
    }

    /// <summary>Replaces the top of the stack with a contract's answer to it; it stays if the call reverts.</summary>
    private void Ask(Address contract)
    {
        Push(32);
        Emit(Opcode.MStore);
        Push(32);
        Emit(Opcode.Dup1, Opcode.Dup1, Opcode.Dup1);
        Push(contract);
        Emit(Opcode.Gas, Opcode.StaticCall, Opcode.Pop);
        Push(32);
        Emit(Opcode.MLoad);
    }

    private T Pick<T>(ReadOnlySpan<T> choices) => choices[_random.Next(choices.Length)];

    private void Push(int value) => _code.AddRange([(byte)Opcode.Push2, (byte)(value >> 8), (byte)value]);

    private void Push(Address address) => _code.AddRange([(byte)Opcode.Push20, .. address.ToArray()]);

    private void Emit(params Opcode[] opcodes) => _code.AddRange(opcodes.Select(static opcode => (byte)opcode));
}
