namespace Cloud.Protocol.Batches;

/// <summary>Where a transaction is stored.</summary>
/// <param name="Certificate">Of its batch.</param>
/// <param name="Index">Its place in the batch, from 0.</param>
public readonly record struct BatchPlace(BatchCertificate Certificate, int Index);
