namespace Cloud.L1.Sending;

/// <summary>A publication that has not ended.</summary>
/// <param name="Job">The publication.</param>
/// <param name="Parent">Payload hash of the checkpoint below.</param>
/// <param name="NotBefore">Time of L1, Unix seconds, from which the contract takes it.</param>
/// <param name="InvalidateFirst">Number of a checkpoint with bad attestations that goes in the same transaction; null for none.</param>
/// <param name="Part">Which blobs it posts ahead of their checkpoint; null for a checkpoint.</param>
public sealed record QueuedPublication(PublicationJob Job, Hash256 Parent, ulong NotBefore, ulong? InvalidateFirst = null, PublicationPart? Part = null)
{
    /// <summary>What it sends if it posts locked checkpoints; null for a proposer's publication.</summary>
    /// <remarks>The job then has an id of its own in place of a checkpoint's hash, and the last slot.</remarks>
    public LockedPosting? Posting { get; init; }

    /// <summary>Hash of the checkpoint that it belongs to.</summary>
    public Hash256 Checkpoint => Part?.Checkpoint ?? Job.Checkpoint;
}
