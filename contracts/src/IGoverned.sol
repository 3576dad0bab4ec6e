// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// What the treasury asks of the rollup.
interface IGoverned {
    function governance()
        external
        view
        returns (address governor, uint256 delay, address guardian, uint256 maxPause, uint256 pausedUntil);
}
