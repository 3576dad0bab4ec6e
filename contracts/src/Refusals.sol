// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// When a failed payment on L1 counts as refused by its receiver or its token.
library Refusals {
    /// A call that fails with less gas may only have been starved by whoever sent the transaction.
    uint256 internal constant AMPLE_GAS = 3_000_000;
}
