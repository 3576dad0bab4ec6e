using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.Tests.State;

public sealed class WitnessTests
{
    private static readonly WorldStateOptions Options = new() { SyncMode = LmdbSyncMode.None, HistoryBlocks = 64 };

    [Fact]
    public void A_witness_has_the_proofs_of_its_keys_and_is_the_same_from_the_history()
    {
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options);
        (Random random, PlainState plain) = (new(11), new());
        List<(Dictionary<Address, HashSet<UInt256>> Used, Bytes[] Nodes)> witnesses = [];
        StateChanges changes = RandomChanges.Make(random, plain);
        for (ulong number = 0; number < 40; number++)
        {
            StateLayer layer = world.Flattened.TryExtend(changes, number)!;
            changes = RandomChanges.Make(random, plain = plain.With(changes));
            Dictionary<Address, HashSet<UInt256>> used = changes.Accounts.ToDictionary(
                static account => account.Key, static account => account.Value.Storage?.Keys.ToHashSet() ?? []);
            witnesses.Add((used, layer.TryWitness(used, CancellationToken.None)!));
            Assert.Empty(used.SelectMany(one => NodesOf(layer, one.Key, [.. one.Value])).Except(witnesses[^1].Nodes));
            Assert.True(world.TryFlatten(layer, default));
        }

        Assert.All(witnesses, (witness, number) =>
        {
            Assert.True(world.TryGetSnapshot((ulong)number, out IStateReader? past));
            Assert.Equal(witness.Nodes, ((StateLayer)past!).TryWitness(witness.Used, CancellationToken.None));
        });
    }

    [Fact]
    public void A_witness_has_the_one_sibling_that_deletions_can_move_up()
    {
        // The hashes of these slots begin with different nibbles.
        StateChanges changes = new();
        AccountChange change = changes.For(default);
        change.After = new Account(1, default, Keccak256.OfEmpty);
        change.Storage = new() { [0] = 5, [1] = 6, [2] = 7 };
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, Options);
        StateLayer layer = world.Flattened.TryExtend(changes, 0)!;
        Bytes sibling = NodesOf(layer, default, [2])[^1];
        Assert.DoesNotContain(sibling, layer.TryWitness(new() { [default] = [0] }, CancellationToken.None)!);
        Assert.Contains(sibling, layer.TryWitness(new() { [default] = [0, 1] }, CancellationToken.None)!);
    }

    private static Bytes[] NodesOf(StateLayer layer, Address address, UInt256[] slots)
    {
        AccountProof proof = layer.TryProve(in address, slots)!;
        return [.. proof.Nodes, .. proof.Storage.SelectMany(static slot => slot.Nodes)];
    }
}
