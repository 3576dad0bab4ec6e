// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Checkpoint} from "./Checkpoint.sol";
import {CheckpointChain} from "./CheckpointChain.sol";
import {IProofVerifier} from "./IProofVerifier.sol";
import {Links} from "./Links.sol";
import {Module} from "./Module.sol";
import {Parameters} from "./Parameters.sol";

/// Proofs of epochs, what happens without them, and the state of the chain as others read it.
contract ProofModule is Module, CheckpointChain {
    error ChainAlive(uint256 provenAt, uint256 closable);
    error NothingToPrune();
    error EpochMismatch(uint256 slot);
    error ProofWindowClosed(uint256 epoch);
    error ProofRefused(bytes32 statement);

    event ChainEnded(uint256 number);
    event EpochProven(uint256 indexed from, uint256 indexed to, bytes32 payloadHash);

    bytes32 private constant WARM = bytes32(uint256(1));

    constructor(Parameters memory p, Links memory links) Module("ProofModule", p, links) {}

    /// Moves the proven tip: the checkpoints after it up to a number, all of one epoch, are proven.
    /// @param to Number of the last one.
    /// @param last That checkpoint.
    /// @param next The one after it; not looked at where there is none.
    function submitProof(
        uint256 to,
        Checkpoint calldata last,
        Checkpoint calldata next,
        bytes calldata proof
    ) external onlyThroughRollup {
        uint256 tips_ = _tips;
        uint256 pending = tips_ & FIELD_MASK;
        uint256 proven = (tips_ >> 120) & FIELD_MASK;
        if (to <= proven || to > pending) revert NotPending(to, proven, pending);
        uint256 epoch = _epochOf(tips_ >> 160);
        if (_currentEpoch() > epoch + _proofWindow) revert ProofWindowClosed(epoch);
        _checkCheckpoint(to, last);
        if (_epochOf(last.slot) != epoch) revert EpochMismatch(last.slot);
        uint256 oldest;
        if (to < pending) {
            _checkCheckpoint(to + 1, next);
            oldest = next.slot;
        }

        bytes32 statement = proofStatement(to);
        if (!_verifier.verify(statement, proof)) revert ProofRefused(statement);
        _tips = (tips_ & ((1 << 120) - 1)) | (to << 120) | (oldest << 160);
        _proven = uint256(last.slot) | (uint256(last.depositCount) << 40) | (block.timestamp << 80);
        emit EpochProven(proven + 1, to, last.payloadHash);
    }

    /// Ends the chain for ever at its last proven checkpoint, by anyone, when no proof has come for long: its users get
    /// their money from the portal.
    function close() external onlyThroughRollup {
        uint256 tips_ = _tips;
        uint256 proven = (tips_ >> 120) & FIELD_MASK;
        if (tips_ >= CLOSED) revert ChainClosed(proven);
        uint256 provenAt = _proven >> 80;
        if (provenAt == 0) provenAt = _genesisTime;
        if (block.timestamp < provenAt + _closeDelay) revert ChainAlive(provenAt, provenAt + _closeDelay);
        if (tips_ & FIELD_MASK != proven) emit ChainPruned(proven, tips_ & FIELD_MASK);
        _tips = _backTo(proven) | CLOSED;
        emit ChainEnded(proven);
    }

    /// Drops the unproven checkpoints when the window for their proof has passed. The next propose does so by itself.
    function prune() external onlyThroughRollup {
        uint256 before = _tips;
        uint256 pruned = _prunedTips();
        if (pruned == before) revert NothingToPrune();
        _tips = pruned;
    }

    /// Fills places of the ring that were never used, so that the first round of checkpoints costs as little as the
    /// later ones.
    function warmRing(uint256 from, uint256 to) external onlyThroughRollup {
        for (uint256 place = from; place < to && place < _ringSize; ++place) {
            if (_ring[place] == 0) _ring[place] = WARM;
        }
    }

    /// What a proof up to a number shows: that every checkpoint after the proven one follows from the one before it by
    /// execution of its blobs' data, and has a quorum of its committee's attestations.
    function proofStatement(uint256 to) public view returns (bytes32) {
        uint256 proven = (_tips >> 120) & FIELD_MASK;
        if (to <= proven || to > _tips & FIELD_MASK) revert NotPending(to, proven, _tips & FIELD_MASK);
        bytes32[] memory hashes = new bytes32[](to - proven + 1);
        for (uint256 number = proven; number <= to; ++number) {
            hashes[number - proven] = _ring[number & (_ringSize - 1)];
        }

        return keccak256(abi.encode(block.chainid, address(this), proven, to, keccak256(abi.encodePacked(hashes))));
    }

    /// The ends of the chain as the contract has them, without a prune that is due. Read at L1's finalized block it
    /// gives the finalized checkpoint.
    function tips()
        external
        view
        returns (
            uint256 pendingNumber,
            uint256 pendingSlot,
            uint256 pendingDeposits,
            uint256 provenNumber,
            bool pruneDue
        )
    {
        uint256 tips_ = _tips;
        return (
            tips_ & FIELD_MASK,
            (tips_ >> 40) & FIELD_MASK,
            (tips_ >> 80) & FIELD_MASK,
            (tips_ >> 120) & FIELD_MASK,
            _pruneDue(tips_)
        );
    }

    /// The hash kept for a checkpoint between the proven and the pending one; zero for others.
    function checkpointHash(uint256 number) external view returns (bytes32) {
        uint256 tips_ = _tips;
        return
            number < (tips_ >> 120) & FIELD_MASK || number > tips_ & FIELD_MASK
                ? bytes32(0)
                : _ring[number & (_ringSize - 1)];
    }

    /// The hash kept for a checkpoint that is proven; zero for others, and for those whose place in the ring may have
    /// been used again since.
    function provenHash(uint256 number) external view returns (bytes32) {
        uint256 proven = (_tips >> 120) & FIELD_MASK;
        return
            number > proven || number + _ringSize <= proven + _epochSlots * (_proofWindow + 2)
                ? bytes32(0)
                : _ring[number & (_ringSize - 1)];
    }

    /// Whether the chain has ended, and with which checkpoint.
    function ended() external view returns (bool isEnded, uint256 number) {
        return (_tips >= CLOSED, (_tips >> 120) & FIELD_MASK);
    }

    /// Who signed the blobs of a checkpoint that was posted with its lock, by the hash in the ring; zero for others.
    function latePublishers(bytes32 hash) external view returns (address) {
        return _latePublishers[hash];
    }

    function currentSlot() external view returns (uint256) {
        return _currentSlot();
    }

    function currentEpoch() external view returns (uint256) {
        return _currentEpoch();
    }

    function genesisHash() external view returns (bytes32) {
        return _genesisHash;
    }

    function genesisTime() external view returns (uint256) {
        return _genesisTime;
    }

    function slotDuration() external view returns (uint256) {
        return _slotDuration;
    }

    function epochSlots() external view returns (uint256) {
        return _epochSlots;
    }

    function inclusionWindow() external view returns (uint256) {
        return _inclusionWindow;
    }

    function maxChunks() external view returns (uint256) {
        return _maxChunks;
    }

    function proofWindow() external view returns (uint256) {
        return _proofWindow;
    }

    function ringSize() external view returns (uint256) {
        return _ringSize;
    }

    /// Seconds without a proof after which anyone may end the chain.
    function closeDelay() external view returns (uint256) {
        return _closeDelay;
    }

    function verifier() external view returns (IProofVerifier) {
        return _verifier;
    }
}
