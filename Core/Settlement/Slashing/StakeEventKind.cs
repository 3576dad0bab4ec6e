namespace Cloud.Settlement.Slashing;

/// <summary>What L1 has done to a validator's stake or seat.</summary>
internal enum StakeEventKind
{
    /// <summary>Slashed for two signatures that contradict each other.</summary>
    Equivocation,

    /// <summary>Slashed for not publishing a locked checkpoint.</summary>
    Withholding,

    /// <summary>Slashed for a checkpoint that the contract has invalidated.</summary>
    InvalidCheckpoint,

    /// <summary>Slashed for a fault that this release does not know.</summary>
    OtherFault,

    /// <summary>Removed from the set, because it did not answer a report of its absence.</summary>
    RemovedAbsent,

    /// <summary>Reported as absent. It must answer to keep its seat.</summary>
    ReportedAbsent,

    /// <summary>It has answered that report.</summary>
    Answered,

    /// <summary>Its exit was asked for.</summary>
    Exit,
}
