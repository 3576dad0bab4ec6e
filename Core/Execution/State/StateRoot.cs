using Cloud.Execution.State.Tries;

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
        return Trie.HashOf(new StateUpdate(null, null, changes).Root);
    }
}
