// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// A module or a judge. The rollup's constructor refuses a part that was deployed for another rollup or another job.
interface IPart {
    /// The hash of the part's name and of the arguments of its constructor.
    function partId() external view returns (bytes32);
}
