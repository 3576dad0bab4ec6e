// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// What the payouts under a checkpoint's state wait for. Times are seconds since 1970, and zero for what never was.
struct Payout {
    /// The end of the challenge period of its proof.
    uint256 challengedUntil;
    /// The end of the last pause.
    uint256 pausedUntil;
    /// When a veto or a stall last ceased to hold payouts.
    uint256 vetoLiftedAt;
    /// Seconds that the challenge of a new proof lasts.
    uint256 challengePeriod;
    bool isVetoed;
}
