// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// The proofs above a checkpoint were taken back, because their veto stood. Their numbers are used again.
struct Revocation {
    /// Number of the last checkpoint that stayed.
    uint40 kept;
    /// The L1 block. It has no proof of the chain that goes on.
    uint64 blockNumber;
    /// In seconds since 1970. Every later proof has a later time.
    uint64 time;
}
