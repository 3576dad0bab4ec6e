using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Execution.Evm.Journal;
using Cloud.Execution.Pool;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Execution.State.Tries;

namespace Cloud.Execution.Prefetching;

/// <summary>Runs a transaction for the pages that this brings into the page cache, and keeps nothing.</summary>
/// <remarks>Its block and state are only near the real ones. Thread-safe.</remarks>
internal sealed class Rehearsal(WorldState world, TransactionPool pool, ulong chainId, TimeProvider time) : IBlockHashes
{
    public Hash256 GetBlockHash(ulong number) => default;

    /// <summary>Reads what the transaction reads, and the ranges and branches above what it writes.</summary>
    internal void Run(BlockExecution runner, Transaction transaction, Address sender)
    {
        PoolHead head = pool.Head;
        BlockContext block = new()
        {
            ChainId = chainId,
            Number = head.Number + 1,
            Timestamp = (ulong)time.GetUtcNow().ToUnixTimeSeconds(),
            Coinbase = sender,
            GasLimit = head.GasLimit,
            BaseFee = head.BaseFeePerGas,
            BlockHashes = this,
        };
        runner.Open(head.State, ForkRules.Of(head.Fork), block);
        ulong gas = Math.Min(transaction.GasLimit, PrefetchBudget.MostGas);
        _ = runner.Simulate(transaction.Fields with { GasLimit = gas, MaxFeePerGas = default }, in sender, keep: true);
        StateChanges changes = runner.TakeChanges();

        // An idle reader must not keep a fork alive.
        runner.Open(EmptyState.Instance, runner.Rules, block);
        using DiskSnapshot disk = new(world.Disk);
        Trie accounts = new(disk, default);
        TrieNode? root = accounts.RootOf(disk.Extent.Head.StateRoot);
        foreach ((Address address, AccountChange change) in changes.Accounts)
        {
            if (accounts.Find(root, StateKeys.OfAddress(in address)) is { Value.IsEmpty: false } account
                && change.Storage is { } slots)
            {
                Trie trie = new(disk, account.Key);
                TrieNode? storage = trie.RootOf(AccountRecord.FromStored(account.Value.Span).StorageRoot);
                foreach (UInt256 slot in slots.Keys)
                {
                    _ = trie.Find(storage, StateKeys.OfSlot(in slot));
                }
            }
        }
    }
}
