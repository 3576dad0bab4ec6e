// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// What the treasury asks of the rollup.
interface IGoverned {
    function governance()
        external
        view
        returns (address governor, uint256 delay, address guardian, uint256 maxPause, uint256 pausedUntil);

    function validators(
        address validator
    ) external view returns (address withdrawer, uint96 stake, uint32 position, uint64 withdrawableAt, uint8 status);

    function validatorCount() external view returns (uint256);

    function verifier() external view returns (address);
}
