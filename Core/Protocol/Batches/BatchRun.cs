namespace Cloud.Protocol.Batches;

/// <summary>Transactions that follow each other in a <see cref="ListedFlashblock"/> as they do in their batch.</summary>
/// <param name="Source">Number of the certificate in the list, from 1; 0 for those that travel with the flashblock.</param>
/// <param name="First">Place of the first one there.</param>
/// <param name="Count">How many.</param>
public readonly record struct BatchRun(uint Source, uint First, uint Count);
