// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Attestations} from "../src/Attestations.sol";
import {AttestedVerifier} from "../src/AttestedVerifier.sol";
import {GovernanceModule} from "../src/GovernanceModule.sol";
import {ProofModule} from "../src/ProofModule.sol";
import {Term} from "../src/Term.sol";
import {ChainActions} from "./ChainActions.sol";

/// Proofs, vetoes, pauses and the end of the chain. The model says which checkpoints may pay.
/// One prover is honest: it endorses no false root, and vetoes one in the last second of its challenge period. The
/// other provers endorse and veto anything.
abstract contract ProofActions is ChainActions {
    struct Proof {
        uint64 to;
        uint64 payableAt;
        bytes32 statement;
    }

    /// Its number, and its place in both verifiers.
    uint256 internal constant HONEST_PROVER = 2;
    uint256 private constant ALL_PROVERS = 7;

    Proof[] internal _proofs;
    /// Index of the rollup's verifier.
    uint256 internal _verifier;
    address internal _guardian = GUARDIAN;
    /// For each prover, one more than the index of the proof that it has vetoed; zero for none.
    uint256[4] internal _vetoes;
    /// Bitmap of provers.
    uint256 internal _overruled;
    uint256 internal _pausedUntil;
    /// Bitmaps of places, by verifier and statement.
    mapping(bytes32 => uint256)[2] private _approvals;
    /// The number of proofs up to the newest one that has paid.
    uint256 private _proofsPaid;
    /// The number of the first false checkpoint that is proven, and when the first false proof can pay.
    uint256 private _firstFalse;
    uint256 private _falsePayableAt = type(uint256).max;

    function passTime(bytes32 seed) external action(seed) {
        uint256 span = _oneIn(16) ? 16 * SLOT : 2 * SLOT;
        // Late in a run, everything may stop for long enough to end the chain.
        _warp(block.timestamp + (_slot() > 75 && !_isClosed && _oneIn(8) ? CLOSE_DELAY : 1 + _roll(span)));
    }

    function submitProof(bytes32 seed) external action(seed) {
        uint256 to = _provable();
        if (to == 0) return;
        Proposal storage p = _proposalAt(to);
        bytes32 statement = ProofModule(_rollup).proofStatement(to);
        uint256 attesters = _oneIn(10) ? p.attesters & _roll(1 << VALIDATORS) : p.attesters;
        uint256 signers = _endorsers(to);
        bytes memory data = abi.encodeCall(
            ProofModule.submitProof,
            (to, _checkpoint(to), _checkpoint(to + 1), _proof(statement, signers), _certificate(to, attesters))
        );
        signers |= _approvals[_verifier][statement];
        if (!_try(_rollup, data)) {
            if (_popCount(attesters) < QUORUM) _count("proofs without quorum rejected");
            else if (_popCount(signers) < THRESHOLD) _count("proofs of few provers rejected");
            return;
        }

        _check(_popCount(attesters) >= QUORUM, "a proof without a quorum was accepted");
        _check(_popCount(signers) >= THRESHOLD, "a proof with too few provers was accepted");
        _addProof(to, statement, signers == ALL_PROVERS);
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
        address sender = place == 3 ? STRANGER : _provers[_proverAt(place)];
        if (!_tryAs(sender, _verifiers[_verifier], 0, abi.encodeCall(AttestedVerifier.approve, (statement)))) return;
        _check(sender != STRANGER, "a stranger approved a statement");
        _approvals[_verifier][statement] |= 1 << place;
        _count("approvals");
    }

    function confirmProof(bytes32 seed) external action(seed) {
        if (_proofs.length == 0) return;
        Proof storage proof = _proofs[_recent(_proofs.length, 2)];
        uint256 signers = _endorsers(proof.to);
        bytes memory data = abi.encodeCall(ProofModule.confirmProof, (proof.to, _proof(proof.statement, signers)));
        if (!_try(_rollup, data)) return;
        signers |= _approvals[_verifier][proof.statement];
        _check(signers == ALL_PROVERS, "a challenge period was shortened without all provers");
        uint256 shortened = block.timestamp + _terms[Term.ShortChallengePeriod];
        if (shortened < proof.payableAt) proof.payableAt = uint64(shortened);
        _count("confirmations");
    }

    /// A veto without a cause.
    function veto(bytes32 seed) external action(seed) {
        if (_proofs.length == 0) return;
        uint256 prover = _roll(4);
        uint256 number = _recent(_proven, _oneIn(3) ? 6 : 30) + 1;
        if (prover != HONEST_PROVER) _veto(prover, number);
        else _check(!_tryAs(STRANGER, _rollup, 0, abi.encodeCall(ProofModule.veto, (number))), "a stranger vetoed");
    }

    function liftVeto(bytes32 seed) external action(seed) {
        uint256 prover = _roll(4);
        if (prover == HONEST_PROVER) return;
        if (!_tryAs(_provers[prover], _rollup, 0, abi.encodeCall(ProofModule.liftVeto, ()))) return;
        _check(_vetoes[prover] != 0 && !_isClosed, "a veto was lifted that was not the caller's, or after the end");
        _vetoes[prover] = 0;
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
        address sender = _oneIn(2) ? GUARDIAN : STRANGER;
        bool ends = _oneIn(2);
        bytes4 selector = ends ? GovernanceModule.unpause.selector : GovernanceModule.pause.selector;
        if (!_tryAs(sender, _rollup, 0, abi.encodePacked(selector))) return;
        _check(sender == _guardian, "somebody else than the guardian changed the pause");
        _check(ends || _pausedUntil == 0 || block.timestamp >= _pausedUntil + GOVERNANCE_DELAY, "a pause came early");
        _pausedUntil = block.timestamp + (ends ? 0 : MAX_PAUSE);
        if (!ends) _count("pauses");
    }

    function close(bytes32 seed) external action(seed) {
        if (!_close()) return;
        _count(_paying() == _proofs.length ? bytes32("closes without a veto") : bytes32("closes under a veto"));
    }

    function _close() internal returns (bool) {
        if (!_try(_rollup, abi.encodeCall(ProofModule.close, ()))) return false;
        _check(!_isClosed, "the chain ended twice");
        _isClosed = true;
        _pending = _proven;
        return true;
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

    /// The number of proofs below every veto.
    function _paying() internal view returns (uint256 count) {
        count = _proofs.length;
        for (uint256 i; i < _vetoes.length; ++i) {
            if (_vetoes[i] != 0 && _vetoes[i] <= count) count = _vetoes[i] - 1;
        }
    }

    /// The number of the newest checkpoint below every veto.
    function _lastPaying() internal view returns (uint256) {
        uint256 count = _paying();
        return count == 0 ? 0 : _proofs[count - 1].to;
    }

    function _addProof(uint256 to, bytes32 statement, bool isUnanimous) private {
        uint256 payableAt = block.timestamp + _terms[isUnanimous ? Term.ShortChallengePeriod : Term.ChallengePeriod];
        _proofs.push(Proof(uint64(to), uint64(payableAt), statement));
        _proven = to;
        _count("proofs");
        if (!_proposalAt(to).state.isFalse) return;
        if (_firstFalse == 0) _firstFalse = to;
        if (payableAt < _falsePayableAt) _falsePayableAt = payableAt;
    }

    function _release(uint256 number) private returns (bool done) {
        done = _try(_rollup, abi.encodeCall(ProofModule.releasePayouts, (number)));
        if (done) _payUnder(number);
    }

    function _veto(uint256 prover, uint256 number) private returns (bool) {
        if (!_tryAs(_provers[prover], _rollup, 0, abi.encodeCall(ProofModule.veto, (number)))) return false;
        uint256 index = _proofOf(number);
        _check(!_has(_overruled, prover) && !_isClosed, "a veto by an overruled prover, or after the end");
        _check(index >= _proofsPaid, "a root was vetoed after it had paid");
        _check(_vetoes[prover] == 0 || index + 1 < _vetoes[prover], "a veto was moved to a later proof");
        _vetoes[prover] = index + 1;
        _count("vetoes");
        return true;
    }

    /// Mostly the last checkpoint of the oldest unproven epoch; zero for none.
    function _provable() private returns (uint256 to) {
        if (_pending == _proven) return 0;
        to = _proven + 1;
        uint256 epoch = _proposalAt(to).slot / EPOCH_SLOTS;
        while (to < _pending && (_proposalAt(to + 1).slot / EPOCH_SLOTS == epoch) != _oneIn(12)) ++to;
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

    function _proof(bytes32 statement, uint256 signers) private view returns (bytes memory proof) {
        if (signers == 0) return "";
        bytes32 domain = _domain(keccak256("EpochProof"), block.chainid, _verifiers[_verifier]);
        bytes memory fields = abi.encode(keccak256("EpochProof(bytes32 statement)"), statement);
        proof = abi.encode(signers);
        for (uint256 place; place < 3; ++place) {
            if (_has(signers, place)) proof = _append(proof, PROVER_KEYS + _proverAt(place), domain, fields);
        }
    }

    function _proverAt(uint256 place) private view returns (uint256) {
        return place == 0 && _verifier == 1 ? 3 : place;
    }

    function _proofOf(uint256 number) private view returns (uint256 index) {
        index = _proofs.length - 1;
        while (index != 0 && _proofs[index - 1].to >= number) --index;
    }
}
