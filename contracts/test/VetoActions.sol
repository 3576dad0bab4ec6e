// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ProofModule} from "../src/ProofModule.sol";
import {ChainActions} from "./ChainActions.sol";
import {ProofModel} from "./ProofModel.sol";

/// Vetoes, and the standby's verdicts on them.
/// One prover of each verifier is honest: it endorses no false root, and vetoes one in the last second or block of its
/// challenge period. The other provers endorse and veto anything, but too few of the standby's uphold a false root.
abstract contract VetoActions is ProofModel {
    /// The last checkpoint of the first false proof; zero for none.
    uint256 internal _firstFalse;
    /// No false proof can pay before this.
    Moment internal _falsePayableAt;
    /// When several vetoes last fell together. Their order decides whether an exit window follows.
    uint256 internal _manyDroppedAt;

    /// A veto without a cause.
    function veto(bytes32 seed) external action(seed) {
        if (_proofs.length == 0) return;
        uint256 verifier = _isTakenOver && _oneIn(2) ? _standby : _verifier;
        uint256 prover = _oneIn(3) ? _roll(PROVERS) : _proverAt(verifier, _roll(2));
        uint256 number = _recent(_proven, _oneIn(3) ? 6 : 30) + 1;
        if (!_isHonest(prover)) _veto(prover, number);
        else _check(!_tryAs(STRANGER, _rollup, 0, abi.encodeCall(ProofModule.veto, (number))), "a stranger vetoed");
    }

    function liftVeto(bytes32 seed) external action(seed) {
        uint256 prover = _oneIn(3) ? _proverAt(_verifier, _roll(2)) : _roll(PROVERS);
        if (!_isHonest(prover)) _liftVeto(prover);
    }

    /// Mostly upholds a recent proof, or refutes the first held one.
    function judgeProof(bytes32 seed) external action(seed) {
        if (_proofs.length == 0) return;
        bool isTrue = !_oneIn(4);
        uint256 index = _isVetoed() && isTrue == _oneIn(4) ? _paying : _recent(_proofs.length, 3);
        uint256 signers = _oneIn(2) ? ALL_PROVERS : _roll(ALL_PROVERS);
        if (isTrue == _isFalse(index)) signers &= isTrue ? 2 : 3;
        _judge(index, isTrue, _standby == NO_VERIFIER || _oneIn(8) ? _verifier : _standby, signers);
    }

    function _veto(uint256 prover, uint256 number) internal returns (bool) {
        uint256 index = _proofOf(number);
        bytes32 named = keccak256(abi.encode(_checkpoint(_proofs[index].to)));
        bytes memory data = abi.encodeCall(ProofModule.vetoAt, (number, ~named));
        _check(!_tryAs(_provers[prover], _rollup, 0, data), "a veto hit a proof that it did not name");
        data = abi.encodeCall(ProofModule.vetoAt, (number, named));
        if (number % 2 == 0) data = abi.encodeCall(ProofModule.veto, (number));
        bool isLate = _isPast(_proofs[index].payableAt);
        bool isOpen = !_isClosed && (!isLate || index >= _paying);
        if (!_tryAs(_provers[prover], _rollup, 0, data)) {
            bool isEntitled = index >= _proofsPaid && _mayVeto(prover) && _vetoes[prover] == 0;
            _check(!isOpen || !isEntitled, "a prover could not veto in the challenge period");
            return false;
        }

        _check(_mayVeto(prover), "a stranger vetoed");
        if (!_isProverOf(_verifier, prover)) _count("vetoes of former provers");
        _check(isOpen, "a veto of a proof that could pay, or after the end");
        if (isLate) _count("late vetoes of held proofs");
        _check(index >= _proofsPaid, "a root was vetoed after it had paid");
        _check(_vetoes[prover] == 0 || index + 1 < _vetoes[prover], "a veto was moved to a later proof");
        _vetoes[prover] = uint16(index + 1);
        _recount();
        _count("vetoes");
        return true;
    }

    function _liftVeto(uint256 prover) internal {
        bytes32 tip = ProofModule(_rollup).checkpointHash(_proven);
        bytes memory data = abi.encodeCall(ProofModule.liftVetoAt, (~tip));
        _check(!_tryAs(_provers[prover], _rollup, 0, data), "a lift freed a proof that it did not name");
        data = _oneIn(2) ? abi.encodeCall(ProofModule.liftVeto, ()) : abi.encodeCall(ProofModule.liftVetoAt, (tip));
        if (!_tryAs(_provers[prover], _rollup, 0, data)) return;
        _check(_vetoes[prover] != 0 && !_isClosed, "a veto was lifted that was not the caller's, or after the end");
        _vetoes[prover] = 0;
        _recount();
        _count("vetoes lifted");
    }

    /// @param signedFor The verifier whose provers sign.
    /// @param signers Bitmap of their places.
    function _judge(uint256 index, bool isTrue, uint256 signedFor, uint256 signers) internal returns (bool) {
        uint256 number = _proofs[index].to;
        bytes memory proof = _proof(signedFor, _statement(isTrue ? "uphold" : "refute", number, number), signers);
        bytes memory opposite = abi.encodeCall(ProofModule.judgeProof, (number, !isTrue, proof));
        _check(!_try(_rollup, opposite), "signatures counted for the opposite verdict");
        if (!_try(_rollup, abi.encodeCall(ProofModule.judgeProof, (number, isTrue, proof)))) {
            bool isEntitled = signedFor == _standby && _isEnough(_standby, signers) && !_isClosed;
            _check(!isEntitled || !_awaitsVerdict(index, isTrue), "the standby could not judge");
            return false;
        }

        _check(signedFor == _standby && !_isClosed, "a verdict without the standby, or after the end");
        // Former provers may lack the key that vetoes.
        bool isEnough = isTrue && _isTakenOver ? _isDecisive(_standby, signers) : _isEnough(_standby, signers);
        _check(isEnough, "a verdict of too few of the standby");
        if (isTrue) {
            for (uint256 i = index + 1; i != 0 && !_proofs[i - 1].isUpheld; --i) _proofs[i - 1].isUpheld = true;
            _recount();
            _dropStaleVetoes();
            _count(_paying > index ? bytes32("proofs upheld") : bytes32("upheld proofs held by two"));
        } else {
            _check(index == _paying, "a proof was refuted that is not the first held one");
            _proofs[index].isRefuted = true;
            _count("proofs refuted");
        }

        _checkVetoes();
        return true;
    }

    /// A veto falls once its key is no prover any more and its proof is upheld.
    function _dropStaleVetoes() internal {
        uint256 dropped;
        for (uint256 prover; prover < PROVERS; ++prover) {
            if (_vetoes[prover] == 0 || _mayVeto(prover) || !_proofs[_vetoes[prover] - 1].isUpheld) continue;
            _vetoes[prover] = 0;
            if (++dropped > 1) _manyDroppedAt = block.timestamp;
            _count("vetoes dropped with their prover");
        }

        _recount();
    }

    /// @inheritdoc ChainActions
    function _moveTo(Moment memory moment) internal override {
        Moment storage due = _falsePayableAt;
        bool isDue = _firstFalse != 0 && moment.time >= due.time && moment.l1Block >= due.l1Block;
        if (isDue && !_isClosed && !_hasHonestVeto()) {
            super._moveTo(_justBefore(due));
            uint256 honest = _proverAt(_isTakenOver ? _standby : _verifier, HONEST_PLACE);
            _check(_veto(honest, _firstFalse), "the honest prover could not veto a false root");
            _count("false roots vetoed");
        }

        super._moveTo(moment);
        _noteFinalized();
    }

    function _checkVetoes() internal view {
        (address[] memory vetoers, , ) = ProofModule(_rollup).vetoes();
        _check(vetoers.length == _vetoesUpTo(_proofs.length), "the vetoes are not the model's");
        (, uint256 last) = ProofModule(_rollup).ended();
        _check(last == _lastPaying(), "the vetoes hold other proofs than in the model");
    }

    function _isFalse(uint256 index) internal view returns (bool) {
        return _proposalAt(_proofs[index].to).state.isFalse;
    }

    /// A refutation names a checkpoint, which the ring must still have.
    function _awaitsVerdict(uint256 index, bool isTrue) private view returns (bool) {
        Proof storage proof = _proofs[index];
        if (isTrue) return !proof.isUpheld;
        return index == _paying && !proof.isRefuted && ProofModule(_rollup).provenHash(proof.to) != 0;
    }

    function _hasHonestVeto() private view returns (bool) {
        for (uint256 prover; prover < PROVERS; ++prover) {
            if (_vetoes[prover] != 0 && _isHonest(prover)) return true;
        }

        return false;
    }
}
