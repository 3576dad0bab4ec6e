using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.Execution.State.Tries;
using Cloud.Storage;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.Tests.State;

/// <summary>States with stored branches, branches that are only cached, and ranges below both.</summary>
public sealed class LargeStateTests : IDisposable
{
    private const int Keys = 1_500;
    private const int Contracts = 2;

    private readonly TemporaryFolder _folder = new();

    private static WorldStateOptions Options =>
        new() { SyncMode = LmdbSyncMode.None, HistoryBlocks = 64, Branches = new BranchCache(4_000) };

    private static WorldStateOptions WithLargeCache => Options with { Branches = new BranchCache(1 << 20) };

    private string Folder => Path.Combine(_folder.Path, "state");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void Forks_deletions_cleared_storage_eviction_undoing_and_restarts_equal_a_plain_replay(
        int seed, bool cachesAll)
    {
        Random random = new(seed);
        List<PlainState> blocks = [];
        for (int start = 0; start < 5; start++)
        {
            // A small cache stores few branches at its end, so the next start finds some that are out of date.
            using WorldState world = WorldState.Open(Folder, cachesAll && start % 2 == 0 ? WithLargeCache : Options);
            StateLayer tip = world.Flattened;
            for (int step = 0; step < 8; step++)
            {
                StateChanges changes = ChangesOf(random, step == 0 ? 3 * Keys : 60);
                StateLayer rival = tip.TryExtend(ChangesOf(random, 60), (ulong)blocks.Count)!;
                tip = tip.TryExtend(changes, (ulong)blocks.Count)!;
                blocks.Add((blocks.LastOrDefault() ?? new()).With(changes));
                Assert.Equal(blocks[^1].Root(), tip.StateRoot);
                AssertProves(random, tip, blocks[^1]);
                if (step is 0 or 7 || random.Next(2) == 0)
                {
                    Assert.True(world.TryFlatten(tip, default));
                    Assert.Null(rival.TryExtend(changes, (ulong)blocks.Count));
                }
            }

            int kept = random.Next(Math.Max(0, blocks.Count - 10), blocks.Count);
            Assert.True(world.TryGetSnapshot((ulong)kept, out IStateReader? past));
            AssertProves(random, (StateLayer)past!, blocks[kept]);
            Assert.Throws<OperationCanceledException>(() => ((StateLayer)past!).TryProve(AddressAt(9), [], new(true)));
            world.Rewind((ulong)kept, default, TestContext.Current.CancellationToken);
            blocks.RemoveRange(kept + 1, blocks.Count - kept - 1);
            Assert.Equal(blocks[kept].Root(), world.Flattened.StateRoot);
            world.Verify();
        }
    }

    [Fact]
    public void A_state_stores_its_lower_branches_when_it_is_closed_and_not_with_each_block()
    {
        using (WorldState first = WorldState.Open(Folder, WithLargeCache))
        {
            Assert.True(first.TryFlatten(first.Flattened.TryExtend(ChangesOf(new(1), 3 * Keys), 0)!, default));
            Assert.Null(FindFirstLower(first));
        }

        using WorldState world = WorldState.Open(Folder, Options);
        Assert.NotNull(FindFirstLower(world));
        world.Verify();

        static TrieBranch? FindFirstLower(WorldState state)
        {
            using DiskSnapshot disk = new(state.Disk);
            return disk.FindBranch(default, 1, isUpper: false);
        }
    }

    [Fact]
    public async Task Blocks_that_are_built_while_earlier_ones_are_flattened_have_the_roots_of_a_state_in_memory()
    {
        using WorldState world = WorldState.Open(Folder, Options);
        using WorldState memory = WorldState.Open(Path.Combine(_folder.Path, "memory"), Options);
        (Random random, StateLayer tip, StateLayer other) = (new(3), world.Flattened, memory.Flattened);
        Task flattening = Task.CompletedTask;
        for (ulong number = 0; number < 300; number++)
        {
            StateChanges changes = ChangesOf(random, number == 0 ? 3 * Keys : 60);
            StateLayer settled = tip = tip.TryExtend(changes, number)!;
            other = other.TryExtend(changes, number)!;
            Assert.Equal(other.StateRoot, tip.StateRoot);
            if (flattening.IsCompletedSuccessfully)
            {
                flattening = Task.Run(
                    () => Assert.True(world.TryFlatten(settled, default)), TestContext.Current.CancellationToken);
            }
        }

        await flattening;
        world.Verify();
    }

    [Fact]
    public void Old_blocks_are_read_and_exported_across_segments_and_expired_files_go()
    {
        const ulong Blocks = 1_400;
        const int History = 600;
        List<Hash256> roots = [];
        for (ulong first = 0; first < Blocks; first += 100)
        {
            using WorldState writing = WorldState.Open(Folder, Options with { HistoryBlocks = History });
            for (ulong number = first; number < first + 100; number++)
            {
                // Each block has an account of its own, which lives for 300 blocks.
                StateChanges changes = new();
                changes.For(AddressAt(number)).After = new Account(number, 1, Keccak256.OfEmpty);
                changes.For(AddressAt(unchecked(number - 300))).After = null;
                Assert.True(writing.TryFlatten(writing.Flattened.TryExtend(changes, number)!, default));
                roots.Add(writing.Flattened.StateRoot);
            }
        }

        using WorldState world = WorldState.Open(Folder, Options);
        Assert.Equal(Blocks - 1 - History, world.OldestBlock);
        for (ulong block = world.OldestBlock; block < Blocks; block += 75)
        {
            Assert.True(world.TryGetSnapshot(block, out IStateReader? past));
            Assert.Equal(
                [false, true, true, false],
                new[] { block - 300, block - 299, block, block + 1 }
                    .Select(i => past!.TryGetAccount(AddressAt(i), out _)));
            Import(world, block, roots[(int)block]).Dispose();
        }

        // A block has four records in the history.
        Assert.InRange(world.CheckRecords(), 4 * History, 4 * ((long)Blocks - 200));
    }

