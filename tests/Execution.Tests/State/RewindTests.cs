using Cloud.Execution.State;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.Tests.State;

public sealed class RewindTests
{
    private static readonly WorldStateOptions Options =
        new() { SyncMode = LmdbSyncMode.None, HistoryBlocks = 64 };

    [Theory]
    [InlineData(1, 150, 3)]
    [InlineData(2, 150, 3)]
    [InlineData(3, 40, 20)]
    [InlineData(4, 3, 600)]
    public void A_state_that_goes_back_and_forth_across_restarts_equals_a_plain_replay(int seed, int rounds, int step)
    {
        using TemporaryFolder folder = new();
        Random random = new(seed);
        List<PlainState> blocks = [];
        for (int round = 0; round < rounds; round++)
        {
            using WorldState world = WorldState.Open(folder.Path, Options);
            if (world.IsNew)
            {
                Add(world);
                world.Settle(0, blocks[0].Root(), default);
            }

            for (int i = 0; i < step; i++)
            {
                Add(world);
            }

            int kept = random.Next(Math.Max(0, blocks.Count - (3 * step)), blocks.Count - 1);
            Hash256 root = blocks[kept].Root();
            byte[][] then = [.. world.Export((ulong)kept, 1024)];
            world.Rewind((ulong)kept, hash: root, TestContext.Current.CancellationToken);
            blocks.RemoveRange(kept + 1, blocks.Count - kept - 1);

            Assert.Equal((root, root), (world.Flattened.StateRoot, world.FlattenedHash));
            Assert.Equal(then, world.Export((ulong)kept, 1024));
            world.Verify();
            Add(world);
            Assert.Equal(blocks[^1].Root(), world.Flattened.StateRoot);
        }

        void Add(WorldState world)
        {
            PlainState before = blocks.LastOrDefault() ?? new();
            StateChanges changes = RandomChanges.Make(random, before);
            Assert.True(world.TryFlatten(world.Flattened.TryExtend(changes, (ulong)blocks.Count)!, default));
            blocks.Add(before.With(changes));
        }
    }
}
