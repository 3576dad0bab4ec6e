using System.Buffers.Binary;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using static Cloud.Bench.Execution.GasLoop;
using static Cloud.Execution.Evm.Opcode;
using Address = Cloud.Protocol.Primitives.Address;
using Keccak256 = Cloud.Ethereum.Crypto.Keccak256;

namespace Cloud.Bench.Execution;

/// <summary>Loops that read each account, slot or contract once, from a database in the page cache.</summary>
/// <remarks>They have no peer: anvil keeps its state in memory.</remarks>
internal static class ColdReads
{
    // Above the precompiles.
    private const int First = 0x10000;
    private const int Entries = 100_000;

    // More than a loop has gas for.
    private const int Contracts = 1_000;

    private static readonly Address Reader = AddressOf(First - 1);

    internal static IEnumerable<GasLoop> All()
    {
        Opcode[] next = [Push0, MLoad, Dup1, .. Push(1), Add, Push0, MStore, .. Push(First), Add];
        yield return Of("SLOAD, cold", [0], [.. next, SLoad, Pop]);
        yield return Of("BALANCE, cold", [0], [.. next, Balance, Pop]);
        yield return Of(
            "STATICCALL of 24 KiB of code, cold",
            [0],
            [Push0, Push0, Push0, Push0, .. next, Gas, StaticCall, IsZero, Push0, JumpI]);
    }

    internal static async Task MeasureAsync(BenchRun bench, GasLoop loop, CancellationToken cancellation)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("preconf-bench-");
        try
        {
            using WorldState world = WorldState.Open(folder.FullName, new WorldStateOptions());
            world.TryFlatten(world.Flattened.TryExtend(StateFor(loop), 0)!, default);
            using BlockExecution execution = new(new CodeCache(maxBytes: 1));
            await new EvmComparison(bench, execution, null, ForkRules.Osaka, bench.Budget / EvmComparison.Samples)
                .CompareAsync(loop.Name, world.Flattened, Reader, loop.Input, cancellation);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static StateChanges StateFor(GasLoop loop)
    {
        StateChanges state = new();
        Dictionary<UInt256, UInt256> storage = state.For(Reader).Storage = [];
        Put(Reader, loop.Code);
        for (int i = 0; i < Entries; i++)
        {
            storage[(ulong)(First + i)] = UInt256.One;
            Put(AddressOf(First + i), i < Contracts ? SlowGas.JumpingCode(GasSchedule.MaxCodeSize, i) : []);
        }

        return state;

        void Put(Address address, byte[] code)
        {
            Hash256 hash = Keccak256.Hash(code);
            state.Code[hash] = code;
            state.For(address).After = new Account(1, UInt256.One, hash);
        }
    }

    private static Address AddressOf(int number)
    {
        byte[] bytes = new byte[Address.Length];
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(^sizeof(int)), number);
        return new Address(bytes);
    }
}
