using System.Runtime;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Testing.L1;

namespace Cloud.Bench.Execution;

/// <summary>Runs a call on our EVM and on anvil, checks that both return the same, and reports both speeds.</summary>
/// <param name="bench">Where the figures go.</param>
/// <param name="execution">Our EVM.</param>
/// <param name="anvil">The peer, under the same rules; null for none.</param>
/// <param name="rules">The fork.</param>
/// <param name="sample">The CPU time of one sample. The best of five counts.</param>
internal sealed class EvmComparison(
    BenchRun bench, BlockExecution execution, AnvilProcess? anvil, ForkRules rules, TimeSpan sample)
{
    internal const int Samples = 5;

    private static readonly Address Caller = Address.Parse("0x00000000000000000000000000000000000ca11e");
    private static readonly Address Contract = Address.Parse("0x0000000000000000000000000000000000c0de00");
    private static readonly Address Nobody = Address.Parse("0x000000000000000000000000000000000000dead");

    // Longer than the runtime waits before it counts the calls of new methods.
    private static readonly TimeSpan WarmUp = TimeSpan.FromMilliseconds(300);

    internal static BlockContext Block { get; } = new()
    {
        ChainId = 31337,
        Number = 1,
        Timestamp = 1_700_000_000,
        Coinbase = Nobody,
        GasLimit = AnvilCalls.CallGas,
        BaseFee = 0,
    };

    /// <summary>Compares a contract that needs no other.</summary>
    internal async Task CompareAsync(string name, byte[] code, byte[] input, CancellationToken token)
    {
        await (anvil?.SetCodeAsync(Contract, code, token) ?? Task.CompletedTask);
        await CompareAsync(name, new OneContractState(Contract, code), Contract, input, token);
    }

    /// <summary>Compares a call on a state that anvil has too.</summary>
    internal async Task CompareAsync(string name, IStateReader state, Address to, byte[] input, CancellationToken token)
    {
        TransactionFields call = new() { To = to, GasLimit = AnvilCalls.CallGas, Data = input };
        TransactionResult Run()
        {
            token.ThrowIfCancellationRequested();
            execution.Open(state, rules, Block);
            return execution.Simulate(call, Caller);
        }

        TransactionResult result = Run();
        if (result is not TransactionResult.Included { Execution: ExecutionResult.Succeeded end, GasUsed: var gas })
        {
            throw new InvalidOperationException($"{name} failed: {result}");
        }

        byte[] output = end.Output.ToArray();
        Task<byte[]> CallAsync() => anvil!.CallContractAsync(Caller, to, input, token);
        if (anvil is not null && await CallAsync() is var expected && !expected.AsSpan().SequenceEqual(output))
        {
            throw new InvalidOperationException(
                $"{name}: ours returns {Hex.Encode(output)}, anvil {Hex.Encode(expected)}.");
        }

        // Until the just-in-time compiler has nothing left to do.
        int rounds = bench.Size(10, 0);
        for (long compiled = -1, round = 0; compiled != JitInfo.GetCompiledMethodCount() && round < rounds; round++)
        {
            compiled = JitInfo.GetCompiledMethodCount();
            await SampleAsync(() => Task.FromResult(Run()), Environment.ProcessId, WarmUp);
        }

        // In turns, so that a machine whose speed changes treats both alike.
        (List<double> ours, List<double> peer, List<double> empty) = ([], [], []);
        for (int i = 0; i < Samples; i++)
        {
            ours.Add(await SampleAsync(() => Task.FromResult(Run()), Environment.ProcessId, sample));
            if (anvil is not null)
            {
                peer.Add(await SampleAsync(CallAsync, anvil.ProcessId, sample));
                empty.Add(await SampleAsync(
                    () => anvil.CallContractAsync(Caller, Nobody, [], token), anvil.ProcessId, sample / 10));
            }
        }

        double? peerSpeed = anvil is null ? null : gas / (peer.Min() - empty.Min());
        bench.AddHigherIsBetter(name, "Mgas/s", gas / ours.Min(), peerSpeed);
    }

    /// <returns>Microseconds of the process's CPU time for one operation.</returns>
    private static async Task<double> SampleAsync(Func<Task> operation, int process, TimeSpan duration)
    {
        TimeSpan begin = CpuClock.Read(process);
        for (int count = 1; ; count++)
        {
            await operation();
            TimeSpan taken = CpuClock.Read(process) - begin;
            if (taken >= duration)
            {
                return taken.TotalMicroseconds / count;
            }
        }
    }
}
