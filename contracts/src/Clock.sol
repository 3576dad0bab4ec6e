// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {RollupConfig} from "./RollupConfig.sol";

/// Slots and epochs as functions of the block's time, and periods that a halt of L1 does not use up.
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

    /// The blocks that L1 must make in so many seconds. It may miss one in eight without making a period longer.
    function _blocksIn(uint256 period) internal view returns (uint256) {
        return _l1BlockTime == 0 ? 0 : (period * 7) / (8 * _l1BlockTime);
    }

    /// The end of a period that needs a time and an L1 block, in seconds since 1970. The block's time is estimated from
    /// the present one, so the end lies ahead for as long as the block does.
    function _endOf(uint256 time, uint256 l1Block) internal view returns (uint256) {
        if (_l1BlockTime == 0) return time;
        uint256 blockTime = Math.saturatingSub(block.timestamp + l1Block * _l1BlockTime, block.number * _l1BlockTime);
        return Math.max(time, blockTime);
    }
}
