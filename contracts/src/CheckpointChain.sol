// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Attestations} from "./Attestations.sol";
import {Checkpoint} from "./Checkpoint.sol";
import {CommitteeChecks} from "./CommitteeChecks.sol";
import {InboxChecks} from "./InboxChecks.sol";

/// The chain of checkpoints. A checkpoint is one hash in a ring; what it hashes is in the event and in the blobs.
abstract contract CheckpointChain is CommitteeChecks, InboxChecks, Attestations {
    /// What is read of a checkpoint's header.
    struct Header {
        bytes32 hash;
        uint256 slot;
        bytes32 parent;
        bytes32 inHash;
        uint256 chunks;
    }

    error ChainClosed(uint256 number);
    error MalformedHeader();
    error SlotNotOpen(uint256 slot, uint256 currentSlot);
    error SlotClosed(uint256 slot, uint256 currentSlot);
    error SlotNotAfterTip(uint256 slot, uint256 tipSlot);
    error ParentMismatch(uint256 number);
    error TooManyChunks(uint256 chunks, uint256 limit);
    error NotPending(uint256 number, uint256 provenNumber, uint256 pendingNumber);
    error CheckpointMismatch(uint256 number);

    event CheckpointInvalidated(uint256 indexed number, bytes32 indexed payloadHash, Fault fault, address proposer);
    event ChainPruned(uint256 provenNumber, uint256 pendingNumber);

    uint256 internal constant FIELD_MASK = (1 << 40) - 1;
    uint256 internal constant CLOSED = 1 << 200;
    /// The tips until the first checkpoint. They never return, because no checkpoint has that slot.
    uint256 internal constant NOT_STARTED = FIELD_MASK << 160;

    /// Makes the checkpoint below a pending one the tip.
    function _removeFrom(uint256 number, uint256 tips_, Checkpoint calldata parent) internal {
        _forgetBatches(number, tips_ & FIELD_MASK);
        _tips =
            (number - 1) |
            (uint256(parent.slot) << 40) |
            (uint256(parent.depositCount) << 80) |
            ((tips_ >> 120) << 120);
    }

    /// Frees the numbers of checkpoints that are removed, from the first of them to the tip.
    function _forgetBatches(uint256 first, uint256 tip) internal {
        uint256 staying = (1 << (first & 255)) - 1;
        for (uint256 word = first >> 8; word <= tip >> 8; ++word) {
            _insideBatch[word] &= staying;
            staying = 0;
        }
    }

    /// Refuses what no quorum has locked in these blobs, and what cannot be proven any more.
    function _checkLock(Header memory h, bytes32 blobsHash, bytes calldata tail, Lock calldata lock) internal view {
        _checkLate(h, tail, lock);
        _attestationJudge.checkLock(lock, h.slot, h.hash, blobsHash);
    }

    /// Refuses a slot that is not open for a lock, and a lock that names another committee than the slot's.
    function _checkLate(Header memory h, bytes calldata tail, Lock calldata lock) internal view {
        uint256 current = _currentSlot();
        if (h.slot > current) revert SlotNotOpen(h.slot, current);
        _checkProvable(h.slot);
        _checkCommittee(_epochOf(h.slot), bytes32(_word(tail, 8)), lock.committee);
    }

    /// Refuses a slot that has expired, or was rolled back.
    function _checkProvable(uint256 slot) internal view {
        if (_currentEpoch() > _epochOf(slot) + _proofWindow || _rolledBack[slot])
            revert SlotClosed(slot, _currentSlot());
    }

    /// Refuses what does not extend the tip.
    function _checkNext(uint256 tips_, Header memory h, bytes32 parentBlobsHash, uint256 deposits) internal view {
        uint256 pending = tips_ & FIELD_MASK;
        if (tips_ >= CLOSED) revert ChainClosed(pending);
        uint256 tipSlot = (tips_ >> 40) & FIELD_MASK;
        if (h.slot <= tipSlot && pending != 0) revert SlotNotAfterTip(h.slot, tipSlot);
        uint256 consumed = (tips_ >> 80) & FIELD_MASK;
        if (_ring[pending & (_ringSize - 1)] != _hash(h.parent, parentBlobsHash, tipSlot, consumed))
            revert ParentMismatch(pending);
        if (h.chunks > _maxChunks) revert TooManyChunks(h.chunks, _maxChunks);
        _checkMessages(tipSlot, consumed, deposits, h.inHash);
    }

    /// Refuses a checkpoint that is proven, or that the chain does not have.
    function _checkPending(uint256 number, uint256 tips_) internal pure {
        uint256 proven = (tips_ >> 120) & FIELD_MASK;
        if (number <= proven || number > tips_ & FIELD_MASK) revert NotPending(number, proven, tips_ & FIELD_MASK);
    }

    function _checkCheckpoint(uint256 number, Checkpoint calldata c) internal view {
        if (_kept(number) != _hash(c.payloadHash, c.blobsHash, c.slot, c.depositCount))
            revert CheckpointMismatch(number);
    }

    /// What the ring has in a checkpoint's place; zero for a checkpoint inside a batch.
    function _kept(uint256 number) internal view returns (bytes32) {
        return _isInsideBatch(number) ? bytes32(0) : _ring[number & (_ringSize - 1)];
    }

    function _isInsideBatch(uint256 number) internal view returns (bool) {
        return (_insideBatch[number >> 8] >> (number & 255)) & 1 != 0;
    }

    /// The checkpoint itself, or the last one of its batch.
    function _entryOf(uint256 number) internal view returns (uint256) {
        while (_isInsideBatch(number)) ++number;
        return number;
    }

    function _pruneDue(uint256 tips_) internal view returns (bool) {
        return
            tips_ & FIELD_MASK != (tips_ >> 120) & FIELD_MASK &&
            _currentEpoch() > _epochOf(tips_ >> 160) + _proofWindow;
    }

    /// The tips without anything unproven.
    function _backTo(uint256 proven) internal view returns (uint256) {
        return proven | ((_proven & ((1 << 80) - 1)) << 40) | (proven << 120);
    }

    /// The tips after a prune, where one is due.
    function _prunedTips() internal returns (uint256 tips_) {
        tips_ = _tips;
        if (_pruneDue(tips_)) {
            uint256 proven = (tips_ >> 120) & FIELD_MASK;
            emit ChainPruned(proven, tips_ & FIELD_MASK);
            _forgetBatches(proven + 1, tips_ & FIELD_MASK);
            tips_ = _backTo(proven);
        }
    }

    /// Reads slot, parent, firstBlock, chunks, chunksHash, blockHash, stateRoot, inHash from the front of the header's
    /// list. It need not find every way in which the encoding is wrong: the committee signs nothing but correct
    /// encodings.
    function _readHeader(bytes calldata data) internal pure returns (Header memory h, uint256 length) {
        bool good;
        assembly ("memory-safe") {
            // An integer item at offset p: its value, and the offset after it; a zero offset for anything else.
            function integer(p) -> value, next {
                let word := calldataload(p)
                let prefix := byte(0, word)
                switch lt(prefix, 0x80)
                case 1 {
                    value := prefix
                    next := add(p, 1)
                }
                default {
                    if lt(prefix, 0x89) {
                        let size := sub(prefix, 0x80)
                        value := shr(sub(256, shl(3, size)), shl(8, word))
                        next := add(add(p, 1), size)
                    }
                }
            }

            // A 32-byte item at offset p, the same way.
            function hash(p) -> value, next {
                if eq(byte(0, calldataload(p)), 0xa0) {
                    value := calldataload(add(p, 1))
                    next := add(p, 33)
                }
            }

            let p := data.offset
            let word := calldataload(p)
            let end := 0
            switch byte(0, word)
            case 0xf8 {
                end := add(add(p, 2), byte(1, word))
                p := add(p, 2)
            }
            case 0xf9 {
                end := add(add(p, 3), shr(240, shl(8, word)))
                p := add(p, 3)
            }

            let slot, parent, chunks, inHash
            slot, p := integer(p)
            good := gt(p, 0)
            parent, p := hash(p)
            good := and(good, gt(p, 0))
            // Overwritten: the number of the first block does not matter here.
            chunks, p := integer(p)
            good := and(good, gt(p, 0))
            chunks, p := integer(p)
            good := and(good, gt(p, 0))
            inHash, p := hash(add(p, 99))
            good := and(and(good, gt(p, 0)), iszero(gt(p, end)))
            let dataEnd := add(data.offset, data.length)
            // Behind the header: 8 bytes of deposits, 32 of seed, 1 of members.
            good := and(good, iszero(gt(add(end, 41), dataEnd)))
            if good {
                length := sub(end, data.offset)
                let free := mload(0x40)
                calldatacopy(free, data.offset, length)
                mstore(h, keccak256(free, length))
                mstore(add(h, 32), slot)
                mstore(add(h, 64), parent)
                mstore(add(h, 96), inHash)
                mstore(add(h, 128), chunks)
            }
        }

        if (!good) revert MalformedHeader();
    }

    function _hash(
        bytes32 payloadHash,
        bytes32 blobsHash,
        uint256 slot,
        uint256 deposits
    ) internal pure returns (bytes32) {
        return keccak256(abi.encode(payloadHash, blobsHash, slot, deposits));
    }

    function _word(bytes calldata data, uint256 offset) internal pure returns (uint256 word) {
        assembly ("memory-safe") {
            word := calldataload(add(data.offset, offset))
        }
    }

    function _revertWith(bytes memory reason) internal pure {
        assembly ("memory-safe") {
            revert(add(reason, 32), mload(reason))
        }
    }
}
