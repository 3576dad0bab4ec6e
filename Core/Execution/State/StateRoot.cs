using Cloud.Execution.State.Tries;
using Cloud.Protocol.Primitives;

namespace Cloud.Execution.State;

/// <summary>Computes the root of a state that is given as a whole.</summary>
public static class StateRoot
{
    /// <summary>The root of a state that has nothing but some changes, such as a genesis state.</summary>
    /// <param name="changes">The changes on nothing.</param>
    /// <returns>The root.</returns>
    public static Hash256 Of(StateChanges changes)
    {
        ArgumentNullException.ThrowIfNull(changes);
        List<TrieLeaf> leaves = [];
        foreach ((Address address, AccountChange change) in changes.Accounts)
        {
            if (change.After is { } account)
            {
                List<TrieLeaf> slots = [];
                foreach ((UInt256 slot, UInt256 value) in change.Storage ?? [])
                {
                    if (!value.IsZero)
                    {
                        slots.Add(new SlotLeaf(StateKeys.OfSlot(in slot), in value));
                    }
                }

                leaves.Add(new AccountLeaf(StateKeys.OfAddress(in address), new AccountRecord(account, RootOf(slots))));
            }
        }

        return RootOf(leaves);
    }

    private static Hash256 RootOf(List<TrieLeaf> leaves)
    {
        leaves.Sort((left, right) => left.Key.CompareTo(right.Key));
        return TrieUpdate.RootOf(leaves);
    }
}
