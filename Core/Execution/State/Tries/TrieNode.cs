namespace Cloud.Execution.State.Tries;

/// <summary>A part of a trie. Its content does not change once it is hashed, so all forks share it.</summary>
/// <param name="from">How many nibbles lead to it. Its reference depends on that.</param>
internal abstract class TrieNode(int from)
{
    /// <summary>Empty until <see cref="TrieHasher"/> has run, which is before another thread sees the node.</summary>
    public NodeReference Reference;

    /// <summary>Whether the disk can give it again, so that a parent needs only its reference.</summary>
    public volatile bool IsStored;

    public int From => from;

    /// <summary>A copy for another place, without its reference.</summary>
    public abstract TrieNode CopyAt(int depth);

    /// <summary>Lets go of the nodes below, after a commit has stored all of them.</summary>
    public abstract void Release();
}
