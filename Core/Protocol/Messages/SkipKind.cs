namespace Cloud.Protocol.Messages;

/// <summary>What a member's skip is worth. The numbers are those on the wire.</summary>
internal enum SkipKind
{
    /// <summary>The contract takes it as evidence against a commit of its signer.</summary>
    Bonded = 0,

    /// <summary>It counts like a bonded one, but cannot cost stake.</summary>
    Unbonded = 1,

    /// <summary>The member cannot know that it has committed none of the views. It cannot cost stake either.</summary>
    StandIn = 2,
}
