// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// The values of a rollup that its stored slots and ring places are counted in. New code must keep them.
interface IStoredShape {
    function genesisTime() external view returns (uint256);

    function slotDuration() external view returns (uint256);

    function epochSlots() external view returns (uint256);

    function ringSize() external view returns (uint256);

    function proofWindow() external view returns (uint256);
}
