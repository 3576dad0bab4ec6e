namespace Cloud.Simulation.Faults;

/// <summary>What a simulation can do to a system.</summary>
public enum FaultKind
{
    /// <summary>A message takes longer.</summary>
    DelayMessage,

    /// <summary>A message overtakes those before it, or is overtaken.</summary>
    ReorderMessage,

    /// <summary>A request arrives twice.</summary>
    DuplicateMessage,

    /// <summary>A request or a response is lost.</summary>
    DropMessage,

    /// <summary>An activation ends without a word.</summary>
    KillActivation,

    /// <summary>The directory loses an activation that lives on, so that the grain gets a second one.</summary>
    SplitActivation,

    /// <summary>A silo dies.</summary>
    KillSilo,

    /// <summary>A storage operation fails and has done nothing.</summary>
    FailStorage,

    /// <summary>A storage operation fails after it was done.</summary>
    TearStorage,

    /// <summary>A storage operation takes longer.</summary>
    DelayStorage,

    /// <summary>A silo's clock is fast or slow.</summary>
    SkewClock,

    /// <summary>A silo runs nothing for a while.</summary>
    PauseSilo,

    /// <summary>Slashing-protection data is put back to an older copy.</summary>
    Restore,

    /// <summary>A validator leaves the set.</summary>
    Exit,

    /// <summary>A validator joins the set.</summary>
    Join,

    /// <summary>L1 includes no publication for a while.</summary>
    FeeSpike,

    /// <summary>L1 makes no blocks for a while, or the nodes cannot reach it.</summary>
    L1Outage,

    /// <summary>An outsider calls for a locked checkpoint that has missed its window.</summary>
    Call,

    /// <summary>Links between installations break or stall for a while.</summary>
    CutLinks,

    /// <summary>A frame between installations takes longer.</summary>
    DelayFrame,

    /// <summary>No proof reaches L1 for about as long as the proof window.</summary>
    ProversAway,

    /// <summary>A reorganisation gives a deposit's place in the inbox to another one.</summary>
    DisplaceDeposit,

    /// <summary>A proposer posts its checkpoint with blobs that do not hold its data.</summary>
    WrongBody,

    /// <summary>All nodes lose their disks before a wrong body is mended.</summary>
    LoseBody,

    /// <summary>The provers dispute a checkpoint, and its committee removes it from L1.</summary>
    RollBack,
}
