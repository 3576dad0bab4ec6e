namespace Cloud.Execution.State.Tries;

/// <summary>A key to change, with the place of its change in the caller's list.</summary>
internal readonly record struct TrieItem(Hash256 Key, int Index) : IComparable<TrieItem>
{
    public int CompareTo(TrieItem other) => Key.CompareTo(other.Key);
}
