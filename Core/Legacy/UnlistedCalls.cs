using System.Collections.Immutable;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Legacy.Bindings;

namespace Cloud.Legacy;

/// <summary>Finds a call that an endpoint has left out. Version 2 cannot list them, so it needs a witness.</summary>
internal sealed class UnlistedCalls(IL1Client client, Address rollup, BlockTag at, CancellationToken token)
{
    /// <summary>Calls of other endpoints that are put to the contract. An endpoint could invent any number.</summary>
    private const int MostProbes = 16;

    /// <summary>An unknown call that another endpoint has and the contract confirms; or zero.</summary>
    internal async Task<Hash256> FindAsync(IReadOnlyList<L1Block> suspects, Func<Hash256, bool> isKnown)
    {
        LogFilter range = new(rollup, suspects[0].Number, suspects[^1].Number);
        ImmutableArray<L1Log> logs = await client
            .GetOthersLogsAsync(range, Rollup2Abi.CheckpointCalledTopic, token).ConfigureAwait(false);
        foreach (RollupEvent.CheckpointCalled call in logs.Select(RollupEvent.Read)
            .OfType<RollupEvent.CheckpointCalled>().Where(call => !isKnown(call.PayloadHash)).Take(MostProbes))
        {
            // An older call may be forgotten here, or be from before the log's origin, and anybody can replay it.
            if (await IsOpenInAsync(call, call.FirstSlot).ConfigureAwait(false)
                && !await IsOpenInAsync(call, call.FirstSlot - 1).ConfigureAwait(false)
                && await NumberAsync(Rollup2Abi.GenesisTime).ConfigureAwait(false)
                    + (call.FirstSlot * await NumberAsync(Rollup2Abi.SlotDuration).ConfigureAwait(false))
                    > suspects[0].Timestamp)
            {
                return call.PayloadHash;
            }
        }

        return default;
    }

    /// <summary>Whether the contract has a call whose window has a slot. That begins a slot after the call.</summary>
    private async Task<bool> IsOpenInAsync(RollupEvent.CheckpointCalled call, ulong slot)
    {
        // A slashing without a proposer always reverts, and with this error only outside of a call's window.
        L1Call probe = new(
            rollup, Rollup2Abi.SlashWithholding(call.PayloadHash, default, slot, default, default, default));
        return await client.CallAsync(probe, at, token).ConfigureAwait(false) is CallOutcome.Reverted reverted
            && Version2.Rollup.Explain(reverted.Data) is { Name: not "NotWithheld" };
    }

    private Task<ulong?> NumberAsync(ContractView<ulong> view) => client.ViewAsync(rollup, view, at, token);
}
