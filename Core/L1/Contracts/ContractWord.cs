namespace Cloud.L1.Contracts;

/// <summary>Words of a contract's storage and of its events' topics.</summary>
internal static class ContractWord
{
    /// <summary>The address in a word.</summary>
    internal static Address ToAddress(in Hash256 word) => new(Hash256.AsSpan(in word)[(Hash256.Length - Address.Length)..]);
}
