using System.Runtime.CompilerServices;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Addresses;

/// <summary>Finds the accounts that contracts call, create or pay, by executing a block again. Thread-safe.</summary>
/// <remarks>Recording them in the first execution would delay every receipt.</remarks>
internal static class InternalCalls
{
    private const ulong TransferGas = 21_000;

    // An entry lives until its block is indexed or replaced, so the indexer and all searches execute that block once.
    // It has 20 bytes for each account that a transaction touches, which costs the transaction 2,600 gas.
    private static readonly ConditionalWeakTable<BlockHeader, Address[][]> Found = [];

    /// <summary>Whether <see cref="Of"/> would execute the block. Plain transfers run no code.</summary>
    public static bool NeedsExecution(BlockView block) => !Found.TryGetValue(block.Header, out _)
        && block.Receipts.Index().Any(static one => one.Item.CumulativeGasUsed != TransferGas * (ulong)(one.Index + 1));

    /// <summary>The accounts of each transaction; empty if no code ran, and null if the state is pruned.</summary>
    public static Address[][]? Of(ChainReader chain, ReplicaView view, BlockView block, CancellationToken token)
    {
        if (!NeedsExecution(block))
        {
            return Found.TryGetValue(block.Header, out Address[][]? known) ? known : [];
        }

        List<Address[]> accounts = [];
        using BlockExecution execution = new() { Cancellation = token };
        try
        {
            RpcError? pruned = new BlockReplay(chain, view, execution, token).Run(
                block, only: null, static () => new Receivers(), (tracer, _) => accounts.Add([.. tracer.Accounts]));
            return pruned is null ? Found.GetValue(block.Header, _ => [.. accounts]) : null;
        }
        catch (Exception pruned) when (pruned is StateUnavailableException or AncestorUnavailableException)
        {
            return null;
        }
    }

    /// <summary>Frees what is known of an indexed block, whose header can stay in memory while L1 is away.</summary>
    public static void Forget(BlockView block) => Found.Remove(block.Header);

    /// <summary>Calls that fail count too, as on Erigon.</summary>
    private sealed class Receivers : Tracer
    {
        public HashSet<Address> Accounts { get; } = [];

        public override void OnEnter(in CallInfo call) => Accounts.Add(call.To);

        public override void OnSelfDestruct(in Address contract, in Address beneficiary, in UInt256 balance) =>
            Accounts.Add(beneficiary);
    }
}
