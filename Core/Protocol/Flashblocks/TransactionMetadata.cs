namespace Cloud.Protocol.Flashblocks;

/// <summary>What became of a transaction (flashblocks 1.1).</summary>
/// <param name="Succeeded">Whether its call ran to its end.</param>
/// <param name="GasUsed">Gas that it used alone.</param>
/// <param name="ContractAddress">The contract that it created; null for none.</param>
public sealed record TransactionMetadata(bool Succeeded, ulong GasUsed, Address? ContractAddress);
