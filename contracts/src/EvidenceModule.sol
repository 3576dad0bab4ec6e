// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {CheckpointChain} from "./CheckpointChain.sol";
import {Faults} from "./Faults.sol";
import {Links} from "./Links.sol";
import {Module} from "./Module.sol";
import {Parameters} from "./Parameters.sol";
import {Stakes} from "./Stakes.sol";

/// Takes stake for faults: contradictory signatures, bad attestations, and a locked checkpoint that is withheld. The
/// two judges say what signatures prove.
/// Nobody can know of a lock that was kept from him. So the time to post a checkpoint counts from when somebody shows
/// its lock here, and the proposers of the slots after that pay together: each of them could have posted it.
contract EvidenceModule is Module, Stakes, CheckpointChain, Faults {
    error UnknownValidator(address signer);
    error AlreadyPunished(address validator, uint256 slot);
    error AlreadyCalled(bytes32 payloadHash);
    error NotWithheld(bytes32 payloadHash, uint256 slot);
    error StillTime(uint256 currentSlot, uint256 lastSlot);
    error BlobHashesMismatch();

    event EquivocationProven(
        address indexed validator,
        uint8 indexed kind,
        uint64 indexed slot,
        bytes32 first,
        bytes32 second
    );
    event CheckpointCalled(bytes32 indexed payloadHash, uint64 indexed slot, uint64 firstSlot, uint64 lastSlot);
    event WithholdingProven(address indexed validator, bytes32 indexed payloadHash, uint64 indexed slot);

    uint256 private constant WITHHOLDING_FAULT = 254;
    uint256 private constant PUBLICATION_FAULT = 255;

    constructor(Parameters memory p, Links memory links) Module("EvidenceModule", p, links) {}

    /// Slashes the signer of two contradictory messages at once. One kind and slot costs once: a fork at one index
    /// forces forks at the next ones.
    function slashEquivocation(
        Position calldata,
        SignedMessage calldata,
        SignedMessage calldata
    ) external onlyThroughRollup {
        _slashProven(msg.data);
    }

    /// Slashes who is shown to have broken its word.
    /// @param evidence Calldata of one of FaultJudge's functions.
    function slash(bytes calldata evidence) external onlyThroughRollup {
        _slashProven(evidence);
    }

    /// Removes a checkpoint whose attestations are bad, and all that follow it; its proposer, who signed the blobs,
    /// pays.
    function invalidate(Accusation calldata a) external onlyThroughRollup {
        uint256 tips_ = _tips;
        uint256 number = a.number;
        uint256 proven = (tips_ >> 120) & FIELD_MASK;
        if (number <= proven || number > tips_ & FIELD_MASK) revert NotPending(number, proven, tips_ & FIELD_MASK);
        _checkCheckpoint(number, a.checkpoint);
        _checkCheckpoint(number - 1, a.parent);
        if (a.blobHashes.length == 0 || keccak256(abi.encodePacked(a.blobHashes)) != a.checkpoint.blobsHash)
            revert BlobHashesMismatch();
        uint256 slot = a.checkpoint.slot;
        uint256 epoch = _epochOf(slot);
        _checkCommittee(epoch, a.seed, a.committee);
        Fault fault = _attestationJudge.judge(a);
        _removeFrom(number, tips_, a.parent);
        address proposer = _latePublishers[_ring[number & (_ringSize - 1)]];
        if (proposer == address(0)) proposer = a.committee[_proposerIndex(epoch, slot, a.seed, a.committee.length)];
        emit CheckpointInvalidated(number, a.checkpoint.payloadHash, fault, proposer);
        if (_publicationPenalty != 0 && _isRegistered(proposer) && _punish(proposer, PUBLICATION_FAULT, slot)) {
            _slash(proposer, _publicationPenalty);
        }
    }

    /// Calls for a locked checkpoint that did not come in its window: the proposers of the next slots have to post it,
    /// or pay.
    /// @param data As for propose, without a path.
    function callForCheckpoint(
        bytes32 parentBlobsHash,
        bytes calldata data,
        Lock calldata lock
    ) external onlyThroughRollup {
        (Header memory h, uint256 headerLength) = _readHeader(data);
        bytes calldata tail = data[headerLength:];
        _checkLock(h, tail, lock);
        uint256 current = _currentSlot();
        if (current < h.slot + _inclusionWindow) revert StillTime(current, h.slot + _inclusionWindow - 1);
        // Also the last of those who have to post it must be able to.
        if (_epochOf(current + _callWindow) > _epochOf(h.slot) + _proofWindow) revert SlotClosed(h.slot, current);
        _checkNext(_prunedTips(), h, parentBlobsHash, _word(tail, 0) >> 192);
        _call(h.hash, h.slot);
    }

    /// Slashes a proposer that could have posted a checkpoint which somebody has called for. It pays once, also where
    /// it had several slots.
    /// @param slot Of the proposer, one of those in which the checkpoint had to come.
    /// @param seed Of that slot's committee.
    /// @param members Of the same.
    /// @param path The proposer's path in the committee's tree.
    function slashWithholding(
        bytes32 payloadHash,
        address proposer,
        uint256 slot,
        bytes32 seed,
        uint256 members,
        bytes calldata path
    ) external onlyThroughRollup {
        uint256 first = _calls[payloadHash];
        uint256 last = first + _callWindow - 1;
        if (first == 0 || slot < first || slot > last) revert NotWithheld(payloadHash, slot);
        uint256 current = _currentSlot();
        if (current <= last) revert StillTime(current, last);
        _checkProposer(proposer, slot, seed, members, path);
        emit WithholdingProven(proposer, payloadHash, uint64(slot));
        _charge(proposer, WITHHOLDING_FAULT, first, _withholdingPenalty);
    }

    function equivocationPenalty() external view returns (uint256) {
        return _equivocationPenalty;
    }

    function publicationPenalty() external view returns (uint256) {
        return _publicationPenalty;
    }

    function withholdingPenalty() external view returns (uint256) {
        return _withholdingPenalty;
    }

    function reporterReward() external view returns (uint256) {
        return _reporterReward;
    }

    function callWindow() external view returns (uint256) {
        return _callWindow;
    }

    function _slashProven(bytes calldata evidence) private {
        (bool isProven, bytes memory answer) = _faultJudge.staticcall(evidence);
        if (!isProven) _revertWith(answer);
        Verdict memory v = abi.decode(answer, (Verdict));
        emit EquivocationProven(v.validator, v.kind, v.slot, v.first, v.second);
        _charge(v.validator, v.kind, v.slot, _equivocationPenalty);
    }

    /// Takes stake for a fault; refuses who has none, and the same fault again.
    function _charge(address validator, uint256 fault, uint256 slot, uint256 penalty) private {
        if (!_isRegistered(validator)) revert UnknownValidator(validator);
        if (!_punish(validator, fault, slot)) revert AlreadyPunished(validator, slot);
        _slash(validator, penalty);
    }

    /// Remembers a fault; false where it is known already.
    function _punish(address validator, uint256 fault, uint256 slot) private returns (bool) {
        bytes32 key = keccak256(abi.encode(validator, fault, slot));
        if (_punished[key]) return false;
        _punished[key] = true;
        return true;
    }

    function _call(bytes32 payloadHash, uint256 slot) private {
        if (_calls[payloadHash] != 0) revert AlreadyCalled(payloadHash);
        uint256 first = _currentSlot() + 1;
        _calls[payloadHash] = first;
        emit CheckpointCalled(payloadHash, uint64(slot), uint64(first), uint64(first + _callWindow - 1));
    }
}
