using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Ports;

/// <summary>The tallies that keep each slot's checkpoint and count its attestations and lock votes.</summary>
internal interface ISlotTallies
{
    /// <summary>Subscribes this silo to a slot, or renews that. Null if the slot cannot be entered now.</summary>
    Task<SlotSnapshot?> Enter(ulong slot);

    /// <summary>What a tally has; null if nothing can be known of the slot now.</summary>
    Task<SlotSnapshot?> View(ulong slot);

    /// <summary>Submits the checkpoint.</summary>
    Task<Delivery> Propose(ulong slot, CheckpointProposal proposal);

    /// <summary>Submits attestations or lock votes.</summary>
    Task<TallyAnswer> Attest(ulong slot, ImmutableArray<CheckpointAttestation> attestations);

    /// <summary>Stores a certificate unless there is one. Returns the stored one, or null on failure.</summary>
    Task<CheckpointCertificate?> Keep(ulong slot, CheckpointCertificate certificate);

    /// <summary>The certificate for the blobs that lock votes name. It can change until the slot is locked.</summary>
    /// <param name="stored">The valid certificate that <see cref="Keep"/> has returned.</param>
    /// <param name="mayWait">Whether to wait briefly for another installation's choice.</param>
    ValueTask<CheckpointCertificate> Choose(CheckpointCertificate stored, bool mayWait);

    /// <summary>Whether a lock vote is safe now from leaving the committee split between voters and others.</summary>
    ValueTask<bool> MayVote(ulong slot);

    /// <summary>Gives a tally back what it may have lost and needs to count lock votes.</summary>
    Task Remind(ulong slot, CheckpointProposal proposal, CheckpointCertificate certificate);

    /// <summary>Has the tallies of a slot and of its first chunks delete what they no longer need.</summary>
    Task Expire(ulong slot, uint chunks);

    /// <summary>Whether the validators here may need other installations for a slot's quorum.</summary>
    bool LacksQuorum(ulong slot) => false;
}
