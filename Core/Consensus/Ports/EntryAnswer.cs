namespace Cloud.Consensus.Ports;

/// <summary>A view-change message, or why there is none. An unsigned one counts only in its own cluster.</summary>
internal sealed record EntryAnswer(ulong UnlockedFrom, byte[] Signature, string Reason, bool IsUnsigned = false)
{
    /// <summary>What the message would say of lock votes alone; null for not known. It is never signed.</summary>
    public ulong? VotedBefore { get; init; }
}
