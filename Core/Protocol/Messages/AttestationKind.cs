namespace Cloud.Protocol.Messages;

/// <summary>What a committee member's signature says.</summary>
/// <remarks>Values from 128 on are <see cref="PrefixKinds"/>.</remarks>
public enum AttestationKind : byte
{
    /// <summary>The member has the data and will serve it. Says nothing about validity.</summary>
    Stored = 1,

    /// <summary>The member has the data, re-executed it and got the same state.</summary>
    Executed = 2,

    /// <summary>The member has seen a certificate and will not help to publish anything that contradicts it.</summary>
    Locked = 3,

    /// <summary>The member accepts a list of certified batches at a height of its slot, and no other one.</summary>
    Ordered = 4,

    /// <summary>The proposer offers a list of certified batches in a round. It counts in no quorum.</summary>
    Listed = 5,

    /// <summary>The member accepts the proposal of a view, and no other one.</summary>
    Vote = 6,

    /// <summary>The member has a quorum's votes for the proposal of a view, and will never skip that view.</summary>
    Commit = 7,
}
