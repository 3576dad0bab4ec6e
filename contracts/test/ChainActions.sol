// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Attestations} from "../src/Attestations.sol";
import {Checkpoint} from "../src/Checkpoint.sol";
import {EvidenceModule} from "../src/EvidenceModule.sol";
import {InboxModule} from "../src/InboxModule.sol";
import {ProofModule} from "../src/ProofModule.sol";
import {Rollup} from "../src/Rollup.sol";
import {Consensus} from "./Consensus.sol";
import {VM} from "./IVm.sol";

/// Checkpoints are built, posted in their window or late, called for, passed by and pruned.
abstract contract ChainActions is Consensus {
    struct Posted {
        /// Index among the proposals.
        uint32 id;
        Blobs blobs;
        /// Whether it came with its lock.
        bool isLate;
    }

    /// A called checkpoint, and the one that took its place.
    struct PassedBy {
        uint32 called;
        uint32 by;
    }

    /// By number; valid up to the pending one.
    mapping(uint256 => Posted) internal _chain;
    uint256 internal _pending;
    uint256 internal _proven;
    PassedBy[] internal _passedBy;
    /// The proposal that the next place is reserved for, and the last slot of the reservation.
    uint256 private _called;
    uint256 private _calledUntil;
    /// The first slot whose proposer has not had its turn.
    uint256 private _nextSlot;

    /// Gives the next proposer its turn.
    function propose(bytes32 seed) external action(seed) {
        if (_slot() < _nextSlot) _warp(GENESIS + _nextSlot * SLOT + _roll(SLOT));
        uint256 slot = _slot();
        _nextSlot = slot + 1;
        if (_epochsSetUp <= _epoch() && !_oneIn(8)) _setUpEpoch();
        bytes memory members = _committeeOf(slot).members;
        if (members.length == 0 || (_isClosed && !_oneIn(8))) return;
        uint256 place = uint256(keccak256(abi.encode(_epoch(), slot, _committeeOf(slot).seed))) % members.length;
        uint256 v = uint8(members[place]);
        if (v == DISHONEST) _proposeDishonestly(place);
        else _proposeHonestly(v, place);
    }

    /// Anybody sends a publication that was signed earlier: delayed, or again after its checkpoint was removed.
    function repost(bytes32 seed) external action(seed) {
        _post(_recent(_proposals.length, 3));
    }

    /// Posts a checkpoint with its lock votes, on the tip or in place of the tip.
    function postLate(bytes32 seed) external action(seed) {
        uint256 id = _oneIn(6) ? _recent(_proposals.length, 4) : _locked;
        Proposal storage p = _proposals[id];
        if (id == 0 || (_isOnChain(id) && _chain[p.number].blobs == Blobs.Locked && !_oneIn(8))) return;
        Blobs blobs = _oneIn(8) ? Blobs.Malformed : Blobs.Locked;
        Attestations.Lock memory lock = _lockOf(id);
        bool replaces = p.number == _pending && _pending == _tip();
        if (replaces) {
            lock.records = new Checkpoint[](2);
            (lock.records[0], lock.records[1]) = (_checkpoint(_pending), _checkpoint(_pending - 1));
        }

        if (!_try(_rollup, _lateCall(id, blobs, lock))) return;
        _check(_popCount(p.voters) >= QUORUM, "a checkpoint came late without a lock");
        _check(blobs == Blobs.Locked, "a checkpoint came late in blobs that nobody had locked");
        if (replaces) {
            _check(!_chain[_pending].isLate, "a checkpoint replaced one that came with its lock");
            _check(_proposals[_chain[_pending].id].slot <= p.slot, "a checkpoint replaced one of a later slot");
        }

        _addToChain(id, blobs, true);
        _count(replaces ? bytes32("replacements") : bytes32("late checkpoints"));
    }

    function callForCheckpoint(bytes32 seed) external action(seed) {
        uint256 id = _oneIn(6) ? _recent(_proposals.length, 4) : _locked;
        if (id == 0 || ((_isOnChain(id) || id == _called) && !_oneIn(8))) return;
        bytes memory data = abi.encodeCall(
            EvidenceModule.callForCheckpoint,
            (_parentBlobsHash(id), _blobsHash(id, Blobs.Locked), _data(id), _lockOf(id))
        );
        if (!_try(_rollup, data)) return;
        _check(_popCount(_proposals[id].voters) >= QUORUM, "a checkpoint was called for without a lock");
        _pending = _tip();
        (_called, _calledUntil) = (id, _slot() + CALL_WINDOW);
        _count("calls for checkpoints");
    }

    function prune(bytes32 seed) external action(seed) {
        if (!_try(_rollup, abi.encodeCall(ProofModule.prune, ()))) return;
        _check(_tip() != _pending, "checkpoints were pruned in their proof window");
        _pending = _proven;
        _count("prunes");
    }

    /// Sets L1's clock, in a new block.
    function _warp(uint256 time) internal virtual {
        VM.warp(time);
        VM.roll(block.number + 1);
    }

    function _checkChain() internal view {
        (uint256 pending, , , uint256 proven, ) = ProofModule(_rollup).tips();
        _check(pending == _pending && proven == _proven, "the tips moved without a cause");
    }

    function _checkpoint(uint256 number) internal view returns (Checkpoint memory) {
        Posted storage posted = _chain[number];
        Proposal storage p = _proposals[posted.id];
        return Checkpoint(p.hash, _blobsHash(posted.id, posted.blobs), p.slot, p.state.deposits);
    }

    function _proposalAt(uint256 number) internal view returns (Proposal storage) {
        return _proposals[_chain[number].id];
    }

    function _isOnChain(uint256 id) internal view returns (bool) {
        uint256 number = _proposals[id].number;
        return number <= _pending && _chain[number].id == id;
    }

    function _proposeHonestly(uint256 v, uint256 place) private {
        if (_has(_offline, v) || _slot() < _protections[v].proposesFrom) return;
        // It mostly waits for a locked checkpoint, and always for a called one whose data it has signed for.
        if (_isAwaited(_called) && _has(_proposals[_called].voters, v)) return;
        if (_isAwaited(_locked) && !_oneIn(4)) return;
        uint256 id = _build(v, place, 1, _oneIn(150));
        _attest(id, _oneIn(6) ? 1 << DISHONEST : 0);
        _vote(id);
        if (_popCount(_proposals[id].attesters) < QUORUM) return;
        // After a reorganisation that drew the committee anew, good attestations stand at the wrong places.
        bool isRedrawn = _committeeOf(_slot()).isLate && _oneIn(12);
        _proposals[id].published = isRedrawn ? Blobs.BadAttestation : Blobs.Locked;
        if (!_oneIn(8)) _post(id);
    }

    function _proposeDishonestly(uint256 place) private {
        uint256 id = _build(DISHONEST, place, 1, _oneIn(8));
        if (_oneIn(6)) {
            // One other member gets the first checkpoint, and all get a second one.
            _attest(id, ~((1 << DISHONEST) | (1 << _roll(VALIDATORS))));
            uint256 second = _build(DISHONEST, place, 2, false);
            _attest(second, 0);
            _vote(second);
            _proposals[second].published = _popCount(_proposals[second].attesters) < QUORUM
                ? Blobs.TooFewAttestations
                : Blobs.Locked;
        } else {
            _attest(id, _proposals[id].state.isFalse && !_oneIn(4) ? ~(1 << DISHONEST) : 0);
            _vote(id);
        }

        Blobs blobs = _oneIn(5) ? Blobs(2 + _roll(4)) : Blobs.Locked;
        if (blobs <= Blobs.Repacked && _popCount(_proposals[id].attesters) < QUORUM) blobs = Blobs(3 + _roll(3));
        _proposals[id].published = blobs;
        if (!_oneIn(8)) _post(id);
    }

    function _build(uint256 v, uint256 place, uint8 chunks, bool isFalse) private returns (uint256 id) {
        uint256 tip = _tip();
        Proposal storage parent = _proposalAt(tip);
        State memory state = parent.state;
        bool hasChanged = _execute(state) || isFalse;
        // A false root ends a run's payouts, so it comes only once the run has had time for some.
        if (isFalse && _slot() > 30) _falsify(state);
        id = _proposals.length;
        Proposal storage p = _proposals.push();
        (p.slot, p.number, p.parent) = (uint64(_slot()), uint32(tip + 1), _chain[tip].id);
        (p.proposer, p.place, p.chunks) = (uint8(v), uint8(place), chunks);
        p.state = state;
        p.stateRoot = hasChanged || tip == 0 ? keccak256(_stateNode(state)) : parent.stateRoot;
        bool hasDeposits = state.deposits != parent.state.deposits;
        p.inHash = hasDeposits ? InboxModule(_rollup).inHashOf(state.deposits) : parent.inHash;
        p.hash = keccak256(_header(id));
    }

    function _post(uint256 id) private {
        Proposal storage p = _proposals[id];
        if (p.published == Blobs.None) return;
        (bytes32 r, bytes32 vs) = _publish(id, p.published, p.proposer);
        bytes memory data = bytes.concat(_data(id), _path(_committeeOf(p.slot).members, p.place));
        if (!_try(_rollup, abi.encodeCall(Rollup.propose, (_parentBlobsHash(id), r, vs, data)))) return;
        _addToChain(id, p.published, false);
        _count("checkpoints");
    }

    /// Any validator publishes the locked blobs, and only the dishonest one others.
    function _lateCall(uint256 id, Blobs blobs, Attestations.Lock memory lock) private returns (bytes memory) {
        (bytes32 r, bytes32 vs) = _publish(id, blobs, blobs == Blobs.Locked ? _roll(VALIDATORS) : DISHONEST);
        return abi.encodeCall(Rollup.proposeWith, (_parentBlobsHash(id), r, vs, _data(id), new bytes[](0), lock));
    }

    /// Gives the next transaction the blobs, and signs their publication.
    function _publish(uint256 id, Blobs blobs, uint256 v) private returns (bytes32 r, bytes32 vs) {
        bytes32[] memory hashes = new bytes32[](1);
        hashes[0] = _versionedHash(id, blobs);
        VM.blobhashes(hashes);
        return _sign(VALIDATOR_KEYS + v, _domain(keccak256("CheckpointPublication")), _publication(id, blobs));
    }

    function _addToChain(uint256 id, Blobs blobs, bool isLate) private {
        Proposal storage p = _proposals[id];
        _check(!_isClosed, "a checkpoint came after the end of the chain");
        _check(p.number > _proven, "a checkpoint replaced a proven one");
        _check(p.number <= _tip() + 1 && _chain[p.number - 1].id == p.parent, "a checkpoint lacks its parent");
        if (_called != id && _isAwaited(_called) && _proposals[_called].parent == p.parent) {
            _check(!isLate && p.slot > _calledUntil, "a checkpoint took a reserved place");
            _passedBy.push(PassedBy(uint32(_called), uint32(id)));
        }

        _called = 0;
        _pending = p.number;
        _chain[_pending] = Posted(uint32(id), blobs, isLate);
    }

    function _lockOf(uint256 id) private returns (Attestations.Lock memory lock) {
        Proposal storage p = _proposals[id];
        lock.committee = _accountsOf(_committeeOf(p.slot).members);
        (lock.signers, lock.signatures) = _gather(p.slot, p.voters, _domain(keccak256("LockedData")), _lockedData(id));
    }

    /// The number of the tip, after a prune if one is due.
    function _tip() private view returns (uint256) {
        return _pending != _proven && _isExpired(_chain[_proven + 1].id) ? _proven : _pending;
    }

    function _isExpired(uint256 id) private view returns (bool) {
        return _epoch() > _proposals[id].slot / EPOCH_SLOTS + PROOF_WINDOW;
    }

    /// Whether a proposal could be the next checkpoint.
    function _isAwaited(uint256 id) private view returns (bool) {
        return id != 0 && _proposals[id].parent == _chain[_tip()].id && !_isExpired(id);
    }

    function _parentBlobsHash(uint256 id) private view returns (bytes32) {
        Posted storage parent = _chain[_proposals[id].number - 1];
        return _blobsHash(parent.id, parent.blobs);
    }

    function _data(uint256 id) private view returns (bytes memory) {
        Proposal storage p = _proposals[id];
        Committee storage committee = _committeeOf(p.slot);
        return abi.encodePacked(_header(id), uint64(p.state.deposits), committee.seed, uint8(committee.members.length));
    }

    /// A member's path in a tree of four leaves.
    function _path(bytes memory members, uint256 place) private view returns (bytes memory) {
        address[4] memory leaves;
        for (uint256 i; i < members.length; ++i) leaves[i] = _validators[uint8(members[i])].account;
        uint256 other = (place ^ 2) & 2;
        return abi.encode(leaves[place ^ 1], keccak256(abi.encode(leaves[other], leaves[other + 1])));
    }
}
