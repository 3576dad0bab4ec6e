// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Challenges} from "./Challenges.sol";
import {Checkpoint} from "./Checkpoint.sol";
import {IProofVerifier} from "./IProofVerifier.sol";
import {IProvers} from "./IProvers.sol";
import {Links} from "./Links.sol";
import {Module} from "./Module.sol";
import {Parameters} from "./Parameters.sol";
import {Payout} from "./Payout.sol";
import {Revocation} from "./Revocation.sol";
import {Term} from "./Term.sol";

/// Proofs of epochs, their challenge, what happens without them, and the state of the chain as others read it.
contract ProofModule is Module, Challenges {
    /// A stored proof in the form that programs for version 3 decode.
    struct ShownProof {
        uint40 to;
        uint64 payableAt;
        bytes32 checkpoint;
        bytes32 statement;
    }

    error ChainAlive(uint256 provenAt, uint256 closable);
    error NothingToRevoke();
    error NoSecondRevocation();
    error JustRevoked();
    error NothingToPrune();
    error ProofWindowClosed(uint256 epoch);
    error ProofRefused(bytes32 statement);
    error MessageOverdue(uint256 index);
    error AlreadyConfirmed(uint256 number);
    error NotAVerifier(address account);
    error AlreadyVetoed(uint256 number);
    error NoVeto(address verifier);
    error NothingToJudge(uint256 number);
    error ChallengePeriodOver(uint256 number);
    error InChallengePeriod(uint256 number, uint256 payableAt);
    error RootVetoed(uint256 number);
    error PayoutsPaused(uint256 until);

    event ChainEnded(uint256 number);
    event EpochProven(uint256 indexed from, uint256 indexed to, bytes32 payloadHash);
    event ProofConfirmed(uint256 indexed to, uint256 payableAt);
    event ProofVetoed(address indexed verifier, uint256 indexed from);
    event ProofJudged(uint256 indexed number, bool isTrue);

    bytes32 private constant WARM = bytes32(uint256(1));
    bytes32 private constant UPHOLD = keccak256("uphold");
    bytes32 private constant REFUTE = keccak256("refute");

    constructor(Parameters memory p, Links memory links) Module("ProofModule", p, links) {}

    /// Moves the proven tip: the checkpoints after it up to a number are proven.
    /// @param to Number of the last one, which is not inside a batch.
    /// @param last That checkpoint.
    /// @param next The one after it; not looked at where there is none, or where it is inside a batch.
    /// @param certificate Of the last one. Its header names its parent's, so the quorum vouches for all of them.
    function submitProof(
        uint256 to,
        Checkpoint calldata last,
        Checkpoint calldata next,
        bytes calldata proof,
        Certificate calldata certificate
    ) external onlyThroughRollup {
        uint256 tips_ = _tips;
        uint256 pending = tips_ & FIELD_MASK;
        uint256 proven = (tips_ >> 120) & FIELD_MASK;
        _checkPending(to, tips_);
        uint256 epoch = _epochOf(tips_ >> 160);
        if (_currentEpoch() > epoch + _proofWindow) revert ProofWindowClosed(epoch);
        _checkCheckpoint(to, last);
        // A batch skips no slot.
        uint256 oldest = uint256(last.slot) + 1;
        if (to < pending && _kept(to + 1) != 0) {
            _checkCheckpoint(to + 1, next);
            oldest = next.slot;
        }

        _checkCommittee(_epochOf(last.slot), certificate.seed, certificate.committee);
        _attestationJudge.checkCertificate(certificate, last.slot, last.payloadHash);
        // Otherwise a quorum could keep the chain open, and a forced withdrawal waiting, with a proof every few days.
        if (_provableFor(last.depositCount) > _closeDelay + _provingTime) revert MessageOverdue(last.depositCount + 1);
        if (_isStalled()) _exitsResumedAt = uint64(block.timestamp);
        _recordProof(to, last.depositCount, proof);
        _tips = (tips_ & ((1 << 120) - 1)) | (to << 120) | (oldest << 160);
        _setProven(last);
        emit EpochProven(proven + 1, to, last.payloadHash);
    }

    /// Shortens the challenge period of a proof that all verifiers have endorsed by now, by anyone.
    /// @param number Of a checkpoint that the proof covers.
    function confirmProof(uint256 number, bytes calldata proof) external onlyThroughRollup {
        Proof storage known = _proofs[_proofOf(number)];
        bytes32 statement = known.statement;
        if (statement == 0) revert AlreadyConfirmed(number);
        if (!_isUnanimous(statement, proof)) revert ProofRefused(statement);
        (uint64 time, uint40 l1Block) = _challengeEnd(true);
        if (time < known.payableAt) known.payableAt = time;
        if (l1Block < known.payableIn) known.payableIn = l1Block;
        known.statement = 0;
        emit ProofConfirmed(known.to, known.payableAt);
    }

    /// Stops the payouts under a proof and all later ones, by a verifier, in the proof's challenge period or while
    /// it is held. A verifier has one veto, which it can move to an earlier proof.
    /// @param number Of a checkpoint that the proof covers.
    function veto(uint256 number) public onlyThroughRollup {
        _checkOpen();
        if (!_mayVeto(msg.sender)) revert NotAVerifier(msg.sender);
        uint256 index = _proofOf(number);
        // A chain that ended below a proof that has paid would pay that money again.
        bool isOver = block.timestamp >= _payableAt(index) || index < _proofsPaid;
        if (isOver && index < _unvetoed()) revert ChallengePeriodOver(number);
        uint256 place = _vetoOf(msg.sender);
        if (place == _vetoes.length) _vetoes.push();
        else if (_vetoes[place].proof <= index) revert AlreadyVetoed(number);
        _vetoes[place] = Veto(msg.sender, uint40(index), uint40(block.timestamp));
        emit ProofVetoed(msg.sender, _firstOf(index));
    }

    /// The same, for one proof only. A veto that waited in a mempool would otherwise hit the proof that has got its
    /// number after a revocation.
    /// @param checkpoint The hash of the proof's last checkpoint, as `proofOf` gives it.
    function vetoAt(uint256 number, bytes32 checkpoint) external onlyThroughRollup {
        if (_proofs[_proofOf(number)].checkpoint != checkpoint) revert CheckpointMismatch(number);
        veto(number);
    }

    /// Takes the caller's own veto back.
    function liftVeto() public onlyThroughRollup {
        _checkOpen();
        uint256 place = _vetoOf(msg.sender);
        if (place == _vetoes.length) revert NoVeto(msg.sender);
        _liftVeto(place);
    }

    /// The same, unless another proof has come. A veto holds all later proofs, so a lift that waited in a mempool would
    /// free one that its sender has not checked.
    /// @param provenTip The hash that is kept for the proven checkpoint.
    function liftVetoAt(bytes32 provenTip) external onlyThroughRollup {
        uint256 proven = (_tips >> 120) & FIELD_MASK;
        if (_kept(proven) != provenTip) revert CheckpointMismatch(proven);
        liftVeto();
    }

    /// Records the standby's verdict, by anyone. No lone veto holds a proof that it has found true, nor an earlier one.
    /// If it has found the first held proof false, that can be revoked at once.
    /// @param number Of a true proof's last checkpoint; or of a false checkpoint, or the first one of its batch.
    /// @param proof The standby's signatures; empty where it has approved on L1.
    function judgeProof(uint256 number, bool isTrue, bytes calldata proof) external onlyThroughRollup {
        _checkOpen();
        (uint256 index, uint256 held) = (_proofOf(number), _unvetoed());
        if (address(_standby) == address(0) || (isTrue ? index < _upheld : index != held || index + 1 == _refuted))
            revert NothingToJudge(number);
        bytes32 statement = isTrue
            ? _statement(UPHOLD, _proofs[index].to, _proofs[index].checkpoint)
            : _statement(REFUTE, number, _kept(_entryOf(number)));
        // After a take-over the judges are the former provers. The key that has stopped them may be the one that
        // vetoes, so those are enough whom no proof could do without.
        bool isJudged = _standby.verify(statement, proof) ||
            (isTrue && _isTakenOver && _standby.isBlocking(statement, proof));
        if (!isJudged) revert ProofRefused(statement);
        if (isTrue) _upheld = uint40(index + 1);
        else _refuted = uint40(index + 1);
        _noteRelease(held);
        _liftStaleVetoes();
        emit ProofJudged(number, isTrue);
    }

    /// Reverts unless the state of a checkpoint may pay now. Whoever pays calls it first, and from then on neither
    /// this proof nor an earlier one can be vetoed.
    function releasePayouts(uint256 number) external onlyThroughRollup {
        if (block.timestamp < _pausedUntil) revert PayoutsPaused(_pausedUntil);
        if (number == 0) return;
        uint256 index = _proofOf(number);
        if (index >= _unvetoed()) revert RootVetoed(number);
        if (block.timestamp < _payableAt(index)) revert InChallengePeriod(number, _payableAt(index));
        if (index >= _proofsPaid) _proofsPaid = index + 1;
    }

    /// Lets the chain go on from the last proof that no veto holds, by anyone, once the standby has found the next one
    /// false, or that has been held for the close delay.
    /// @param last The last checkpoint of that proof.
    function revokeProofs(Checkpoint calldata last) external onlyThroughRollup {
        _checkOpen();
        if (!_isVetoed()) revert NothingToRevoke();
        if (!_isRevocable()) revert NoSecondRevocation();
        uint256 count = _unvetoed();
        // A proof of an older version lacks its first slot, so its locks have to expire.
        if (count + 1 != _refuted || _proofs[count].payableIn == 0) _checkOver(_closeDelay);
        (uint256 number, bytes32 hash) = _lastPaying();
        if (keccak256(abi.encode(last)) != hash) revert CheckpointMismatch(number);

        _portal.deleteVetoedOutputs();
        _rolledBack[_proofs[count].firstSlot] = true;
        while (_vetoes.length != 0) _liftVeto(0);
        (_upheld, _refuted) = (uint40(Math.min(_upheld, count)), 0);
        // Thousands of proofs may go, so their words stay until they are overwritten.
        assembly ("memory-safe") {
            sstore(_proofs.slot, count)
        }

        _revocations.push(Revocation(uint40(number), uint64(block.number), uint64(block.timestamp)));
        // Validators sign one slot ahead.
        (_queuedAtRevocation, _skipsFreeBefore) = (_depositCount, _currentSlot() + 2);
        emit ChainPruned(number, _tips & FIELD_MASK);
        _forgetBatches(number + 1, _tips & FIELD_MASK);
        (_ring[number & (_ringSize - 1)], _keptFrom) = (hash, number);
        _setProven(last);
        _tips = _backTo(number);
    }

    /// Ends the chain for ever, by anyone, when no proof has come for long, or one has been held for as long. If that
    /// can be revoked, it gets as long again. The last state is that of the last proof that no veto holds, and users
    /// get their money from the portal.
    function close() external onlyThroughRollup {
        _checkOpen();
        _checkOver(_isRevocable() ? 2 * _closeDelay : _closeDelay);
        uint256 tips_ = _tips;
        uint256 proven = (tips_ >> 120) & FIELD_MASK;
        if (tips_ & FIELD_MASK != proven) emit ChainPruned(proven, tips_ & FIELD_MASK);
        _tips = _backTo(proven) | CLOSED;
        (uint256 number, ) = _lastPaying();
        emit ChainEnded(number);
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
    /// execution of its blobs' data, and has a quorum of its committee's attestations. The hash of a batch's list
    /// stands in the place before its last checkpoint, and zeros in the others.
    function proofStatement(uint256 to) public view returns (bytes32) {
        uint256 proven = (_tips >> 120) & FIELD_MASK;
        _checkPending(to, _tips);
        bytes32[] memory hashes = new bytes32[](to - proven + 1);
        // Numbers have 40 bits, and a quiet chain has hundreds of them in one proof.
        unchecked {
            for (uint256 place; place < hashes.length; ++place) {
                bytes32 kept = _kept(proven + place);
                if (kept == 0) continue;
                hashes[place] = kept;
                if (place != 0 && hashes[place - 1] == 0) {
                    hashes[place - 1] = _ring[(proven + place - 1) & (_ringSize - 1)];
                }
            }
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

    /// The hash kept for a checkpoint between the proven and the pending one; zero for others, and inside a batch.
    function checkpointHash(uint256 number) external view returns (bytes32) {
        uint256 tips_ = _tips;
        return number < (tips_ >> 120) & FIELD_MASK || number > tips_ & FIELD_MASK ? bytes32(0) : _kept(number);
    }

    /// The hash kept for a checkpoint that is proven; zero for others, and for those whose place in the ring may have
    /// been used again since. The last one that no veto holds is always kept, and an ended chain has none above it.
    function provenHash(uint256 number) external view returns (bytes32) {
        (uint256 last, bytes32 hash) = _lastPaying();
        if (number == last) return hash;
        if (number > last && _tips >= CLOSED) return 0;
        uint256 proven = (_tips >> 120) & FIELD_MASK;
        return
            number > proven || number < _keptFrom || number + _ringSize <= proven + _epochSlots * (_proofWindow + 2)
                ? bytes32(0)
                : _kept(number);
    }

    /// Whether the chain has ended, and with which checkpoint.
    function ended() external view returns (bool isEnded, uint256 number) {
        (number, ) = _lastPaying();
        return (_tips >= CLOSED, number);
    }

    /// The proof that covers a checkpoint.
    /// @return from Number of its first checkpoint.
    /// @return proof The proof, with the end of its challenge period.
    /// @return isVetoed Whether a veto holds it.
    function proofOf(uint256 number) external view returns (uint256 from, ShownProof memory proof, bool isVetoed) {
        uint256 index = _proofOf(number);
        Proof storage known = _proofs[index];
        proof = ShownProof(known.to, uint64(_payableAt(index)), known.checkpoint, known.statement);
        (from, isVetoed) = (_firstOf(index), index >= _unvetoed());
    }

    /// What the payouts under a checkpoint wait for. For the number zero: whether any veto or pause stands.
    function payoutOf(uint256 number) external view returns (Payout memory payout) {
        uint256 releasedAt = Math.max(_exitsResumedAt, _releasedAt);
        payout = Payout(0, _pausedUntil, releasedAt, _terms[Term.ChallengePeriod], _isVetoed());
        if (number == 0) return payout;
        uint256 index = _proofOf(number);
        (payout.challengedUntil, payout.isVetoed) = (_payableAt(index), index >= _unvetoed());
    }

    /// The vetoes that are not lifted: who cast each, the first checkpoint of its proof, and when it was cast.
    function vetoes()
        external
        view
        returns (address[] memory verifiers, uint256[] memory numbers, uint256[] memory times)
    {
        uint256 count = _vetoes.length;
        (verifiers, numbers, times) = (new address[](count), new uint256[](count), new uint256[](count));
        for (uint256 i; i < count; ++i) {
            Veto storage v = _vetoes[i];
            (verifiers[i], numbers[i], times[i]) = (v.verifier, _firstOf(v.proof), v.castAt);
        }
    }

    /// Whenever proofs were taken back, oldest first.
    function revocations() external view returns (Revocation[] memory) {
        return _revocations;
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

    /// In the transaction that has moved the ring it is the former size, which the code that is replaced then checks.
    function ringSize() external view returns (uint256) {
        return _formerRingSize == 0 ? _ringSize : _formerRingSize;
    }

    /// Seconds without a proof after which anyone may end the chain.
    function closeDelay() external view returns (uint256) {
        return _closeDelay;
    }

    function verifier() external view returns (IProofVerifier) {
        return _verifier;
    }

    /// @return provers The standby; zero for none.
    /// @return isDue Whether a proof of theirs would be accepted now, and make them the verifier.
    /// @return isTakenOver Whether they are the former verifier, and can still veto.
    /// @return isSwapped Whether the standby that governance has named is the verifier now.
    function standby() external view returns (IProofVerifier provers, bool isDue, bool isTakenOver, bool isSwapped) {
        return (_standby, _isStandbyDue(), _isTakenOver, _isSwapped);
    }

    /// Asks the verifier, and begins the challenge period.
    function _recordProof(uint256 to, uint256 consumed, bytes calldata proof) private {
        if (_revokedAt() == block.timestamp) revert JustRevoked();
        bytes32 statement = proofStatement(to);
        if (!_verifier.verify(statement, proof)) _takeOver(statement, proof);
        bool isUnanimous = _isUnanimous(statement, proof);
        Proof storage known = _proofs.push();
        known.to = uint40(to);
        known.depositCount = uint40(consumed);
        known.firstSlot = uint64(_tips >> 160);
        (known.payableAt, known.payableIn) = _challengeEnd(isUnanimous);
        known.checkpoint = _ring[to & (_ringSize - 1)];
        known.statement = isUnanimous ? bytes32(0) : statement;
    }

    function _setProven(Checkpoint calldata last) private {
        _proven = last.slot | (uint256(last.depositCount) << 40) | (block.timestamp << 80) | (block.number << 120);
    }

    /// Lets verifier and standby change places, if the standby is due and has made the proof.
    function _takeOver(bytes32 statement, bytes calldata proof) private {
        if (!_isStandbyDue() || !_standby.verify(statement, proof)) revert ProofRefused(statement);
        (_verifier, _standby, _isTakenOver, _isSwapped) = (_standby, _verifier, true, !_isSwapped);
        // No scheduled change may take the former provers' veto away while this proof can be challenged.
        _exitsResumedAt = uint64(block.timestamp);
        emit VerifierChanged(address(_verifier));
    }

    /// A delay counts from when the first held proof would have paid, or else from the newest proof or revocation.
    function _checkOver(uint256 delay) private view {
        uint256 since = Math.max((_proven >> 80) & FIELD_MASK, _genesisTime);
        uint256 l1Block = Math.max(_proven >> 120, _createdIn);
        // Provers may have stopped under a veto, so they get time for a proof when it ends.
        uint256 earliest = _exitsResumedAt + Math.max(_terms[Term.ChallengePeriod], _provingTime);
        if (_isVetoed()) {
            Proof storage held = _proofs[_unvetoed()];
            (since, l1Block, earliest) = (held.payableAt, held.payableIn, 0);
        }

        uint256 closable = Math.max(_endOf(since + delay, l1Block + _blocksIn(delay)), earliest);
        if (block.timestamp < closable) revert ChainAlive(since, closable);
    }

    /// The time and the L1 block that a challenge period needs if it begins now. Provers of one implementation share
    /// its bugs, so all of them together earn no short period.
    function _challengeEnd(bool isUnanimous) private view returns (uint64 time, uint40 l1Block) {
        bool isShort = isUnanimous && _hasSecondProvers();
        uint256 period = _terms[isShort ? Term.ShortChallengePeriod : Term.ChallengePeriod];
        return (uint64(block.timestamp + period), uint40(block.number + _blocksIn(period)));
    }

    function _hasSecondProvers() private view returns (bool) {
        try IProvers(address(_verifier)).secondCount() returns (uint256 count) {
            return count != 0;
        } catch {
            return false;
        }
    }

    /// The chain goes back to a proof only once, and puts a message off only once. False proofs could otherwise keep
    /// the users in for ever.
    function _isRevocable() private view returns (bool) {
        if (!_isVetoed()) return false;
        if (_revocations.length == 0) return true;
        uint256 count = _unvetoed();
        if (count == 0) return false;
        Proof storage good = _proofs[count - 1];
        return good.to > _revocations[_revocations.length - 1].kept && good.depositCount >= _queuedAtRevocation;
    }

    /// After a take-over it never holds: the former provers may have had a reason to stop, and need time to veto.
    function _isUnanimous(bytes32 statement, bytes calldata proof) private view returns (bool) {
        return !_isTakenOver && _verifier.isUnanimous(statement, proof);
    }

    /// The number of a proof's first checkpoint.
    function _firstOf(uint256 index) private view returns (uint256) {
        return index == 0 ? 1 : uint256(_proofs[index - 1].to) + 1;
    }

    /// The newest proven checkpoint that no veto holds, and the hash that is kept for it.
    function _lastPaying() private view returns (uint256 number, bytes32 hash) {
        uint256 count = _unvetoed();
        return count == 0 ? (0, _hash(0, 0, 0, 0)) : (_proofs[count - 1].to, _proofs[count - 1].checkpoint);
    }
}
