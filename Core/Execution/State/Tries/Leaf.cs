namespace Cloud.Execution.State.Tries;

/// <summary>An account or a slot.</summary>
/// <param name="Key">Its hashed key.</param>
/// <param name="Value">As it is stored; empty for none.</param>
/// <param name="Storage">The root of an account's storage, while the disk lacks that.</param>
internal readonly record struct Leaf(Hash256 Key, ReadOnlyMemory<byte> Value, TrieNode? Storage = null);
