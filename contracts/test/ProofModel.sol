// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Term} from "../src/Term.sol";
import {BatchActions} from "./BatchActions.sol";

/// The proofs and vetoes that stand, and what follows from them: which checkpoints pay, and who may act.
abstract contract ProofModel is BatchActions {
    struct Proof {
        uint64 to;
        uint64 payableAt;
        uint64 longChallengeUntil;
        bytes32 statement;
    }

    /// Its number, and its place in every verifier.
    uint256 internal constant HONEST_PROVER = 2;
    uint256 internal constant ALL_PROVERS = 7;

    Proof[] internal _proofs;
    /// Index of the rollup's verifier.
    uint256 internal _verifier;
    uint256 internal _standby = 2;
    /// Whether the standby is the former verifier.
    bool internal _isTakenOver;
    /// The standby that governance has named.
    uint256 internal _namedStandby = 2;
    address internal _guardian = GUARDIAN;
    address internal _council = COUNCIL;
    /// For each prover, one more than the index of the proof that it has vetoed; zero for none.
    uint256[6] internal _vetoes;
    /// When each of them was cast.
    uint256[6] internal _vetoedAt;
    /// Bitmap of provers.
    uint256 internal _overruled;
    /// The end of the challenge period that the last overrule has begun.
    uint256 internal _reopenedUntil;
    /// When a veto or a stall last ended.
    uint256 internal _exitsResumedAt;
    /// Messages that had been queued at the last revocation.
    uint256 internal _queuedAtRevocation;
    /// The time of the newest proof or revocation.
    uint256 internal _provenAt = GENESIS;
    /// When the end of the chain was last announced; zero for never.
    uint256 internal _announcedAt;

    function _mayVeto(uint256 prover) internal view returns (bool) {
        return _isProverOf(_verifier, prover) || (_isTakenOver && _isProverOf(_standby, prover));
    }

    function _isVetoed() internal view returns (bool) {
        return _paying() != _proofs.length;
    }

    /// The chain goes back to each proof only once, and puts each message off only once.
    function _isRevocable() internal view returns (bool) {
        if (_isClosed || !_isVetoed() || _wentBackTo(_lastPaying())) return false;
        return _proposalAt(_lastPaying()).state.deposits >= _queuedAtRevocation;
    }

    /// The time of the last revocation; zero for none.
    function _revokedAt() internal view returns (uint256) {
        return _revocations.length == 0 ? 0 : _revocations[_revocations.length - 1].time;
    }

    /// When a veto that stands can end the chain. A revocation that is possible gets a close delay first.
    function _vetoClosesAt() internal view returns (uint256) {
        return _vetoFinalAt() + (_isRevocable() ? CLOSE_DELAY : 0);
    }

    /// The rule that an announcement of the end at that time breaks; empty for none.
    function _objectionToEndAt(uint256 time) internal view returns (string memory) {
        if (time < _reopenedUntil) return "the chain ended while an overruled proof could be challenged";
        if (_isVetoed()) return time < _vetoClosesAt() ? "a chain ended under a young veto" : "";
        if (time < _provenAt + CLOSE_DELAY) return "a chain ended that had proofs";
        uint256 grace = Math.max(_terms[Term.ChallengePeriod], PROVING_TIME);
        return time < _exitsResumedAt + grace ? "a chain ended right after its veto was lifted" : "";
    }

    /// When a veto of the lowest vetoed proof has stood for the close delay; never without a veto.
    function _vetoFinalAt() internal view returns (uint256 time) {
        time = type(uint256).max;
        uint256 lowest = _paying() + 1;
        for (uint256 i; i < _vetoes.length; ++i) {
            if (_vetoes[i] == lowest && _vetoedAt[i] + CLOSE_DELAY < time) time = _vetoedAt[i] + CLOSE_DELAY;
        }
    }

    /// Whether a message has waited for its proof for half the time that the governance delay has to spare.
    function _isStalled() internal view returns (bool) {
        return block.timestamp > _waitingSince() + PROVING_TIME + (GOVERNANCE_DELAY - _timeToLeave()) / 2;
    }

    /// Whether the oldest unproven checkpoint has waited for the delay, or for the proving time if a message has.
    function _isStandbyDue() internal view returns (bool) {
        if (_standby == NO_VERIFIER || _pending == _proven) return false;
        if (_announcedAt >= _provenAt + CLOSE_DELAY) return true;
        uint256 since = GENESIS + (_proposalAt(_proven + 1).slot + 1) * SLOT;
        if (since < _caughtUpAt) since = _caughtUpAt;
        uint256 delay = _terms[Term.StandbyDelay];
        bool hasWaited = block.timestamp >= _waitingSince() + delay && block.timestamp >= _revokedAt() + delay;
        return block.timestamp >= since + (hasWaited ? PROVING_TIME : delay);
    }

    /// Seconds that a forced withdrawal and a pause take.
    function _timeToLeave() internal view returns (uint256) {
        return PROVING_TIME + _terms[Term.ChallengePeriod] + WITHDRAWAL_DELAY + MAX_PAUSE;
    }

    function _mayCouncilAct() internal view returns (bool) {
        return !_isClosed && (_isVetoed() || _isStalled());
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

    function _isProverOf(uint256 verifier, uint256 prover) internal pure returns (bool) {
        return prover == HONEST_PROVER || prover == _proverAt(verifier, 0) || prover == _proverAt(verifier, 1);
    }

    /// The end of the slot of the oldest unproven message; now where there is none.
    function _waitingSince() private view returns (uint256) {
        uint256 next = _proposalAt(_proven).state.deposits;
        return next == _deposits.length ? block.timestamp : GENESIS + (_slotOfDeposit(next) + 1) * SLOT;
    }
}
