using Cloud.Duties.Memory;
using Cloud.Grains.Chunks;

namespace Cloud.Grains.Tests;

public sealed class HeldChunksTests
{
    [Fact]
    public void The_oldest_chunks_give_way_also_when_a_pull_activates_one_again()
    {
        MemoryShare memory = new(1000);
        HeldChunks held = new(memory);
        List<uint> evicted = [];
        foreach (uint index in (uint[])[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 0])
        {
            held.Resize((1, index), 100, () => evicted.Add(index));
        }

        Assert.Equal([0U, 1U, 0U], evicted);
        held.Resize((1, 11), 0, static () => { });
        Assert.Equal(900, memory.Used);
    }
}
