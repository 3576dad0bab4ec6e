namespace Cloud.Settlement.BlobStores;

/// <summary>Why a beacon node cannot give the blobs of L1.</summary>
/// <param name="Message">What is wrong, and what to do.</param>
/// <param name="IsLasting">Whether waiting is of no use: it is another network's.</param>
public sealed record BeaconFault(string Message, bool IsLasting);
