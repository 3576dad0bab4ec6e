using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.Execution.State;

namespace Cloud.Execution.Verification;

/// <summary>The state of a second execution, which computes no root while it makes the first one's changes.</summary>
/// <param name="Parent">The state before the block.</param>
/// <param name="First">Gives what the first execution has made of the present part; null if that is unknown.</param>
internal sealed record RepeatedLayer(IStateLayer Parent, Func<(StateChanges Changes, IStateLayer State)?> First)
    : IStateLayer
{
    public Hash256 Root => State.Root;

    private IStateLayer State { get; init; } = Parent;

    private ImmutableList<StateChanges> Parts { get; init; } = [];

    public IStateLayer Extend(StateChanges changes)
    {
        if (First() is var (known, state) && AreEqual(changes, known))
        {
            return this with { State = state, Parts = Parts.Add(changes) };
        }

        // Other changes can still give the same state, as when one of them writes a value that was there.
        StateChanges all = new();
        Parts.Add(changes).ForEach(all.AppendShared);
        return Parent.Extend(all);
    }

    public bool TryGetAccount(in Address address, out Account account) => State.TryGetAccount(in address, out account);

    public UInt256 GetStorage(in Address address, in UInt256 key) => State.GetStorage(in address, in key);

    public bool HasStorage(in Address address) => State.HasStorage(in address);

    public ReadOnlyMemory<byte> GetCode(in Hash256 codeHash) => State.GetCode(in codeHash);

    /// <summary>An account has the hash of its code, so code is not compared.</summary>
    private static bool AreEqual(StateChanges one, StateChanges other) => one.Accounts.Count == other.Accounts.Count
        && one.Accounts.All(own => other.Accounts.GetValueOrDefault(own.Key) is { } known
            && (own.Value.After, own.Value.StorageCleared) == (known.After, known.StorageCleared)
            && own.Value.Storage?.Count == known.Storage?.Count
            && own.Value.Storage?.All(known.Storage!.Contains) != false);
}
