namespace Cloud.Protocol.Proposing;

/// <summary>What L1 has before the slot.</summary>
public abstract record ParentStanding
{
    private ParentStanding()
    {
    }

    /// <summary>No checkpoint at all.</summary>
    public sealed record Nothing : ParentStanding;

    /// <summary>The last checkpoint, with good attestations.</summary>
    /// <param name="PayloadHash">Hash of its header.</param>
    public sealed record Landed(Hash256 PayloadHash) : ParentStanding;

    /// <summary>
    /// It no longer matters: the slot's own checkpoint is locked, and goes to L1 with the backlog or has gone there.
    /// </summary>
    public sealed record Backlogged : ParentStanding;

    /// <summary>The last checkpoint has bad attestations, or stands on one that has.</summary>
    public sealed record InvalidAttestations : ParentStanding;
}
