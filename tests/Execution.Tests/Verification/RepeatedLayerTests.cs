using Cloud.Ethereum.Crypto;
using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Execution.Tests.Building;
using Cloud.Execution.Verification;

namespace Cloud.Execution.Tests.Verification;

public sealed class RepeatedLayerTests
{
    [Theory]
    [InlineData(1, 2, 3, false, true)]
    [InlineData(9, 2, 3, false, false)]
    [InlineData(1, 9, 3, false, false)]
    [InlineData(1, 2, 9, false, false)]
    [InlineData(1, 2, 3, true, false)]
    public void Only_the_same_changes_get_the_first_executions_root(
        ulong nonce, ulong slot, ulong value, bool clears, bool isSame)
    {
        MemoryLayer parent = new();
        IStateLayer first = parent.Extend(ChangesOf(5, 6, 7));
        (StateChanges, IStateLayer) known = (ChangesOf(5, 6, 7), first);
        IStateLayer second = new RepeatedLayer(parent, () => known).Extend(ChangesOf(5, 6, 7));

        known = (ChangesOf(1, 2, 3), first.Extend(ChangesOf(1, 2, 3)));
        second = second.Extend(ChangesOf(nonce, slot, value, clears));
        Assert.Equal(first.Extend(ChangesOf(nonce, slot, value, clears)).Root, second.Root);
        Assert.Equal(isSame, second is RepeatedLayer);
    }

    private static StateChanges ChangesOf(ulong nonce, ulong slot, ulong value, bool clears = false)
    {
        StateChanges changes = new();
        AccountChange change = changes.For(default);
        (change.After, change.StorageCleared) = (new Account(nonce, 0, Keccak256.OfEmpty), clears);
        change.Storage = new() { [slot] = value };
        return changes;
    }
}
