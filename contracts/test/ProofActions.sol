// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Attestations} from "../src/Attestations.sol";
import {AttestedVerifier} from "../src/AttestedVerifier.sol";
import {GovernanceModule} from "../src/GovernanceModule.sol";
import {ProofModule} from "../src/ProofModule.sol";
import {Revocation} from "../src/Revocation.sol";
import {Term} from "../src/Term.sol";
import {ChainActions} from "./ChainActions.sol";
import {VM} from "./IVm.sol";
import {ProofModel} from "./ProofModel.sol";

/// Proofs, vetoes, pauses and the end of the chain.
/// One prover is honest: it endorses no false root, and vetoes one in the last second of its challenge period. The
/// other provers endorse and veto anything.
abstract contract ProofActions is ProofModel {
    /// The number of the first false checkpoint that is proven.
    uint256 internal _firstFalse;
    /// The block in which the end of the chain was last announced.
    uint256 private _announcedIn;
    uint256 internal _pausedUntil;
    /// Whether the last pause is the council's.
    bool private _isHeld;
    /// The slots before which the verifier's provers, and the standby's, sign nothing.
    uint256 private _proversBack;
    uint256 private _standbyBack;
    /// Bitmaps of places, by verifier and statement.
    mapping(bytes32 => uint256)[NO_VERIFIER + 1] private _approvals;
    /// The number of proofs up to the newest one that has paid.
    uint256 private _proofsPaid;
    /// When the first false proof can pay.
    uint256 private _falsePayableAt = type(uint256).max;

    function passTime(bytes32 seed) external action(seed) {
        uint256 span = _oneIn(16) ? 16 * SLOT : 2 * SLOT;
        // Late in a run, everything may stop for long enough to end the chain.
        _warp(block.timestamp + (_slot() > 75 && !_isClosed && _oneIn(8) ? CLOSE_DELAY : 1 + _roll(span)));
    }

    /// The provers stop for about as long as the proof window, and sometimes the standby too.
    function proverOutage(bytes32 seed) external action(seed) {
        if (!_oneIn(5)) return;
        _proversBack = _slot() + 18 + _roll(12);
        if (_oneIn(2)) _standbyBack = _proversBack;
    }

    function submitProof(bytes32 seed) external action(seed) {
        uint256 to = _provable();
        bool byStandby = _slot() < _proversBack || _oneIn(12);
        if (to == 0 || (byStandby && (_standby == NO_VERIFIER || _slot() < _standbyBack))) return;
        uint256 attesters = _proposalAt(to).attesters;
        if (_oneIn(10)) attesters &= _roll(1 << VALIDATORS);
        _submitProof(to, attesters, byStandby ? _standby : _verifier, _endorsers(to));
    }

    /// A prover endorses the next proof, or a recent one, by a transaction.
    function approve(bytes32 seed) external action(seed) {
        uint256 to = _provable();
        bytes32 statement;
        if (to != 0 && _oneIn(2)) {
            statement = ProofModule(_rollup).proofStatement(to);
        } else if (_proofs.length != 0) {
            Proof storage proof = _proofs[_recent(_proofs.length, 2)];
            (to, statement) = (proof.to, proof.statement);
        }

        uint256 place = _roll(4);
        if (place == HONEST_PROVER && _proposalAt(to).state.isFalse) return;
        address sender = place == 3 ? STRANGER : _provers[_proverAt(_verifier, place)];
        if (!_tryAs(sender, _verifiers[_verifier], 0, abi.encodeCall(AttestedVerifier.approve, (statement)))) return;
        _check(sender != STRANGER, "a stranger approved a statement");
        _approvals[_verifier][statement] |= 1 << place;
        _count("approvals");
    }

    function confirmProof(bytes32 seed) external action(seed) {
        if (_proofs.length == 0) return;
        Proof storage proof = _proofs[_recent(_proofs.length, 2)];
        uint256 signers = _endorsers(proof.to);
        bytes memory signatures = _proof(_verifier, proof.statement, signers);
        if (!_try(_rollup, abi.encodeCall(ProofModule.confirmProof, (proof.to, signatures)))) return;
        _check(!_isTakenOver, "a challenge period was shortened after a take-over");
        signers |= _approvals[_verifier][proof.statement];
        _check(signers == ALL_PROVERS, "a challenge period was shortened without all provers");
        uint256 shortened = block.timestamp + _terms[Term.ShortChallengePeriod];
        if (shortened < proof.payableAt) proof.payableAt = uint64(shortened);
        _count("confirmations");
    }

    /// A veto without a cause.
    function veto(bytes32 seed) external action(seed) {
        if (_proofs.length == 0) return;
        uint256 verifier = _isTakenOver ? _standby : _verifier;
        uint256 prover = _oneIn(2) ? _proverAt(verifier, _roll(2)) : _roll(_provers.length);
        uint256 number = _recent(_proven, _oneIn(3) ? 6 : 30) + 1;
        if (prover != HONEST_PROVER) _veto(prover, number);
        else _check(!_tryAs(STRANGER, _rollup, 0, abi.encodeCall(ProofModule.veto, (number))), "a stranger vetoed");
    }

    function liftVeto(bytes32 seed) external action(seed) {
        uint256 prover = _oneIn(8) ? _anyVetoer() : _roll(_provers.length);
        if (prover == HONEST_PROVER) return;
        bytes32 tip = ProofModule(_rollup).checkpointHash(_proven);
        bytes memory data = abi.encodeCall(ProofModule.liftVetoAt, (~tip));
        _check(!_tryAs(_provers[prover], _rollup, 0, data), "a lift freed a proof that it did not name");
        data = _oneIn(2) ? abi.encodeCall(ProofModule.liftVeto, ()) : abi.encodeCall(ProofModule.liftVetoAt, (tip));
        if (!_tryAs(_provers[prover], _rollup, 0, data)) return;
        _check(_vetoes[prover] != 0 && !_isClosed, "a veto was lifted that was not the caller's, or after the end");
        _vetoes[prover] = 0;
        _exitsResumedAt = block.timestamp;
        _count("vetoes lifted");
    }

    /// Anybody can ask, and a yes ends the time for vetoes.
    function releasePayouts(bytes32 seed) external action(seed) {
        _release(_recent(_proven + 2, 12));
    }

    /// A short challenge period can end before the long one of an earlier proof. Then a payment races with a veto.
    function vetoBelowPayment(bytes32 seed) external action(seed) {
        for (uint256 index = _proofs.length; index > 1 && index + 4 > _proofs.length; --index) {
            (Proof storage earlier, Proof storage later) = (_proofs[index - 2], _proofs[index - 1]);
            if (block.timestamp < later.payableAt || block.timestamp >= earlier.payableAt) continue;
            if (_release(later.to) && !_veto(1, earlier.to)) _count("vetoes after payment rejected");
            return;
        }
    }

    function pause(bytes32 seed) external action(seed) {
        address sender = [GUARDIAN, GUARDIAN, STRANGER, _council][_roll(4)];
        if (_oneIn(2)) {
            if (!_tryAs(sender, _rollup, 0, abi.encodeCall(GovernanceModule.unpause, ()))) return;
            _check(sender == (_isHeld ? _council : _guardian), "a pause was ended by somebody who had not begun it");
            _pausedUntil = block.timestamp;
            return;
        }

        if (!_tryAs(sender, _rollup, 0, abi.encodeCall(GovernanceModule.pause, ()))) return;
        _isHeld = sender == _council;
        if (_isHeld) {
            _check(_mayCouncilAct(), "the council acted on a chain without trouble");
        } else {
            _check(sender == _guardian, "somebody else than the guardian began a pause");
            _check(_pausedUntil == 0 || block.timestamp >= _pausedUntil + GOVERNANCE_DELAY, "a pause came early");
        }

        _pausedUntil = block.timestamp + MAX_PAUSE;
        _count(_isHeld ? bytes32("holds") : bytes32("pauses"));
    }

    function close(bytes32 seed) external action(seed) {
        _close();
    }

    /// Announces the end, and mostly waits for the notice to be over.
    function _close() internal returns (bool) {
        if (_try(_rollup, abi.encodeCall(ProofModule.announceClose, ()))) {
            _check(bytes(_objectionToEndAt(_announcedAt)).length != 0, "a second announcement put the end off");
            (_announcedAt, _announcedIn) = (block.timestamp, block.number);
            _checkAnnouncement();
            _count("announcements");
            if (!_oneIn(4)) _waitOutNotice(_oneIn(4) ? 1 : 0, _oneIn(4) ? 1 : 0);
        }

        if (!_try(_rollup, abi.encodeCall(ProofModule.close, ()))) return false;
        _check(!_isClosed, "the chain ended twice");
        _check(block.timestamp >= _announcedAt + 2 * PROVING_TIME, "a chain ended without notice");
        _check(block.number >= _announcedIn + PROVING_TIME / 12, "a chain ended while L1 stood still");
        _checkAnnouncement();
        if (_isRevocable()) _count("closes in place of a revocation");
        _isClosed = true;
        _pending = _proven;
        _count(_isVetoed() ? bytes32("closes under a veto") : bytes32("closes without a veto"));
        return true;
    }

    /// Stops so many seconds and blocks short of its end.
    function _waitOutNotice(uint256 secondsShort, uint256 blocksShort) internal {
        uint256 number = block.number;
        _warp(block.timestamp + 2 * PROVING_TIME - secondsShort);
        VM.roll(number + PROVING_TIME / 12 - blocksShort);
    }

    function _checkAnnouncement() internal view {
        string memory objection = _objectionToEndAt(_announcedAt);
        _check(bytes(objection).length == 0, objection);
    }

    function _waitAndClose() internal {
        _warp(block.timestamp + CLOSE_DELAY);
        if (_isVetoed() && block.timestamp < _vetoClosesAt()) _warp(_vetoClosesAt());
        if (_isClosed || _close()) return;
        _waitOutNotice(0, 0);
        _check(_close(), "the chain could not be ended");
    }

    /// Takes back all vetoes, and the proofs and checkpoints under them.
    function _forgetVetoedProofs() internal {
        (uint256 count, uint256 kept) = (_paying(), _lastPaying());
        _check(count >= _proofsPaid, "a proof was revoked after it had paid");
        _check(!_proposalAt(kept).state.isFalse, "a revocation kept a false root");
        while (_proofs.length > count) _proofs.pop();
        delete _vetoes;
        _revocations.push(Revocation(uint40(kept), uint64(block.number), uint64(block.timestamp)));
        _pending = _proven = kept;
        _queuedAtRevocation = _deposits.length;
        _provenAt = _exitsResumedAt = block.timestamp;
        (_firstFalse, _falsePayableAt) = (0, type(uint256).max);
    }

    /// @inheritdoc ChainActions
    function _warp(uint256 time) internal override {
        if (time >= _falsePayableAt && _vetoes[HONEST_PROVER] == 0 && !_isClosed) {
            super._warp(_falsePayableAt - 1);
            _check(_veto(HONEST_PROVER, _firstFalse), "the honest prover could not veto a false root");
            _count("false roots vetoed");
        }

        super._warp(time);
    }

    /// Judges a payment under the state of a checkpoint.
    function _payUnder(uint256 number) internal {
        _check(block.timestamp >= _pausedUntil, "a payment during a pause");
        if (number == 0) return;
        _check(number <= _proven, "a payment under a root that is not proven");
        uint256 index = _proofOf(number);
        _check(index < _paying(), "a payment under a vetoed root");
        _check(block.timestamp >= _proofs[index].payableAt, "a payment in the challenge period");
        _check(!_proposalAt(number).state.isFalse, "a payment under a false root");
        if (index >= _proofsPaid) _proofsPaid = index + 1;
    }

    /// @param signedFor The verifier whose provers sign.
    /// @param signers Bitmap of their places.
    function _submitProof(uint256 to, uint256 attesters, uint256 signedFor, uint256 signers) internal returns (bool) {
        bytes32 statement = ProofModule(_rollup).proofStatement(to);
        bool done = _try(_rollup, _proofCall(to, attesters, _proof(signedFor, statement, signers)));
        uint256 endorsers = _endorsements(_verifier, statement, signedFor, signers);
        if (!done) {
            if (!_isQuorum(attesters, _proposalAt(to).slot)) _count("proofs without quorum rejected");
            else if (_popCount(endorsers) < THRESHOLD) _count("proofs of few provers rejected");
            return false;
        }

        _check(_isQuorum(attesters, _proposalAt(to).slot), "a proof without a quorum was accepted");
        _check(!_chain[to].isInside, "a proof ended inside a batch");
        if (_popCount(endorsers) < THRESHOLD) _takeOver(_endorsements(_standby, statement, signedFor, signers));
        _addProof(to, statement, endorsers == ALL_PROVERS && !_isTakenOver);
        return true;
    }

    /// A prover whose veto has no cause; any but the honest one where there is none.
    function _anyVetoer() internal returns (uint256 prover) {
        uint256 first = _roll(_provers.length);
        for (uint256 i; i < _provers.length; ++i) {
            prover = (first + i) % _provers.length;
            if (prover != HONEST_PROVER && _vetoes[prover] != 0) return prover;
        }

        return _roll(2);
    }

    function _proofOf(uint256 number) internal view returns (uint256 index) {
        index = _proofs.length - 1;
        while (index != 0 && _proofs[index - 1].to >= number) --index;
    }

    function _addProof(uint256 to, bytes32 statement, bool isUnanimous) private {
        uint256 payableAt = block.timestamp + _terms[isUnanimous ? Term.ShortChallengePeriod : Term.ChallengePeriod];
        uint256 longUntil = block.timestamp + _terms[Term.ChallengePeriod];
        _proofs.push(Proof(uint64(to), uint64(payableAt), uint64(longUntil), statement));
        if (_isStalled()) {
            _exitsResumedAt = block.timestamp;
            _count("stalls ended");
        }

        if (_wentBackTo(_proven)) {
            _check(block.timestamp > _provenAt, "a proof came in the second of a revocation");
            _count("revoked numbers proven again");
        }

        (_proven, _provenAt) = (to, block.timestamp);
        _count("proofs");
        if (!_proposalAt(to).state.isFalse) return;
        if (_firstFalse == 0) _firstFalse = to;
        if (payableAt < _falsePayableAt) _falsePayableAt = payableAt;
    }

    /// @param endorsers Bitmap of the standby's places.
    function _takeOver(uint256 endorsers) private {
        _check(_popCount(endorsers) >= THRESHOLD, "a proof with too few provers was accepted");
        _check(_isStandbyDue(), "the standby took over before its delay");
        _exitsResumedAt = block.timestamp;
        (_verifier, _standby, _isTakenOver) = (_standby, _verifier, true);
        (_proversBack, _standbyBack) = (_standbyBack, _proversBack);
        _count("take-overs");
    }

    function _release(uint256 number) private returns (bool done) {
        done = _try(_rollup, abi.encodeCall(ProofModule.releasePayouts, (number)));
        if (done) _payUnder(number);
    }

    function _veto(uint256 prover, uint256 number) internal returns (bool) {
        uint256 index = _proofOf(number);
        bytes32 named = keccak256(abi.encode(_checkpoint(_proofs[index].to)));
        bytes memory data = abi.encodeCall(ProofModule.vetoAt, (number, ~named));
        _check(!_tryAs(_provers[prover], _rollup, 0, data), "a veto hit a proof that it did not name");
        data = abi.encodeCall(ProofModule.vetoAt, (number, named));
        if (number % 2 == 0) data = abi.encodeCall(ProofModule.veto, (number));
        if (!_tryAs(_provers[prover], _rollup, 0, data)) {
            bool isOpen = !_isClosed && index >= _proofsPaid && block.timestamp < _proofs[index].payableAt;
            bool isEntitled = _mayVeto(prover) && !_has(_overruled, prover) && _vetoes[prover] == 0;
            _check(!isOpen || !isEntitled, "a prover could not veto in the challenge period");
            return false;
        }

        _check(_mayVeto(prover), "a stranger vetoed");
        if (!_isProverOf(_verifier, prover)) _count("vetoes of former provers");
        _check(!_has(_overruled, prover) && !_isClosed, "a veto by an overruled prover, or after the end");
        _check(index >= _proofsPaid, "a root was vetoed after it had paid");
        _check(_vetoes[prover] == 0 || index + 1 < _vetoes[prover], "a veto was moved to a later proof");
        (_vetoes[prover], _vetoedAt[prover]) = (index + 1, block.timestamp);
        _count("vetoes");
        return true;
    }

    /// Mostly the last checkpoint of the oldest unproven epoch; zero for none.
    function _provable() private returns (uint256 to) {
        if (_pending == _proven) return 0;
        to = _proven + 1;
        uint256 epoch = _proposalAt(to).slot / EPOCH_SLOTS;
        while (to < _pending && (_proposalAt(to + 1).slot / EPOCH_SLOTS == epoch) != _oneIn(12)) ++to;
        while (_chain[to].isInside && !_oneIn(12)) ++to;
    }

    /// Bitmap of the places of the provers that sign.
    function _endorsers(uint256 to) private returns (uint256 signers) {
        signers = _oneIn(3) ? _roll(ALL_PROVERS + 1) : ALL_PROVERS & ~(1 << _roll(4));
        if (_proposalAt(to).state.isFalse) signers &= ~(1 << HONEST_PROVER);
    }

    function _certificate(uint256 to, uint256 attesters) private returns (Attestations.Certificate memory c) {
        uint256 slot = _proposalAt(to).slot;
        c.seed = _committeeOf(slot).seed;
        c.kind = EXECUTED;
        c.committee = _accountsOf(_committeeOf(slot).members);
        bytes32 domain = _domain(keccak256("CheckpointAttestation"));
        (c.signers, c.signatures) = _gather(slot, attesters, domain, _attestation(_chain[to].id, EXECUTED));
    }

    function _proofCall(uint256 to, uint256 attesters, bytes memory proof) private returns (bytes memory) {
        Attestations.Certificate memory certificate = _certificate(to, attesters);
        return abi.encodeCall(ProofModule.submitProof, (to, _checkpoint(to), _checkpoint(to + 1), proof, certificate));
    }

    /// Bitmap of the places that count for a verifier. Signatures for another one spoil the proof.
    function _endorsements(
        uint256 verifier,
        bytes32 statement,
        uint256 signedFor,
        uint256 signers
    ) private view returns (uint256) {
        return signers != 0 && signedFor != verifier ? 0 : signers | _approvals[verifier][statement];
    }

    function _proof(uint256 verifier, bytes32 statement, uint256 signers) internal view returns (bytes memory proof) {
        if (signers == 0) return "";
        bytes32 domain = _domain(keccak256("EpochProof"), block.chainid, _verifiers[verifier]);
        bytes memory fields = abi.encode(keccak256("EpochProof(bytes32 statement)"), statement);
        proof = abi.encode(signers);
        for (uint256 place; place < 3; ++place) {
            if (_has(signers, place)) proof = _append(proof, PROVER_KEYS + _proverAt(verifier, place), domain, fields);
        }
    }
}
