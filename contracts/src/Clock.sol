// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {RollupConfig} from "./RollupConfig.sol";

/// Slots and epochs as functions of the block's time.
abstract contract Clock is RollupConfig {
    error BeforeGenesis(uint256 genesisTime);

    function _currentSlot() internal view returns (uint256) {
        if (block.timestamp < _genesisTime) revert BeforeGenesis(_genesisTime);
        unchecked {
            return (block.timestamp - _genesisTime) / _slotDuration;
        }
    }

    function _currentEpoch() internal view returns (uint256) {
        return _epochOf(_currentSlot());
    }

    function _epochOf(uint256 slot) internal view returns (uint256) {
        return slot / _epochSlots;
    }
}
