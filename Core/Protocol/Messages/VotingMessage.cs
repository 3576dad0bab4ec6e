namespace Cloud.Protocol.Messages;

/// <summary>A vote, commit, skip, sign-off or lock vote, or the certificate of a quorum of them.</summary>
public closed record VotingMessage : IMessage
{
    /// <summary>The slot whose committee signs it.</summary>
    internal abstract ulong CommitteeSlot { get; }

    /// <inheritdoc/>
    public abstract byte[] Encode();
}
