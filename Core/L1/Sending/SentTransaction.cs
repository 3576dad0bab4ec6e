namespace Cloud.L1.Sending;

/// <summary>A signed transaction on its way to L1. Of those with one key and nonce, L1 keeps at most one.</summary>
/// <param name="From">The key that pays.</param>
/// <param name="Nonce">Its nonce.</param>
/// <param name="Hash">Its hash.</param>
public readonly record struct SentTransaction(Address From, ulong Nonce, Hash256 Hash);
