using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Proving;

/// <summary>Changes a rollup as its owner does.</summary>
internal static class Governed
{
    /// <summary>Schedules a call of the rollup, lets the delay pass, and executes it.</summary>
    public static async Task ChangeAsync(TestRollup rollup, Bytes call) => await (await PrepareAsync(rollup, call))();

    /// <summary>Schedules a call of the rollup, and lets the delay pass.</summary>
    /// <returns>Executes it.</returns>
    public static async Task<Func<Task>> PrepareAsync(TestRollup rollup, Bytes call)
    {
        ulong delay = rollup.Parameters.GovernanceDelay;
        await SendAsync("schedule", Operation().Add(delay));
        await rollup.Anvil.GoToAsync((await rollup.Anvil.HeadAsync()).Timestamp + delay);
        return () => SendAsync("execute", Operation());

        AbiTuple Operation() =>
            new AbiTuple().Add(rollup.Address).Add(0UL).AddBytes(call.Span).Add(0UL).Add(0UL);

        async Task SendAsync(string function, AbiTuple arguments)
        {
            Bytes data = arguments.EncodeCall(ContractArtifact.Governor.Selector(function).Span);
            Address governor = rollup.Contracts.Addresses[RollupPart.Governor];
            Assert.True((await rollup.Anvil.SendAsync(governor, data)).Succeeded, function);
        }
    }
}
