namespace Cloud.Deployment.Governance;

/// <summary>The values that governance changes without new code, in the order of contracts/src/Term.sol.</summary>
public enum RollupTerm
{
    /// <summary>Wei that a new validator deposits.</summary>
    Stake,

    /// <summary>The floor: fewest validators at the start, and after a removal.</summary>
    MinCommittee,

    /// <summary>Joins and exits that one epoch applies.</summary>
    ChurnLimit,

    /// <summary>1 if anybody may register a validator, 0 for the allow-list.</summary>
    OpenRegistration,

    /// <summary>Seconds in which a validator that was reported absent can answer.</summary>
    AbsenceWindow,

    /// <summary>What two contradictory signatures cost, in basis points of the stake.</summary>
    EquivocationPenalty,

    /// <summary>What a checkpoint with bad attestations costs, in basis points of the stake.</summary>
    PublicationPenalty,

    /// <summary>What withholding a called checkpoint costs, in basis points of the stake.</summary>
    WithholdingPenalty,

    /// <summary>The reporter's part of a penalty, in basis points.</summary>
    ReporterReward,

    /// <summary>Seconds in which a proof can be vetoed.</summary>
    ChallengePeriod,

    /// <summary>The same once all provers have signed the proof.</summary>
    ShortChallengePeriod,

    /// <summary>Seconds without a proof after which the standby provers can take over.</summary>
    StandbyDelay,
}
