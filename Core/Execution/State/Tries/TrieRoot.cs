namespace Cloud.Execution.State.Tries;

/// <summary>The trie of a layer, as an object that can be let go of.</summary>
/// <param name="Node">Null where the trie is empty, or the disk has it.</param>
internal sealed record TrieRoot(TrieNode? Node);
