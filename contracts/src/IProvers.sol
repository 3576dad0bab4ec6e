// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// What the treasury and the rollup ask of a verifier. One that has no provers need not answer.
interface IProvers {
    function allProvers() external view returns (address[] memory);

    /// How many of them run the second implementation.
    function secondCount() external view returns (uint256);
}
