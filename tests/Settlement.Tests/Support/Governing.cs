using Cloud.Deployment.Governance;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Tests.Support;

/// <summary>The owner of a test rollup, which is the rich account.</summary>
internal sealed class Governing(TestRollup rollup, GovernanceCalls calls)
{
    private ulong _salts;

    public GovernanceCalls Calls => calls;

    private Anvil Anvil => rollup.Anvil;

    public static async Task<Governing> OfAsync(TestRollup rollup) => new(rollup, (await ReadAsync(rollup)).Calls);

    public Task<GovernanceState> StateAsync() => ReadAsync(rollup);

    public Task<ScheduledChange> ScheduleAsync(GovernedChange change) => ScheduleAsync(calls.Encode(change));

    public async Task<ScheduledChange> ScheduleAsync(L1Call call)
    {
        Hash256 salt = Keccak256.Hash(BitConverter.GetBytes(++_salts));
        await SendAsync(calls.Schedule(call, salt, rollup.Parameters.GovernanceDelay));
        return Assert.Single((await StateAsync()).Scheduled, change => change.Id == GovernanceCalls.IdOf(call, salt));
    }

    /// <summary>Schedules a change, and waits until it is ready.</summary>
    public async Task<L1Call> PrepareAsync(GovernedChange change)
    {
        ScheduledChange scheduled = await ScheduleAsync(change);
        await Anvil.GoToAsync(scheduled.ReadyAt);
        return Execution(scheduled);
    }

    public async Task ApplyAsync(GovernedChange change) => await SendAsync(await PrepareAsync(change));

    public L1Call Execution(ScheduledChange change) => calls.Execute(change.Call, change.Salt);

    public async Task SendAsync(L1Call call, byte[]? key = null)
    {
        key ??= Anvil.RichKey;
        Assert.Null(await ErrorAsync(call, Anvil.AddressOf(key)));
        Assert.True((await Anvil.SendAsync(key, call.To, call.Data)).Succeeded);
    }

    /// <summary>What a call reverts with, in the owner's name by default; null if it succeeds.</summary>
    public async Task<string?> ErrorAsync(L1Call call, Address? from = null) =>
        await Anvil.Client.CallAsync(
            call with { From = from ?? Anvil.Rich }, BlockTag.Latest, TestContext.Current.CancellationToken)
            is CallOutcome.Reverted { Data: var data }
            ? (ContractArtifact.Governor.Explain(data) ?? ContractArtifact.Rollup.Explain(data))?.Name ?? $"{data}"
            : null;

    /// <summary>What a change would revert with if the governor made it now; null if it succeeds.</summary>
    public Task<string?> ErrorAsync(GovernedChange change) => ErrorAsync(calls.Encode(change), calls.Governor);

    /// <summary>A key with ether for gas.</summary>
    public async Task<byte[]> FundAsync(byte[] key)
    {
        await Anvil.SendAsync(Anvil.AddressOf(key), Bytes.Empty, 1_000_000_000_000_000_000UL);
        return key;
    }

    private static async Task<GovernanceState> ReadAsync(TestRollup rollup) =>
        (await new GovernanceReader(rollup.Anvil.Client, rollup.Address)
            .ReadAsync(TestContext.Current.CancellationToken))!;
}