    [Fact]
    public void A_contract_with_more_slots_than_one_commit_of_an_import_arrives_whole()
    {
        StateChanges changes = ChangesOf(new Random(4), 3 * Keys);
        changes.For(AddressAt(0)).Storage =
            Enumerable.Range(1, 80_000).ToDictionary(i => (UInt256)(ulong)i, _ => UInt256.One);
        using WorldState world = WorldState.Open(Folder, Options);
        Assert.True(world.TryFlatten(world.Flattened.TryExtend(changes, 0)!, default));
        using WorldState copy = Import(world, 0, world.Flattened.StateRoot);
        copy.Verify();
    }

    [Fact]
    public void Clearing_a_contract_in_memory_as_a_simulation_does_reads_none_of_its_slots()
    {
        using WorldState world = WorldState.Open(Folder, Options);
        Assert.True(world.TryFlatten(world.Flattened.TryExtend(ChangesOf(new Random(6), 3 * Keys), 0)!, default));
        StateChanges changes = new();
        AccountChange change = changes.For(AddressAt(0));
        (change.After, change.StorageCleared) = (new Account(1, 0, Keccak256.OfEmpty), true);
        Assert.Equal(2, world.Flattened.TryExtend(changes, 1)!.Content!.Update.Leaves.Count);
    }

    [Fact]
    public void A_flipped_bit_and_a_cut_or_missing_file_give_an_error_or_a_whole_state()
    {
        Random random = new(5);
        HashSet<Hash256> roots = [Keccak256.OfEmptyRlpString];
        for (ulong number = 0; number < 2; number++)
        {
            using WorldState world = WorldState.Open(Folder, Options);
            Assert.True(world.TryFlatten(world.Flattened.TryExtend(ChangesOf(random, 3 * Keys), number)!, default));
            roots.Add(world.Flattened.StateRoot);
        }

        int refused = 0;
        string[] files = Directory.GetFiles(Folder);
        foreach ((string file, int kind) in files.SelectMany(one => new[] { (one, 0), (one, 1), (one, 2) }))
        {
            using TemporaryFolder copy = new();
            Array.ForEach(files, one => File.Copy(one, Path.Combine(copy.Path, Path.GetFileName(one))));
            Damage(Path.Combine(copy.Path, Path.GetFileName(file)), kind, random);
            try
            {
                using WorldState world = WorldState.Open(copy.Path, Options);
                Assert.Contains(world.Flattened.StateRoot, roots);
                world.Verify();
            }
            catch (StorageException damage)
            {
                Assert.True(damage.Fault == StorageFault.CorruptFile, $"{file}, {kind}: {damage}");
                refused++;
            }
        }

        Assert.InRange(refused, 12, 100);
    }

    private static void Damage(string file, int kind, Random random)
    {
        byte[] bytes = File.ReadAllBytes(file);
        int at = random.Next(bytes.Length);
        File.Delete(file);
        if (kind > 0 && bytes.Length > 0)
        {
            bytes[at] ^= 1;
            File.WriteAllBytes(file, kind == 1 ? bytes : bytes[..at]);
        }
    }

    private static Address AddressAt(ulong number) => Address.Parse($"{number:x40}");

    /// <summary>Changes that set or delete so many accounts and slots, and seldom clear a contract.</summary>
    private static StateChanges ChangesOf(Random random, int count)
    {
        StateChanges changes = new();
        for (ulong contract = 0; contract < Contracts; contract++)
        {
            AccountChange change = changes.For(AddressAt(contract));
            (change.After, change.StorageCleared) = (new Account(1, 0, Keccak256.OfEmpty), random.Next(12) == 0);
            change.Storage = [];
        }

        for (int i = 0; i < count; i++)
        {
            (int owner, ulong key, ulong value) =
                (random.Next(Contracts + 1), (ulong)random.Next(Contracts, Keys), (ulong)random.Next(4) * 100);
            if (owner < Contracts)
            {
                changes.For(AddressAt((ulong)owner)).Storage![key] = value;
            }
            else
            {
                changes.For(AddressAt(key)).After = value == 0 ? null : new Account(value, key, Keccak256.OfEmpty);
            }
        }

        return changes;
    }

    private static void AssertProves(Random random, StateLayer layer, PlainState plain)
    {
        UInt256[] slots = [.. Enumerable.Range(0, 8).Select(_ => (UInt256)(ulong)random.Next(Keys))];
        foreach (Address address in (Address[])[AddressAt(0), AddressAt((ulong)random.Next(Keys))])
        {
            AccountProof proof = layer.TryProve(in address, slots)!;
            Assert.True(MerkleProof.Verify(plain.Root(), proof));
            Assert.Equal(slots.Select(slot => plain.Slot(address, slot)), proof.Storage.Select(slot => slot.Value));
            Assert.All(slots, slot => Assert.Equal(plain.Slot(address, slot), layer.GetStorage(address, slot)));
            Assert.Empty(proof.Storage.SelectMany(static slot => slot.Nodes).Concat(proof.Nodes)
                .Except(layer.TryWitness(new() { [address] = [.. slots] }, CancellationToken.None)!));
        }
    }

    private WorldState Import(WorldState world, ulong block, Hash256 root)
    {
        string folder = Path.Combine(_folder.Path, $"{block}");
        using (StateImport import = new(folder))
        {
            foreach (byte[] part in world.Export(block, 1 << 16))
            {
                import.Add(part);
            }

            import.Finish(new BlockHeader { Number = block, StateRoot = root });
        }

        return WorldState.Open(folder, Options);
    }
}
