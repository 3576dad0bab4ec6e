using Cloud.Ethereum.Crypto;
using Cloud.Execution.State;
using Cloud.Execution.State.Tries;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.Tests.State;

public sealed class TrieMemoryTests
{
    [Fact]
    public void The_storage_of_a_contract_that_every_block_changes_does_not_pile_up_in_memory()
    {
        const ulong Blocks = 2_000;
        const ulong SlotsEach = 10;
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(
            folder.Path, new() { SyncMode = LmdbSyncMode.None, HistoryBlocks = 64 });
        StateLayer head = world.Flattened.TryExtend(ChangesOf(0), 0)!;
        for (ulong number = 1; number < Blocks; number++)
        {
            // As on a running chain, the head is ahead of the disk.
            (StateLayer settled, head) = (head, head.TryExtend(ChangesOf(number), number)!);
            Assert.True(world.TryFlatten(settled, default));
        }

        Assert.InRange(Count(head.Trie!.Node), 1, 100);
        world.Verify();

        static StateChanges ChangesOf(ulong number)
        {
            StateChanges changes = new();
            for (int i = 0; i < (number == 0 ? RandomChanges.AddressCount : 1); i++)
            {
                AccountChange change = changes.For(RandomChanges.AddressAt(i));
                change.After = new Account(1, 0, Keccak256.OfEmpty);
                change.Storage = [];
                for (ulong slot = 0; slot < SlotsEach; slot++)
                {
                    change.Storage[(number * SlotsEach) + slot] = 1;
                }
            }

            return changes;
        }
    }

    private static int Count(TrieNode? node) => node switch
    {
        null => 0,
        TrieBranch branch => 1 + branch.Nodes[..].ToArray().Sum(Count),
        _ => 1 + ((LeafRange)node).Fill([]).Sum(static leaf => Count(leaf.Storage)),
    };
}
