using Cloud.Execution.State;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.Tests.State;

public sealed class PinnedBlockTests
{
    [Fact]
    public void A_pinned_block_outlasts_the_history_until_the_pin_moves()
    {
        using TemporaryFolder folder = new();
        using WorldState world =
            WorldState.Open(folder.Path, new() { SyncMode = LmdbSyncMode.None, HistoryBlocks = 64 });
        (Random random, PlainState plain, ulong next) = (new(5), new(), 0);
        FlattenUpTo(10);
        byte[][] then = [.. world.Export(10, 1024)];

        world.PinnedBlock = 10;
        FlattenUpTo(100);
        Assert.Equal(then, world.Export(10, 1024));

        world.PinnedBlock = 90;
        FlattenUpTo(101);
        Assert.Equal(101UL - 64, world.OldestBlock);

        void FlattenUpTo(ulong last)
        {
            for (; next <= last; next++)
            {
                StateChanges changes = RandomChanges.Make(random, plain);
                plain = plain.With(changes);
                Assert.True(world.TryFlatten(world.Flattened.TryExtend(changes, next)!, default));
            }
        }
    }

    [Fact]
    public void A_layer_in_memory_stays_readable_after_more_blocks_than_the_history_went_to_disk()
    {
        using TemporaryFolder folder = new();
        using WorldState world =
            WorldState.Open(folder.Path, new() { SyncMode = LmdbSyncMode.None, HistoryBlocks = 64 });
        Assert.True(world.TryFlatten(world.Flattened.TryExtend(new StateChanges(), 0)!, default));
        List<StateLayer> layers = [world.Flattened];
        for (ulong number = 1; number <= 200; number++)
        {
            layers.Add(layers[^1].TryExtend(new StateChanges(), number)!);
        }

        Assert.True(world.TryFlatten(layers[100], default));
        Assert.False(layers[0].TryGetAccount(default, out _));
        Assert.True(world.TryFlatten(layers[101], default));
        Assert.Equal(101UL - 64, world.OldestBlock);
        Assert.False(layers[200].TryGetAccount(default, out _));
        Assert.True(layers[200].GetStorage(default, default).IsZero);
    }
}
