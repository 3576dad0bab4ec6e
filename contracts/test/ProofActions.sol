// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Attestations} from "../src/Attestations.sol";
import {AttestedVerifier} from "../src/AttestedVerifier.sol";
import {GovernanceModule} from "../src/GovernanceModule.sol";
import {ProofModule} from "../src/ProofModule.sol";
import {Term} from "../src/Term.sol";
import {VetoActions} from "./VetoActions.sol";

/// Proofs, pauses and the end of the chain.
abstract contract ProofActions is VetoActions {
    uint256 internal _pausedUntil;
    /// Whether the last pause is the council's.
    bool private _isHeld;
    /// The slots before which the verifier's provers, and the standby's, sign nothing.
    uint256 private _proversBack;
    uint256 private _standbyBack;
    /// Bitmaps of places, by verifier and statement.
    mapping(bytes32 => uint256)[NO_VERIFIER + 1] private _approvals;

    function passTime(bytes32 seed) external action(seed) {
        uint256 span = _oneIn(16) ? 16 * SLOT : 2 * SLOT;
        // Late in a run, everything may stop for long enough to end the chain.
        _warp(block.timestamp + (_slot() > 75 && !_isClosed && _oneIn(8) ? CLOSE_DELAY : 1 + _roll(span)));
    }

    /// L1 makes no block for a while. Then a payment or the end of the chain races with the provers.
    function haltL1(bytes32 seed) external action(seed) {
        if (_proofs.length == 0 || _isClosed || _oneIn(2)) return;
        uint256 span = _slot() > 75 && _oneIn(3) ? CLOSE_DELAY : _roll(8 * SLOT);
        _moveTo(Moment(block.timestamp + span, block.number + 1));
        Moment memory due = _proofs[_proofs.length - 1].payableAt;
        if (!_release(_proven) && block.timestamp >= due.time && !_isPast(due)) _count("payments in a halt rejected");
        if (!_close() && block.timestamp >= _closesAt().time) _count("closes in a halt rejected");
    }

    /// Everything stops until a notice is over. The withdrawer tries a second earlier too.
    function outlastNotice(bytes32 seed) external action(seed) {
        uint256 v = _roll(VALIDATORS);
        uint256 due = _validators[v].noticeAt + GOVERNANCE_DELAY;
        if (due <= block.timestamp + 1 || _slot() < 50) return;
        _warp(due - 1);
        _requestExit(v, address(_payee));
        _warp(due);
        _requestExit(v, address(_payee));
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
        if (place == HONEST_PLACE && _proposalAt(to).state.isFalse) return;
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
        proof.payableAt = _earlier(proof.payableAt, _challengeEnd(true));
        _count("confirmations");
    }

    /// Anybody can ask, and a yes ends the time for vetoes.
    function releasePayouts(bytes32 seed) external action(seed) {
        _release(_recent(_proven + 2, 12));
    }

    /// A short challenge period can end before the long one of an earlier proof. Then a payment races with a veto.
    function vetoBelowPayment(bytes32 seed) external action(seed) {
        for (uint256 index = _proofs.length; index > 1 && index + 4 > _proofs.length; --index) {
            (Proof storage earlier, Proof storage later) = (_proofs[index - 2], _proofs[index - 1]);
            if (!_isPast(later.payableAt) || _isPast(earlier.payableAt)) continue;
            if (!_release(later.to)) return;
            if (!_veto(_proverAt(_verifier, 1), earlier.to)) _count("vetoes after payment rejected");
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

        _pause(sender);
    }

    function close(bytes32 seed) external action(seed) {
        _close();
    }

    function _close() internal returns (bool) {
        if (!_try(_rollup, abi.encodeCall(ProofModule.close, ()))) return false;
        _check(!_isClosed, "the chain ended twice");
        _check(block.timestamp >= _closesAt().time, "a chain ended before its close delay");
        _check(_isPast(_closesAt()), "a chain ended while L1 stood still");
        if (_isRevocable()) _count("closes in place of a revocation");
        _isClosed = true;
        _pending = _proven;
        _count(_isVetoed() ? bytes32("closes under a veto") : bytes32("closes without a veto"));
        return true;
    }

    function _waitAndClose() internal {
        _warp(block.timestamp + CLOSE_DELAY);
        _reach(_closesAt());
        _check(_isClosed || _close(), "the chain could not be ended");
    }

    function _pause(address sender) internal {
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

    /// Judges a payment under the state of a checkpoint.
    function _payUnder(uint256 number) internal {
        _check(block.timestamp >= _pausedUntil, "a payment during a pause");
        if (number == 0) return;
        _check(number <= _proven, "a payment under a root that is not proven");
        uint256 index = _proofOf(number);
        _check(index < _paying, "a payment under a vetoed root");
        _check(block.timestamp >= _proofs[index].payableAt.time, "a payment in the challenge period");
        _check(_isPast(_proofs[index].payableAt), "a challenge period passed while L1 stood still");
        _check(!_proposalAt(number).state.isFalse, "a payment under a false root");
        if (_vetoesUpTo(index) != 0) _count("payments past a lone veto");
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
            else if (!_isEnough(_verifier, endorsers)) _count("proofs of few provers rejected");
            return false;
        }

        _check(_isQuorum(attesters, _proposalAt(to).slot), "a proof without a quorum was accepted");
        _check(!_chain[to].isInside, "a proof ended inside a batch");
        if (!_isEnough(_verifier, endorsers)) _takeOver(_endorsements(_standby, statement, signedFor, signers));
        _addProof(to, statement, endorsers == ALL_PROVERS && !_isTakenOver);
        return true;
    }

    function _addProof(uint256 to, bytes32 statement, bool isUnanimous) private {
        Moment memory payableAt = _challengeEnd(isUnanimous);
        _proofs.push(Proof(uint64(to), false, false, payableAt, statement));
        _recount();
        if (_isStalled()) {
            _exitsResumedAt = block.timestamp;
            _count("stalls ended");
        }

        if (_wentBackTo(_proven)) {
            _check(block.timestamp > _provenAt.time, "a proof came in the second of a revocation");
            _count("revoked numbers proven again");
        }

        (_proven, _provenAt) = (to, _now());
        _count("proofs");
        if (!_proposalAt(to).state.isFalse) return;
        _falsePayableAt = _firstFalse == 0 ? payableAt : _earlier(_falsePayableAt, payableAt);
        if (_firstFalse == 0) _firstFalse = to;
    }

    /// @param endorsers Bitmap of the standby's places.
    function _takeOver(uint256 endorsers) private {
        _check(_isEnough(_standby, endorsers), "a proof with too few provers was accepted");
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

    /// Provers of one implementation earn no short period.
    function _challengeEnd(bool isUnanimous) private view returns (Moment memory) {
        bool isShort = isUnanimous && _verifier != ONE_GROUP;
        return _after(_now(), _terms[isShort ? Term.ShortChallengePeriod : Term.ChallengePeriod]);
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
        signers = _oneIn(3) ? _roll(ALL_PROVERS + 1) : ALL_PROVERS & ~(2 << _roll(3));
        if (_proposalAt(to).state.isFalse) signers &= ~(1 << HONEST_PLACE);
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
}
