// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// The contracts that the core and all modules of one rollup agree on.
struct Links {
    /// The proxy in front of the core. Its address is known before it is deployed: see RollupFactory.
    address rollup;
    address portal;
    address attestationJudge;
    address faultJudge;
    address governor;
}
