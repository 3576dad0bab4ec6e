// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {RollupConfig} from "./RollupConfig.sol";
import {RollupStorage} from "./RollupStorage.sol";

/// Which messages of the inbox a checkpoint has to consume.
abstract contract InboxChecks is RollupStorage, RollupConfig {
    error DepositsGoBack(uint256 count, uint256 tipCount);
    error MessageLeftBehind(uint256 index, uint256 queuedInSlot);
    error WrongInHash(uint256 count, bytes32 inHash, bytes32 expected);

    /// Most messages of a slot, and most gas of their limits together.
    uint256 internal constant SLOT_MESSAGES = 64;
    uint256 internal constant SLOT_GAS = 8_000_000;
    uint256 internal constant GAS_MASK = (1 << 48) - 1;
    uint256 private constant SLOT_MASK = (1 << 32) - 1;

    /// Commitment to the first messages; zero for none.
    function _inHashOf(uint256 count) internal view returns (bytes32) {
        return count == 0 ? bytes32(0) : _hashes[count];
    }

    /// Seconds for which the first message after so many has waited since the end of its slot; zero for none.
    function _waitAfter(uint256 count) internal view returns (uint256) {
        uint256 next = _places[count] & SLOT_MASK;
        uint256 since = _genesisTime + next * _slotDuration;
        return next == 0 || block.timestamp < since ? 0 : block.timestamp - since;
    }

    /// Refuses a checkpoint whose hash is not that of the messages which it claims, and one that leaves an old message
    /// behind although its slot has room for it.
    /// A message is old when a checkpoint of more than so many slots after it was posted without it: the first one
    /// after a pause may not know of it yet.
    /// @param tipSlot Slot of the checkpoint before.
    /// @param before Messages consumed before the slot.
    /// @param count Messages consumed with it.
    function _checkMessages(uint256 tipSlot, uint256 before, uint256 count, bytes32 inHash) internal view {
        if (count < before) revert DepositsGoBack(count, before);
        uint256 place = _places[count];
        // Zero stands for no message at all; a count that lies ahead of the inbox has it too.
        if (uint256(inHash) >> 80 != place >> 80 || (count == 0 ? inHash != 0 : place == 0))
            revert WrongInHash(count, inHash, _inHashOf(count));
        uint256 next = place & SLOT_MASK;
        if (next == 0 || tipSlot < next + _forcedAfter || count - before >= SLOT_MESSAGES) return;
        if (((_places[count + 1] >> 32) & GAS_MASK) - ((_places[before] >> 32) & GAS_MASK) <= SLOT_GAS)
            revert MessageLeftBehind(count + 1, next - 1);
    }
}
