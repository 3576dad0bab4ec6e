// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// What the rollup asks of its governor.
interface ISchedule {
    /// The first part of the answer. A change is still in the list while it is executed.
    function scheduled() external view returns (bytes32[] memory ids);

    /// When a change can be executed, in seconds since 1970.
    function getTimestamp(bytes32 id) external view returns (uint256);
}
