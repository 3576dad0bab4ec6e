// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// The parameters that governance can change without new code. Parameters.sol gives their units and ranges.
enum Term {
    Stake,
    MinCommittee,
    ChurnLimit,
    OpenRegistration,
    AbsenceWindow,
    EquivocationPenalty,
    PublicationPenalty,
    WithholdingPenalty,
    ReporterReward,
    ChallengePeriod,
    ShortChallengePeriod,
    StandbyDelay
}
