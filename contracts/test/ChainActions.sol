// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Attestations} from "../src/Attestations.sol";
import {Checkpoint} from "../src/Checkpoint.sol";
import {EvidenceModule} from "../src/EvidenceModule.sol";
import {InboxModule} from "../src/InboxModule.sol";
import {ProofModule} from "../src/ProofModule.sol";
import {Revocation} from "../src/Revocation.sol";
import {Rollup} from "../src/Rollup.sol";
import {Consensus} from "./Consensus.sol";
import {IVm, VM} from "./IVm.sol";

/// Checkpoints are built, posted in their window or late, called for, passed by and pruned.
abstract contract ChainActions is Consensus {
    struct Posted {
        /// Index among the proposals.
        uint32 id;
        Blobs blobs;
        /// Whether it is in a batch, and not its last one. The ring does not have it.
        bool isInside;
    }

    /// A called checkpoint, and the one that took its place.
    struct PassedBy {
        uint32 called;
        uint32 by;
    }

    struct Moment {
        uint256 time;
        uint256 l1Block;
    }

    /// By number; valid up to the pending one.
    mapping(uint256 => Posted) internal _chain;
    uint256 internal _pending;
    uint256 internal _proven;
    PassedBy[] internal _passedBy;
    Revocation[] internal _revocations;
    /// The first slot whose proposer has not had its turn.
    uint256 internal _nextSlot;
    /// Whether the honest parties are at work, who leave no step out.
    bool internal _isRecovering;
    /// When a checkpoint last came that was older than proving takes, with no unproven one below it.
    uint256 internal _caughtUpAt;
    /// The proposals that were ever posted alone with their lock.
    mapping(uint256 => bool) internal _cameLate;
    /// The slots at which a roll-back or a revocation began.
    mapping(uint256 => bool) internal _isRolledBack;
    /// The last slot for which the next place is reserved, and the proposal that it is reserved for.
    uint256 internal _calledUntil;
    uint256 private _called;
    /// The proposals whose call stands, or was passed by.
    mapping(uint256 => bool) private _hasCall;
    /// The blobs that were posted ahead.
    mapping(bytes32 => bool) private _isPosted;

    /// Gives the next proposer its turn.
    function propose(bytes32 seed) external action(seed) {
        if (!_nextTurn() || (_isClosed && !_oneIn(8))) return;
        (uint256 v, ) = _proposer();
        if (v == DISHONEST) _proposeDishonestly();
        else _proposeHonestly(v);
    }

    /// Anybody sends a publication that was signed earlier: delayed, or again after its checkpoint was removed.
    function repost(bytes32 seed) external action(seed) {
        _post(_recent(_proposals.length, 3));
    }

    /// Posts a checkpoint with its lock votes.
    function postLate(bytes32 seed) external action(seed) {
        uint256 id = _oneIn(6) ? _recent(_proposals.length, 4) : _locked;
        Proposal storage p = _proposals[id];
        if (id == 0 || (_isOnChain(id) && _chain[p.number].blobs == Blobs.Locked && !_oneIn(8))) return;
        _postLate(id, _oneIn(8) ? Blobs.Malformed : Blobs.Locked);
    }

    function callForCheckpoint(bytes32 seed) external action(seed) {
        uint256 id = _oneIn(6) ? _recent(_proposals.length, 4) : _locked;
        if (id == 0 || ((_isOnChain(id) || _hasCall[id]) && !_oneIn(8))) return;
        bytes memory data = abi.encodeCall(
            EvidenceModule.callForCheckpoint,
            (_parentBlobsHash(id), _blobsHash(id, Blobs.Locked), _data(id), _lockOf(id))
        );
        if (!_try(_rollup, data)) return;
        _check(_isLocked(_proposals[id]), "a checkpoint was called for without a lock");
        _check(!_hasCall[id], "a call was repeated");
        _hasCall[id] = true;
        _pending = _tip();
        (_called, _calledUntil) = (id, _slot() + CALL_WINDOW);
        _count("calls for checkpoints");
        if (_oneIn(5)) _passCallBy(id);
    }

    function prune(bytes32 seed) external action(seed) {
        if (!_try(_rollup, abi.encodeCall(ProofModule.prune, ()))) return;
        _check(_tip() != _pending, "checkpoints were pruned in their proof window");
        _pending = _proven;
        _count("prunes");
    }

    function warmRing(bytes32 seed) external action(seed) {
        uint256 from = _roll(2 * RING_SIZE);
        _try(_rollup, abi.encodeCall(ProofModule.warmRing, (from, from + 4)));
    }

    /// Goes to the next slot that has no proposal. False if it has no committee.
    function _nextTurn() internal returns (bool) {
        if (_slot() < _nextSlot) _warp(GENESIS + _nextSlot * SLOT + _roll(SLOT));
        _nextSlot = _slot() + 1;
        if (_epochsSetUp <= _epoch() && (_isRecovering || !_oneIn(8))) _setUpEpoch();
        return _committeeOf(_slot()).members.length != 0;
    }

    function _postLate(uint256 id, Blobs blobs) internal returns (bool) {
        Proposal storage p = _proposals[id];
        Attestations.Lock memory lock = _lockOf(id);
        // Any validator publishes the locked blobs, and only the dishonest one others.
        if (!_proposeWith(id, blobs, blobs == Blobs.Locked ? _roll(VALIDATORS) : DISHONEST, lock)) return false;
        _check(_isLocked(p), "a checkpoint came late without a lock");
        _check(blobs == Blobs.Locked, "a checkpoint came late in blobs that nobody had locked");
        _addToChain(id, blobs, true);
        _cameLate[id] = true;
        bool isOldest = _pending == _proven + 1;
        if (isOldest && block.timestamp > GENESIS + p.slot * SLOT + PROVING_TIME) _caughtUpAt = block.timestamp;
        _count("late checkpoints");
        return true;
    }

    /// Gives the next transaction a checkpoint's first blob. A second one is mostly posted ahead.
    function _attach(bytes32[] memory hashes) internal returns (bytes[] memory parts) {
        parts = new bytes[](hashes.length - 1);
        bytes32[] memory one = new bytes32[](1);
        if (parts.length != 0) {
            (one[0], parts[0]) = (hashes[1], abi.encode(hashes[1]));
            VM.blobhashes(one);
            bool posts = _isRecovering || !_oneIn(8);
            if (posts && _try(_rollup, abi.encodeCall(Rollup.postBlobs, ()))) _isPosted[one[0]] = true;
        }

        one[0] = hashes[0];
        VM.blobhashes(one);
    }

    /// Sends a call with the parts that `_attach` has given.
    function _tryWithParts(bytes memory data, bytes32[] memory hashes) internal returns (bool done) {
        if (hashes.length == 1) return _try(_rollup, data);
        VM.recordLogs();
        done = _try(_rollup, data);
        IVm.Log[] memory logs = VM.getRecordedLogs();
        if (!done) return false;
        _check(_isPosted[hashes[1]], "a blob was named that nobody had posted");
        bytes memory named = bytes4(data) == Rollup.mend.selector
            ? abi.encode(abi.encode(hashes[0]), abi.encode(hashes[1]))
            : abi.encode(abi.encodePacked(hashes));
        _check(keccak256(logs[0].data) == keccak256(named), "no event names the blobs that were posted ahead");
        _count("blobs named");
    }

    /// A proposal of the current slot, by its proposer.
    /// @param hasChanged Whether the state is another than the parent's.
    function _addProposal(
        uint256 parentId,
        State memory state,
        bool hasChanged,
        uint8 chunks
    ) internal returns (uint256 id) {
        Proposal storage parent = _proposals[parentId];
        id = _proposals.length;
        Proposal storage p = _proposals.push();
        (p.slot, p.number, p.parent) = (uint64(_slot()), parent.number + 1, uint32(parentId));
        (p.proposer, p.place) = _proposer();
        p.chunks = chunks;
        p.state = state;
        p.stateRoot = hasChanged || parentId == 0 ? keccak256(_stateNode(state)) : parent.stateRoot;
        bool hasDeposits = state.deposits != parent.state.deposits;
        p.inHash = hasDeposits ? InboxModule(_rollup).inHashOf(state.deposits) : parent.inHash;
        p.hash = keccak256(_header(id));
    }

    /// A proposal that the committee attests and votes for, and that nobody publishes.
    /// @param censors Whether it takes no deposit.
    function _buildUnpublished(uint256 parentId, bool censors) internal returns (uint256 id) {
        State memory state = _proposals[parentId].state;
        id = _addProposal(parentId, state, !censors && _execute(state), 1);
        _attest(id, 0);
        _vote(id);
    }

    /// Lets L1 make its blocks up to a time, and at least one.
    function _warp(uint256 time) internal {
        uint256 blocks = time / L1_BLOCK_TIME - block.timestamp / L1_BLOCK_TIME;
        _moveTo(Moment(time, block.number + (blocks == 0 ? 1 : blocks)));
    }

    function _moveTo(Moment memory moment) internal virtual {
        VM.warp(moment.time);
        VM.roll(moment.l1Block);
    }

    /// A validator whose turn it is posts a checkpoint that nobody has attested.
    function _postUnattested(uint256 v) internal {
        if (_committeeOf(_slot()).members.length == 0) return;
        (uint256 proposer, ) = _proposer();
        if (proposer != v) return;
        uint256 id = _build(1, false);
        _proposals[id].published = Blobs.TooFewAttestations;
        _post(id);
    }

    function _checkChain() internal view {
        (uint256 pending, , , uint256 proven, ) = ProofModule(_rollup).tips();
        _check(pending == _pending && proven == _proven, "the tips moved without a cause");
        bytes memory listed = abi.encode(ProofModule(_rollup).revocations());
        _check(keccak256(listed) == keccak256(abi.encode(_revocations)), "the revocations are not the model's");
        for (uint256 number = proven; number <= pending; ++number) {
            bytes32 kept = _chain[number].isInside ? bytes32(0) : keccak256(abi.encode(_checkpoint(number)));
            _check(ProofModule(_rollup).checkpointHash(number) == kept, "the ring has lost a checkpoint");
        }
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

    /// Whether the last revocation went back to a checkpoint.
    function _wentBackTo(uint256 number) internal view returns (bool) {
        return _revocations.length != 0 && _revocations[_revocations.length - 1].kept == number;
    }

    function _proposeHonestly(uint256 v) private {
        if (_has(_offline, v) || _slot() < _protections[v].proposesFrom) return;
        // It mostly waits for a locked checkpoint, and always for a called one whose data it has signed for.
        if (_isAwaited(_called) && _has(_proposals[_called].voters, v)) return;
        if (_isAwaited(_locked) && !_oneIn(4)) return;
        // A faulty execution often outlasts a revocation.
        uint256 id = _build(1, _oneIn(_wentBackTo(_tip()) ? 4 : 150));
        _attest(id, _oneIn(6) ? 1 << DISHONEST : 0);
        _vote(id);
        if (!_isAttested(_proposals[id])) return;
        // After a reorganisation that drew the committee anew, good attestations stand at the wrong places.
        bool isRedrawn = _committeeOf(_slot()).isLate && _oneIn(12);
        _proposals[id].published = isRedrawn ? Blobs.BadAttestation : Blobs.Locked;
        if (!_oneIn(8)) _post(id);
    }

    function _proposeDishonestly() private {
        uint256 id = _build(1, _oneIn(8));
        if (_oneIn(6)) {
            // One other member gets the first checkpoint, and all get a second one.
            _attest(id, ~((1 << DISHONEST) | (1 << _roll(VALIDATORS))));
            uint256 second = _build(2, false);
            _attest(second, 0);
            _vote(second);
            _proposals[second].published = !_isAttested(_proposals[second])
                ? Blobs.TooFewAttestations
                : Blobs.Locked;
        } else {
            _attest(id, _proposals[id].state.isFalse && !_oneIn(4) ? ~(1 << DISHONEST) : 0);
            _vote(id);
        }

        Blobs blobs = _oneIn(5) ? Blobs(2 + _roll(4)) : Blobs.Locked;
        if (blobs <= Blobs.Repacked && !_isAttested(_proposals[id])) blobs = Blobs(3 + _roll(3));
        _proposals[id].published = blobs;
        if (!_oneIn(8)) _post(id);
    }

    /// The committee gives a called checkpoint up. Its rival is tried at once, and again after the call's window.
    function _passCallBy(uint256 called) private {
        if (!_nextTurn()) return;
        uint256 rival = _buildUnpublished(_proposals[called].parent, false);
        if (_postLate(rival, Blobs.Locked) || _slot() > _calledUntil) return;
        _warp(GENESIS + (_calledUntil + 1) * SLOT);
        _postLate(rival, Blobs.Locked);
    }

    function _build(uint8 chunks, bool isFalse) private returns (uint256) {
        uint256 parentId = _chain[_tip()].id;
        State memory state = _proposals[parentId].state;
        bool hasChanged = _execute(state) || isFalse;
        // A false root ends a run's payouts, so it comes only once the run has had time for some.
        if (isFalse && _slot() > 30) _falsify(state);
        return _addProposal(parentId, state, hasChanged, chunks);
    }

    function _post(uint256 id) private {
        Proposal storage p = _proposals[id];
        if (p.published == Blobs.None) return;
        Attestations.Lock memory none;
        if (!(_oneIn(4) ? _proposeWith(id, p.published, p.proposer, none) : _propose(id))) return;
        _addToChain(id, p.published, false);
        _count("checkpoints");
    }

    function _propose(uint256 id) private returns (bool) {
        Proposal storage p = _proposals[id];
        VM.blobhashes(_blobHashes(id, p.published));
        (bytes32 r, bytes32 vs) = _signPublication(id, p.published, p.proposer);
        return _try(_rollup, abi.encodeCall(Rollup.propose, (_parentBlobsHash(id), r, vs, _dataWithPath(id))));
    }

    /// @param v The publisher.
    function _proposeWith(uint256 id, Blobs blobs, uint256 v, Attestations.Lock memory lock) private returns (bool) {
        (bytes32 r, bytes32 vs) = _signPublication(id, blobs, v);
        bytes[] memory parts = _attach(_blobHashes(id, blobs));
        bytes memory data = _dataWithPath(id);
        data = abi.encodeCall(Rollup.proposeWith, (_parentBlobsHash(id), r, vs, data, parts, lock));
        return _tryWithParts(data, _blobHashes(id, blobs));
    }

    function _signPublication(uint256 id, Blobs blobs, uint256 v) private view returns (bytes32 r, bytes32 vs) {
        return _sign(VALIDATOR_KEYS + v, _domain(keccak256("CheckpointPublication")), _publication(id, blobs));
    }

    function _dataWithPath(uint256 id) private view returns (bytes memory) {
        Proposal storage p = _proposals[id];
        return bytes.concat(_data(id), _path(_committeeOf(p.slot).members, p.place));
    }

    function _addToChain(uint256 id, Blobs blobs, bool isLate) internal {
        Proposal storage p = _proposals[id];
        _check(!_isClosed, "a checkpoint came after the end of the chain");
        _check(!_isRolledBack[p.slot], "a checkpoint came back after its roll-back");
        _check(p.number > _proven, "a checkpoint replaced a proven one");
        _check(p.number > _tip(), "a checkpoint replaced a pending one");
        _check(p.number == _tip() + 1 && _chain[p.number - 1].id == p.parent, "a checkpoint lacks its parent");
        uint256 next = p.state.deposits;
        _check(
            next == _deposits.length || _proposals[p.parent].slot <= _slotOfDeposit(next) + FORCED_AFTER,
            "a checkpoint left an old message behind"
        );
        if (_called != id && _isAwaited(_called) && _proposals[_called].parent == p.parent) {
            _check((isLate ? _slot() : p.slot) > _calledUntil, "a checkpoint took a reserved place");
            if (isLate) _count("calls ended by a locked rival");
            else _passedBy.push(PassedBy(uint32(_called), uint32(id)));
        } else if (_called != 0) {
            _hasCall[_called] = false;
        }

        _called = 0;
        _pending = p.number;
        _chain[_pending] = Posted(uint32(id), blobs, false);
    }

    function _lockOf(uint256 id) internal returns (Attestations.Lock memory lock) {
        Proposal storage p = _proposals[id];
        lock.committee = _accountsOf(_committeeOf(p.slot).members);
        (lock.signers, lock.signatures) = _gather(p.slot, p.voters, _domain(keccak256("LockedData")), _lockedData(id));
    }

    /// The number of the tip, after a prune if one is due.
    function _tip() internal view returns (uint256) {
        return _pending != _proven && _isExpired(_chain[_proven + 1].id) ? _proven : _pending;
    }

    function _isExpired(uint256 id) private view returns (bool) {
        return _epoch() > _proposals[id].slot / EPOCH_SLOTS + _proofWindow;
    }

    /// Whether a proposal could be the next checkpoint.
    function _isAwaited(uint256 id) private view returns (bool) {
        return id != 0 && _proposals[id].parent == _chain[_tip()].id && !_isExpired(id);
    }

    function _parentBlobsHash(uint256 id) internal view returns (bytes32) {
        Posted storage parent = _chain[_proposals[id].number - 1];
        return _blobsHash(parent.id, parent.blobs);
    }

    function _data(uint256 id) internal view returns (bytes memory) {
        Proposal storage p = _proposals[id];
        Committee storage committee = _committeeOf(p.slot);
        return abi.encodePacked(_header(id), uint64(p.state.deposits), committee.seed, uint8(committee.members.length));
    }

    /// The validator that proposes in the current slot, and its place.
    function _proposer() private view returns (uint8 v, uint8 place) {
        Committee storage committee = _committeeOf(_slot());
        place = uint8(uint256(keccak256(abi.encode(_epoch(), _slot(), committee.seed))) % committee.members.length);
        v = uint8(committee.members[place]);
    }

    /// A member's path in a tree of four leaves.
    function _path(bytes memory members, uint256 place) private view returns (bytes memory) {
        address[4] memory leaves;
        for (uint256 i; i < members.length; ++i) leaves[i] = _validators[uint8(members[i])].account;
        uint256 other = (place ^ 2) & 2;
        return abi.encode(leaves[place ^ 1], keccak256(abi.encode(leaves[other], leaves[other + 1])));
    }
}
