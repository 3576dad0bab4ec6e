// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Attestations} from "../src/Attestations.sol";
import {Rollup} from "../src/Rollup.sol";
import {ChainActions} from "./ChainActions.sol";
import {VM} from "./IVm.sol";

/// The committee runs ahead of L1, and its checkpoints are posted together.
abstract contract BatchActions is ChainActions {
    /// Builds on the tip for a few slots. Some batches skip a slot, lack votes, or leave a deposit behind for too long.
    function proposeBatch(bytes32 seed) external action(seed) {
        uint256 last = _chain[_tip()].id;
        uint256 slot = _slot() < _nextSlot ? _nextSlot : _slot();
        if (_isClosed || (slot != _proposals[last].slot + 1 && !_oneIn(8))) return;
        bool censors = _oneIn(10) && _deposit(1, 1);
        uint256 first = _proposals.length;
        for (uint256 left = censors ? FORCED_AFTER + 2 : 2 + _roll(2); left != 0 && _nextTurn(); --left) {
            last = _buildUnpublished(last, censors);
            if (!_isLocked(_proposals[last])) break;
        }

        if (last <= first) return;
        if (!_try(_rollup, _batchCall(first, last))) {
            if (censors) _count("censoring batches rejected");
            return;
        }

        _check(_isLocked(_proposals[last]), "a batch came without a lock");
        _check(slot == _proposals[_proposals[first].parent].slot + 1 || slot == 0, "a batch skipped a slot");
        for (uint256 id = first; id <= last; ++id) {
            _addToChain(id, Blobs.Locked, true);
            _chain[_pending].isInside = id != last;
        }

        _count("batches");
    }

    /// The batch's blobs are those of its last checkpoint.
    function _batchCall(uint256 first, uint256 last) private returns (bytes memory) {
        bytes memory earlier = abi.encode(_proposals[_proposals[first].parent].hash);
        for (uint256 id = first; id < last; ++id) {
            Proposal storage p = _proposals[id];
            earlier = abi.encodePacked(earlier, uint40(p.slot), uint40(p.state.deposits), p.hash);
        }

        Attestations.Lock memory lock = _batchLock(last, keccak256(earlier));
        VM.blobhashes(_blobHashes(last, Blobs.Locked));
        return abi.encodeCall(Rollup.proposeBatch, (_parentBlobsHash(first), earlier, _data(last), lock));
    }

    function _batchLock(uint256 last, bytes32 earlierHash) private returns (Attestations.Lock memory lock) {
        Proposal storage p = _proposals[last];
        bytes32 typeHash = keccak256("LockedBatch(uint64 slot,bytes32 payloadHash,bytes32 blobsHash,bytes earlier)");
        bytes memory fields = abi.encode(typeHash, p.slot, p.hash, _blobsHash(last, Blobs.Locked), earlierHash);
        lock.committee = _accountsOf(_committeeOf(p.slot).members);
        (lock.signers, lock.signatures) = _gather(p.slot, p.voters, _domain(keccak256("LockedData")), fields);
    }
}
