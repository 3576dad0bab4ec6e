using Cloud.Ethereum.Blocks;
using Cloud.Execution.State;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.Tests.State;

public sealed class StateExportTests : IDisposable
{
    private const ulong Exported = 40;

    private static readonly WorldStateOptions Options = new() { SyncMode = LmdbSyncMode.None };

    private readonly TemporaryFolder _folder = new();
    private readonly Random _random = new(1);
    private PlainState _plain = new();
    private readonly List<(StateChanges Changes, Hash256 Root)> _blocks = [];
    private readonly WorldState _world;

    public StateExportTests()
    {
        _world = WorldState.Open(Path.Combine(_folder.Path, "source"), Options);
        while (_blocks.Count <= (int)Exported + 10)
        {
            AddBlock();
        }
    }

    private BlockHeader Header => new() { Number = Exported, StateRoot = _blocks[(int)Exported].Root };

    public void Dispose()
    {
        _world.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void A_past_state_is_exported_while_blocks_are_added_and_its_copy_follows_the_same_chain()
    {
        string copy = Import("copy", _world.Export(Exported, 1000).Select(part =>
        {
            AddBlock();
            return part;
        }));

        using WorldState world = WorldState.Open(copy, Options);
        world.Verify();
        Assert.Equal((Exported, Header.ComputeHash()), (world.OldestBlock, world.FlattenedHash));
        for (int number = (int)Exported + 1; number < _blocks.Count; number++)
        {
            StateLayer layer = world.Flattened.TryExtend(_blocks[number].Changes, (ulong)number)!;
            Assert.Equal(_blocks[number].Root, layer.StateRoot);
            Assert.True(world.TryFlatten(layer, default));
        }

        world.Verify();
        Assert.Equal(_world.Export(Exported, 1 << 20).Single(), world.Export(Exported, 1 << 20).Single());
    }

    [Fact]
    public void An_export_with_a_flipped_bit_or_without_its_end_is_refused()
    {
        byte[] whole = _world.Export(Exported, 1 << 20).Single();
        for (int i = 0; i < 40; i++)
        {
            byte[] damaged = i % 4 == 0 ? whole[.._random.Next(whole.Length)] : [.. whole];
            if (i % 4 != 0)
            {
                damaged[_random.Next(damaged.Length)] ^= (byte)(1 << _random.Next(8));
            }

            Assert.Throws<InvalidDataException>(() => Import($"copy {i}", [damaged]));
        }
    }

    private string Import(string name, IEnumerable<byte[]> parts)
    {
        string folder = Path.Combine(_folder.Path, name);
        using StateImport import = new(folder);
        foreach (byte[] part in parts)
        {
            import.Add(part);
        }

        import.Finish(Header);
        return folder;
    }

    private void AddBlock()
    {
        StateChanges changes = RandomChanges.Make(_random, _plain);
        _plain = _plain.With(changes);
        StateLayer layer = _world.Flattened.TryExtend(changes, (ulong)_blocks.Count)!;
        Assert.True(_world.TryFlatten(layer, default));
        _blocks.Add((changes, layer.StateRoot));
    }
}
