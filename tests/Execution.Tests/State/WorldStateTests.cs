using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.Storage;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.Tests.State;

public sealed class WorldStateTests
{
    private static readonly WorldStateOptions Options = new() { SyncMode = LmdbSyncMode.None, HistoryBlocks = 64 };
    private static readonly Address Alice = Address.Parse("0x00000000000000000000000000000000000000a1");
    private static readonly Address Bob = Address.Parse("0x00000000000000000000000000000000000000b0");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void A_new_state_is_empty_and_has_the_root_of_nothing()
    {
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options);
        Assert.True(world.IsNew);
        Assert.Equal(Keccak256.OfEmptyRlpString, world.Flattened.StateRoot);
        Assert.False(world.Flattened.TryGetAccount(in Alice, out _));
        Assert.Equal(UInt256.Zero, world.Flattened.GetStorage(in Alice, 1));
        Assert.True(world.Flattened.GetCode(Keccak256.OfEmpty).IsEmpty);
    }

    [Fact]
    public void Root_and_proof_equal_those_of_another_client()
    {
        // Block 1 of anvil 1.7.1: its default accounts, 60 transfers, and a contract with 40 slots.
        using Stream stream = typeof(WorldStateTests).Assembly.GetManifestResourceStream("Cloud.Execution.Tests.State.anvil-state.json")!;
        using JsonDocument document = JsonDocument.Parse(stream);
        JsonElement golden = document.RootElement;
        StateChanges changes = new();
        foreach (JsonProperty entry in golden.GetProperty("accounts").EnumerateObject())
        {
            byte[] code = Hex.Decode(entry.Value.GetProperty("code").GetString());
            AccountChange change = changes.For(Address.Parse(entry.Name));
            change.After = new Account(entry.Value.GetProperty("nonce").GetUInt64(), UInt256.Parse(entry.Value.GetProperty("balance").GetString()), Keccak256.Hash(code));
            change.Storage = entry.Value.GetProperty("storage").EnumerateObject().ToDictionary(s => UInt256.Parse(s.Name), s => UInt256.Parse(s.Value.GetString()));
            changes.Code[Keccak256.Hash(code)] = code;
        }

        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options);
        StateLayer layer = world.Flattened.TryExtend(changes, 1)!;
        Assert.Equal(golden.GetProperty("stateRoot").GetString(), layer.StateRoot.ToString());
        JsonElement expected = golden.GetProperty("proof");
        for (int i = 0; i < 2; i++)
        {
            AccountProof proof = layer.TryProve(Address.Parse(expected.GetProperty("address").GetString()!), [3, 0x63], Token)!;
            Assert.Equal(Strings(expected.GetProperty("accountProof")), proof.Nodes.Select(n => n.ToString()));
            Assert.Equal(Strings(expected.GetProperty("storageProof")[0].GetProperty("proof")), proof.Storage[0].Nodes.Select(n => n.ToString()));
            Assert.Equal(Strings(expected.GetProperty("storageProof")[1].GetProperty("proof")), proof.Storage[1].Nodes.Select(n => n.ToString()));
            Assert.Equal(expected.GetProperty("storageHash").GetString(), proof.StorageRoot.ToString());
            Assert.Equal(i == 0, world.TryFlatten(layer, default));
        }

        static IEnumerable<string> Strings(JsonElement array) => array.EnumerateArray().Select(e => e.GetString()!);
    }

    [Fact]
    public void Every_block_of_the_history_can_be_proven()
    {
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options);
        Random random = new(7);
        PlainState plain = new();
        StateLayer tip = world.Flattened;
        List<PlainState> states = [];
        for (ulong number = 0; number < 60; number++)
        {
            StateChanges changes = RandomChanges.Make(random, plain);
            plain = plain.With(changes);
            states.Add(plain);
            tip = tip.TryExtend(changes, number)!;
            if (number % 3 == 0)
            {
                Assert.True(world.TryFlatten(tip, default));
            }
        }

        ulong newest = world.Flattened.BlockNumber;
        for (ulong number = 1; number <= newest; number++)
        {
            Assert.True(world.TryGetSnapshot(number, out IStateReader? view));
            Hash256 root = states[(int)number].Root();
            for (int i = 0; i < RandomChanges.AddressCount; i += 7)
            {
                Address address = RandomChanges.AddressAt(i);
                AccountProof proof = ((StateLayer)view!).TryProve(in address, [1, 2, 3], Token)!;
                Assert.True(MerkleProof.Verify(root, proof));
                Assert.Equal(view.TryGetAccount(in address, out Account account) ? account : null, proof.Account);
                Assert.Equal(view.GetStorage(in address, 2), proof.Storage[1].Value);
            }
        }
    }

    [Fact]
    public void A_block_whose_parts_are_joined_is_one_layer_and_the_same_fork_for_what_stands_on_it()
    {
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options);
        StateLayer genesis = world.Flattened.TryExtend(Set(Alice, 1), 0)!;
        Assert.True(world.TryFlatten(genesis, Keccak256.Hash([0])));
        StateLayer part = genesis.TryExtend(Set(Alice, 2), 1)!;
        StateLayer block = part.TryExtend(Set(Bob, 3), 1)!.TryExtend(Set(Alice, 4), 1)!;
        StateLayer next = block.TryExtend(Set(Alice, 5), 2)!;
        block.JoinParts();
        Assert.Same(genesis, block.Parent);
        Assert.Equal((2UL, 4UL, 3UL), (Balance(part, Alice), Balance(block, Alice), Balance(next, Bob)));
        Assert.True(world.TryFlatten(block, Keccak256.Hash([1])));
        block.JoinParts();
        Assert.True(world.TryFlatten(next, Keccak256.Hash([2])));
        world.Verify();
        Assert.Equal((1UL, 4UL, 5UL), (Balance(genesis, Alice), Balance(block, Alice), Balance(next, Alice)));
    }

    [Fact]
    public void Two_forks_do_not_see_each_other_and_a_flatten_discards_the_other_one()
    {
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options);
        StateLayer genesis = world.Flattened.TryExtend(Set(Alice, 1), 0)!;
        Assert.True(world.TryFlatten(genesis, Keccak256.Hash([0])));
        StateLayer left = genesis.TryExtend(Set(Alice, 2), 1)!;
        StateLayer right = genesis.TryExtend(Set(Alice, 3), 1)!;
        StateLayer rightChild = right.TryExtend(Set(Bob, 4), 2)!;
        Assert.Equal((2UL, 3UL, 3UL), (Balance(left, Alice), Balance(right, Alice), Balance(rightChild, Alice)));
        Assert.Null(left.TryMergeOnto(right));
        Assert.True(world.TryFlatten(left, Keccak256.Hash([1])));
        Assert.Null(right.TryExtend(Set(Bob, 5), 2));
        Assert.Null(rightChild.TryExtend(Set(Bob, 5), 3));
        Assert.Null(rightChild.TryProve(in Alice, [], Token));
        Assert.False(world.TryFlatten(rightChild, default));
        Assert.Equal(3UL, Balance(rightChild, Alice));
        Assert.Equal(1UL, Balance(genesis, Alice));
        Assert.Equal(2UL, Balance(world.Flattened, Alice));
        Assert.Throws<ArgumentException>(() => left.TryExtend(Set(Bob, 1), 3));
        Assert.Throws<ArgumentException>(() => left.TryExtend(Set(Bob, 1), 1));
    }

    [Fact]
    public void A_deleted_contract_that_is_made_again_has_none_of_its_old_slots()
    {
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options);
        StateChanges made = Set(Alice, 1);
        made.For(in Alice).Storage = new() { [1] = 11, [2] = 22 };
        StateLayer first = world.Flattened.TryExtend(made, 0)!;
        Assert.True(world.TryFlatten(first, default));
        Assert.True(world.Flattened.HasStorage(in Alice));
        StateChanges gone = new();
        gone.For(in Alice).After = null;
        StateLayer second = first.TryExtend(gone, 1)!;
        Assert.False(second.HasStorage(in Alice));
        Assert.Equal(UInt256.Zero, second.GetStorage(in Alice, 1));
        StateChanges again = Set(Alice, 5);
        again.For(in Alice).Storage = new() { [2] = 33 };
        StateLayer third = second.TryExtend(again, 2)!;
        for (int i = 0; i < 2; i++)
        {
            Assert.Equal(UInt256.Zero, third.GetStorage(in Alice, 1));
            Assert.Equal(33UL, third.GetStorage(in Alice, 2));
            if (i == 0)
            {
                Assert.True(world.TryFlatten(third, default));
            }
        }

        world.Verify();
        Assert.True(world.TryGetSnapshot(0, out IStateReader? old));
        Assert.Equal(11UL, old!.GetStorage(in Alice, 1));
        Assert.True(world.TryGetSnapshot(1, out old));
        Assert.False(old!.TryGetAccount(in Alice, out _));
        Assert.Equal(UInt256.Zero, old.GetStorage(in Alice, 1));
    }

    [Fact]
    public void A_view_that_left_the_history_says_so()
    {
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options);
        StateLayer tip = world.Flattened.TryExtend(Set(Alice, 1000), 0)!;
        Assert.True(world.TryFlatten(tip, default));
        StateLayer first = tip;
        for (ulong i = 1; i <= 100; i++)
        {
            tip = tip.TryExtend(Set(Alice, 1000 + i), i)!;
            Assert.True(world.TryFlatten(tip, default));
        }

        Assert.False(world.TryGetSnapshot(35, out _));
        Assert.True(world.TryGetSnapshot(36, out IStateReader? oldest));
        Assert.Equal(1036UL, Balance(oldest!, Alice));
        StateUnavailableException e = Assert.Throws<StateUnavailableException>(() => first.TryGetAccount(in Alice, out _));
        Assert.Equal((0UL, 36UL), (e.BlockNumber, e.Oldest));
    }

    [Fact]
    public async Task Reads_extensions_and_proofs_go_on_while_blocks_are_flattened()
    {
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options);
        Random random = new(3);
        PlainState plain = new PlainState();
        StateChanges genesis = new();
        for (int i = 0; i < RandomChanges.AddressCount; i++)
        {
            genesis.For(RandomChanges.AddressAt(i)).After = new Account(1, (ulong)i, Keccak256.OfEmpty);
        }

        StateLayer tip = world.Flattened.TryExtend(genesis, 0)!;
        plain = plain.With(genesis);
        Assert.True(world.TryFlatten(tip, default));
        StateLayer[] newest = [tip];
        using CancellationTokenSource stop = new();
        Task[] readers = [.. Enumerable.Range(0, 2).Select(seed => Task.Run(() =>
        {
            Random own = new(seed);
            while (!stop.IsCancellationRequested)
            {
                StateLayer view = Volatile.Read(ref newest[0]);
                Address address = RandomChanges.AddressAt(own.Next(RandomChanges.AddressCount));
                bool found = view.TryGetAccount(in address, out Account account);
                if (view.TryProve(in address, [1]) is { } proof)
                {
                    Assert.True(MerkleProof.Verify(view.StateRoot, proof));
                    Assert.Equal(found ? account : null, proof.Account);
                }
            }
        }))];
        Task flattener = Task.CompletedTask;
        for (ulong number = 1; number <= 300; number++)
        {
            StateChanges changes = RandomChanges.Make(random, plain);
            plain = plain.With(changes);
            StateLayer? layer = tip.TryExtend(changes, number);
            Assert.NotNull(layer);
            Assert.Equal(plain.Root(), layer.StateRoot);
            tip = layer;
            Volatile.Write(ref newest[0], layer);
            if (number % 5 == 0)
            {
                await flattener;
                flattener = Task.Run(() => Assert.True(world.TryFlatten(layer, default)), Token);
            }
        }

        await flattener;
        await stop.CancelAsync();
        await Task.WhenAll(readers);
        world.Verify();
    }

    [Fact]
    public async Task A_block_whose_nodes_a_flatten_takes_away_is_proven_from_the_history()
    {
        const int Accounts = 1_000;
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options with { Branches = new(1) });
        StateLayer tip = world.Flattened.TryExtend(With(Accounts, 0), 0)!;
        Assert.True(world.TryFlatten(tip, default));
        for (ulong number = 1; number <= 100; number++)
        {
            // Each flatten removes or replaces nearly all nodes that the block before it has on disk.
            StateLayer before = tip;
            tip = before.TryExtend(With(Accounts, number), number)!;
            using CancellationTokenSource flattened = new();
            Task reader = Task.Run(
                () =>
                {
                    Random random = new((int)before.BlockNumber);
                    while (!flattened.IsCancellationRequested)
                    {
                        Assert.True(MerkleProof.Verify(before.StateRoot, before.TryProve(AddressAt(random.Next(Accounts)), [])!));
                    }
                },
                Token);
            Assert.True(world.TryFlatten(tip, default));
            await flattened.CancelAsync();
            await reader;
        }

        static Address AddressAt(int number) => new(Keccak256.Hash(BitConverter.GetBytes(number)).ToArray().AsSpan(0, Address.Length));

        static StateChanges With(int accounts, ulong number)
        {
            StateChanges changes = new();
            for (int i = 0; i < accounts; i++)
            {
                changes.For(AddressAt(i)).After = ((ulong)i + number) % 2 == 1 ? null : new Account(number, (ulong)i, Keccak256.OfEmpty);
            }

            return changes;
        }
    }

    [Fact]
    public void A_proof_that_was_tampered_with_does_not_verify_and_never_throws()
    {
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options);
        StateChanges changes = new();
        for (int i = 0; i < RandomChanges.AddressCount; i++)
        {
            AccountChange change = changes.For(RandomChanges.AddressAt(i));
            change.After = new Account(1, (ulong)i, Keccak256.OfEmpty);
            change.Storage = Enumerable.Range(0, 20).ToDictionary(k => (UInt256)(ulong)k, k => (UInt256)(ulong)(k + 1));
        }

        StateLayer layer = world.Flattened.TryExtend(changes, 0)!;
        AccountProof proof = layer.TryProve(RandomChanges.AddressAt(7), [3, 99], Token)!;
        Assert.True(MerkleProof.Verify(layer.StateRoot, proof));
        Assert.Equal(4UL, proof.Storage[0].Value);
        Assert.Equal(UInt256.Zero, proof.Storage[1].Value);
        Assert.False(MerkleProof.Verify(Keccak256.Hash([1]), proof));
        Assert.False(MerkleProof.Verify(layer.StateRoot, proof with { Account = proof.Account!.Value with { Balance = 8 } }));
        Assert.False(MerkleProof.Verify(layer.StateRoot, proof with { Account = null }));
        Assert.False(MerkleProof.Verify(layer.StateRoot, proof with { Storage = [proof.Storage[0] with { Value = 5 }] }));
        Assert.False(MerkleProof.Verify(layer.StateRoot, proof with { Storage = [proof.Storage[1] with { Value = 1 }] }));
        Assert.False(MerkleProof.Verify(layer.StateRoot, proof with { Nodes = proof.Nodes.RemoveAt(proof.Nodes.Length - 1) }));
        Assert.False(MerkleProof.Verify(layer.StateRoot, proof with { Nodes = proof.Nodes.Add(proof.Nodes[0]) }));
        Random random = new(2);
        for (int i = 0; i < 20_000; i++)
        {
            int node = random.Next(proof.Nodes.Length);
            byte[] bytes = proof.Nodes[node].ToArray();
            bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
            Assert.False(MerkleProof.Verify(layer.StateRoot, proof with { Nodes = proof.Nodes.SetItem(node, bytes) }));
            // With its own hash as the root, the node is believed, and must still be read without harm.
            byte[] value = [];
            MerkleProof.TryFollow(Keccak256.Hash(bytes), Keccak256.Hash(RandomChanges.AddressAt(7).ToArray()), [bytes], ref value);
        }
    }

    [Fact]
    public void A_state_whose_leaves_are_not_those_of_its_root_is_refused_when_it_is_opened()
    {
        using TemporaryFolder folder = new();
        StoreAndLoseOne(folder.Path, RandomChanges.AddressCount);

        Assert.Throws<StateCorruptException>(() => WorldState.Open(folder.Path, Options));
    }

    [Fact]
    public void A_large_state_gives_no_root_above_leaves_that_are_not_those_of_its_branches()
    {
        using TemporaryFolder folder = new();
        Address lost = StoreAndLoseOne(folder.Path, accounts: 1000);

        using WorldState damaged = WorldState.Open(folder.Path, Options);
        StateChanges above = new();
        above.For(lost).After = new Account(2, 0, Keccak256.OfEmpty);
        Assert.Throws<StorageException>(() => damaged.Flattened.TryExtend(above, 1));
        Assert.Throws<StateCorruptException>(damaged.Verify);
    }

    [Fact]
    public void A_folder_in_use_is_refused()
    {
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options);
        Assert.Equal(StorageFault.Locked, Assert.Throws<StorageException>(() => WorldState.Open(folder.Path, Options)).Fault);
    }

    private static StateChanges Set(in Address address, ulong balance)
    {
        StateChanges changes = new();
        changes.For(in address).After = new Account(1, balance, Keccak256.OfEmpty);
        return changes;
    }

    private static ulong Balance(IStateReader view, Address address) => view.TryGetAccount(in address, out Account account) ? account.Balance.U0 : 0;

    /// <summary>Stores a state, and deletes one account's leaf behind its back.</summary>
    /// <returns>That account.</returns>
    private static Address StoreAndLoseOne(string folder, int accounts)
    {
        Address[] addresses = [.. Enumerable.Range(0, accounts).Select(static i => Address.Parse($"{i:x40}"))];
        using (WorldState world = WorldState.Open(folder, Options))
        {
            StateChanges changes = new();
            for (int i = 0; i < accounts; i++)
            {
                changes.For(addresses[i]).After = new Account(1, (ulong)i, Keccak256.OfEmpty);
            }

            Assert.True(world.TryFlatten(world.Flattened.TryExtend(changes, 0)!, default));
        }

        using DiskState disk = new(folder, Options);
        using StateBatch batch = new(disk);
        batch.PutLeaf(new LeafKey(default, StateKeys.OfAddress(addresses[7])), []);
        disk.Commit(batch, null);
        return addresses[7];
    }
}
