using Cloud.Settlement.LatePublishing;

namespace Cloud.Network.Ports;

/// <summary>The validators of this installation, as signers of batches of locked checkpoints.</summary>
internal interface ILockedBatchSigners
{
    /// <summary>Has a validator pack the checkpoints from one to another, and sign if it gets those blobs.</summary>
    Task<BatchVote> SignAsync(Address member, Hash256 first, Hash256 last, Hash256 blobsHash);
}
