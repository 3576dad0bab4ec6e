// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Attestations} from "../src/Attestations.sol";
import {Checkpoint} from "../src/Checkpoint.sol";
import {EvidenceModule} from "../src/EvidenceModule.sol";
import {Rollup} from "../src/Rollup.sol";
import {InvalidationActions} from "./InvalidationActions.sol";

/// Checkpoints get their data again, are dropped for a rival, or are rolled back.
abstract contract RepairActions is InvalidationActions {
    /// The places that have voted for a roll-back, by its statement.
    mapping(bytes32 => uint256) private _votes;

    function mend(bytes32 seed) external action(seed) {
        uint256 number = _recent(_pending + 2, 8);
        bytes32[] memory hashes = _blobHashes(_chain[number].id, Blobs.Locked);
        if (!_tryWithParts(abi.encodeCall(Rollup.mend, (number, _attach(hashes))), hashes)) return;
        _check(number != 0 && number <= _pending, "a checkpoint was mended that the chain does not have");
        _count("mends");
    }

    /// The rival is new, or mostly no rival: the checkpoint itself, an earlier one in its place, or the newest one.
    function drop(bytes32 seed) external action(seed) {
        if (_pending == 0 || _isClosed) return;
        uint256 number = 1 + _recent(_pending, 4);
        // Batches are rare, so the oldest unproven one is preferred.
        uint256 batch = _proven + 1;
        while (batch < _pending && !_chain[batch].isInside) ++batch;
        if (batch < _pending) number = batch + (_oneIn(8) ? 1 : 0);
        uint256 rival = _oneIn(3) ? _proposals.length - 1 : _earlierSibling(_chain[number].id);
        if (_oneIn(batch < _pending ? 2 : 3) && _nextTurn()) rival = _buildUnpublished(_chain[number - 1].id, false);
        uint256 signedFor = _standby != NO_VERIFIER && _oneIn(4) ? _standby : _verifier;
        if (rival != 0) _drop(number, rival, signedFor, _oneIn(3) ? ALL_PROVERS : _roll(ALL_PROVERS));
    }

    /// Two operators send their votes. Afterwards anybody tries the checkpoint's lock.
    function rollBack(bytes32 seed) external action(seed) {
        if (_pending == 0 || _isClosed) return;
        uint256 number = 1 + _recent(_pending, 4);
        uint256 objectors = _oneIn(2) ? ALL_PROVERS : _roll(ALL_PROVERS);
        if (!_voteBack(number, objectors) && !_voteBack(number, objectors)) return;
        _isRolledBack[_proposalAt(number).slot] = true;
        _pending = number - 1;
        _count("roll-backs");
        _checkChain();
        _postLate(_chain[number].id, Blobs.Locked);
    }

    /// @param signedFor The verifier whose provers object.
    /// @param objectors Bitmap of their places.
    function _drop(uint256 number, uint256 rival, uint256 signedFor, uint256 objectors) internal returns (bool) {
        uint256 entry = number;
        while (_chain[entry].isInside) ++entry;
        bytes memory objection = _proof(signedFor, _dropStatement(number, entry), objectors);
        if (!_try(_rollup, _dropCall(number, entry, rival, objection))) return false;
        _check(signedFor == _verifier || _isStandbyDue(), "the standby objected before its delay");
        Proposal storage p = _proposals[rival];
        _check(number > _proven, "a proven checkpoint was dropped");
        _check(!_chain[number - 1].isInside, "a part of a batch was dropped");
        _check(_isLocked(p), "a checkpoint was dropped without a lock");
        _check(
            p.parent == _chain[number - 1].id && p.slot >= _proposalAt(entry).slot && rival != _chain[entry].id,
            "a checkpoint was dropped that the committee had not given up"
        );
        _check(_isDecisive(signedFor, objectors), "a checkpoint was dropped that provers could prove");
        _pending = number - 1;
        _count(entry == number ? bytes32("drops") : bytes32("batches dropped"));
        return true;
    }

    /// Sends some members' votes. True if they complete a quorum.
    function _voteBack(uint256 number, uint256 objectors) private returns (bool) {
        uint256 entry = number;
        while (_chain[entry].isInside) ++entry;
        bytes32 statement = _dropStatement(number, entry);
        EvidenceModule.Votes memory votes = _someVotes(_proposalAt(entry).slot, statement);
        bytes memory data = _proof(_verifier, statement, objectors);
        data = abi.encodeCall(
            EvidenceModule.rollBack,
            (number, _checkpoint(entry), _checkpoint(number - 1), votes, data)
        );
        if (!_try(_rollup, data)) return false;
        _check(number > _proven && !_chain[number - 1].isInside, "a roll-back cut a proof or a batch");
        _check(_isDecisive(_verifier, objectors), "a checkpoint was dropped that provers could prove");
        return _isQuorum(_votes[statement] |= uint256(bytes32(votes.signatures)), _proposalAt(entry).slot);
    }

    function _someVotes(uint256 slot, bytes32 statement) private returns (EvidenceModule.Votes memory) {
        (uint256 places, bytes memory signatures) = _gather(
            slot,
            _roll(1 << VALIDATORS),
            _domain(keccak256("RollBack"), block.chainid, _rollup),
            abi.encode(keccak256("RollBack(bytes32 statement)"), statement)
        );
        address[] memory members = _accountsOf(_committeeOf(slot).members);
        return EvidenceModule.Votes(_committeeOf(slot).seed, members, abi.encodePacked(places, signatures));
    }

    function _dropCall(
        uint256 number,
        uint256 entry,
        uint256 rival,
        bytes memory objection
    ) private returns (bytes memory) {
        Attestations.Lock memory lock = _lockOf(rival);
        lock.records = new Checkpoint[](2);
        (lock.records[0], lock.records[1]) = (_checkpoint(entry), _checkpoint(number - 1));
        bytes32 blobsHash = _blobsHash(rival, Blobs.Locked);
        return abi.encodeCall(EvidenceModule.drop, (number, blobsHash, _data(rival), lock, objection));
    }

    /// An earlier proposal on the same parent; the given one where there is none.
    function _earlierSibling(uint256 id) private view returns (uint256) {
        uint256 parent = _proposals[id].parent;
        for (uint256 other = id - 1; other > parent; --other) {
            if (_proposals[other].parent == parent) return other;
        }

        return id;
    }

    function _dropStatement(uint256 number, uint256 entry) private view returns (bytes32) {
        return _statement("drop", number, entry);
    }
}
