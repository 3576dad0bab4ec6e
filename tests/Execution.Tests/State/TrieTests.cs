using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Ethereum.Tries;
using Cloud.Execution.State;
using Cloud.Execution.State.Tries;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.Tests.State;

/// <summary>Keys that share long prefixes, and nodes too short for a hash, which hashed keys never give.</summary>
public sealed class TrieTests
{
    private static readonly int[] Places = [0, 1, 2, 30, 31, 62, 63];
    private static readonly Hash256 Owner = Keccak256.OfEmpty;

    [Theory]
    [InlineData(1, 3, 12, 1 << 20)]
    [InlineData(2, 6, 12, 1)]
    [InlineData(3, 12, 200, 4_000)]
    [InlineData(4, 30, 400, 1)]
    public void Forks_and_commits_give_the_root_of_a_plain_trie(int seed, int nibbles, int mostChanges, int cacheBytes)
    {
        Random random = new(seed);
        using TemporaryFolder folder = new();
        using DiskState disk =
            new(folder.Path, new() { SyncMode = LmdbSyncMode.None, Branches = new BranchCache(cacheBytes) });
        List<(TrieNode? Root, SortedDictionary<Hash256, byte[]> Model)> forks = [(null, [])];
        for (int round = 0; round < 6_000 / Math.Max(mostChanges / 4, 6); round++)
        {
            (TrieNode? root, SortedDictionary<Hash256, byte[]> model) = forks[^(1 + random.Next(forks.Count))];
            Dictionary<Hash256, byte[]> changes = [];
            for (int i = random.Next(1, mostChanges); i > 0; i--)
            {
                changes[RandomKey(random, nibbles)] = random.Next(5) == 0 ? [] : RandomValue(random);
            }

            // Now and then most leaves go, or all, so that branches give way to their last child.
            int survivors = random.Next(30) == 0 ? random.Next(4) : 100;
            foreach (Hash256 key in model.Keys.Where(_ => random.Next(100) >= survivors))
            {
                changes[key] = [];
            }

            model = new(model.Where(one => !changes.ContainsKey(one.Key))
                .Concat(changes.Where(static one => one.Value.Length > 0)).ToDictionary());
            using DiskSnapshot snapshot = new(disk);
            root = new Trie(snapshot, Owner).With(root, [.. changes.Select(one => new Leaf(one.Key, one.Value))]);
            Assert.Equal(RootOf(model), Trie.HashOf(root));
            forks.Add((root, model));
            if (random.Next(3) == 0)
            {
                Commit(disk, root, forks[0].Model, model);
                using DiskSnapshot after = new(disk) { UsesCache = false };
                forks = [(random.Next(2) == 0 ? root : new Trie(after, Owner).RootOf(RootOf(model)), model)];
            }
        }
    }

    private static void Commit(
        DiskState disk, TrieNode? root, SortedDictionary<Hash256, byte[]> old, SortedDictionary<Hash256, byte[]> model)
    {
        using StateBatch batch = new(disk);
        foreach (Hash256 key in old.Keys.Union(model.Keys))
        {
            batch.PutLeaf(new LeafKey(Owner, key), model.GetValueOrDefault(key));
        }

        batch.PutTrie(Owner, root);
        disk.Commit(batch, null);
    }

    private static Hash256 RootOf(SortedDictionary<Hash256, byte[]> model)
    {
        using RlpWriter values = RlpWriter.Rent();
        List<TrieEntry> entries = [];
        foreach ((Hash256 key, byte[] value) in model)
        {
            int start = values.Length;
            values.Write(UInt256.FromBigEndian(value));
            entries.Add(new TrieEntry(key, Hash256.Length, start, values.Length - start));
        }

        return SortedTrie.Root([.. entries], values.WrittenSpan);
    }

    private static Hash256 RandomKey(Random random, int nibbles)
    {
        byte[] key = new byte[32];
        for (int i = 0; i < nibbles; i++)
        {
            // Few places and few digits, so that keys meet at the top, in the middle and in the last nibble.
            int place = Places[random.Next(Places.Length)];
            key[place / 2] ^= (byte)(random.Next(3) << (place % 2 == 0 ? 4 : 0));
        }

        return new Hash256(key);
    }

    private static byte[] RandomValue(Random random)
    {
        byte[] value = new byte[random.Next(3) == 0 ? random.Next(1, 33) : 1];
        random.NextBytes(value);
        value[0] |= 1;
        return value;
    }
}
