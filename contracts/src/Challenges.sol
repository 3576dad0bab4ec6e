// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {CheckpointChain} from "./CheckpointChain.sol";
import {Term} from "./Term.sol";

/// Which proofs may pay. A veto takes no checkpoint back at once, since one key could then undo final transactions.
/// It holds the payouts under its proof and under all later ones, which build on it. A lone veto does not hold a proof
/// that the standby has upheld.
abstract contract Challenges is CheckpointChain {
    error NotProven(uint256 number);

    event VetoLifted(address indexed verifier);
    event VerifierChanged(address indexed verifier);

    uint256 private constant MOST_SLACK = 2 days;

    function _liftVeto(uint256 place) internal {
        uint256 held = _unvetoed();
        emit VetoLifted(_vetoes[place].verifier);
        _vetoes[place] = _vetoes[_vetoes.length - 1];
        _vetoes.pop();
        _noteRelease(held);
    }

    /// Ends the vetoes of keys that are no provers any more, once the standby has found their proofs true.
    function _liftStaleVetoes() internal {
        for (uint256 place = _vetoes.length; place != 0; --place) {
            if (_vetoes[place - 1].proof < _upheld && !_mayVeto(_vetoes[place - 1].verifier)) _liftVeto(place - 1);
        }
    }

    /// Records how long a proof was held, if it is free now. A veto that falls within the time of a proof holds no
    /// change back, or a prover could prevent its own replacement by vetoes in the last second.
    /// @param held The number of proofs that were not held before.
    function _noteRelease(uint256 held) internal {
        if (_unvetoed() == held) return;
        uint256 due = _proofs[held].payableAt;
        if (block.timestamp >= due) _releasedAt = uint64(block.timestamp);
        if (block.timestamp > due + _provingTime) _exitsResumedAt = uint64(block.timestamp);
    }

    /// The end of a proof's challenge period, in seconds since 1970.
    function _payableAt(uint256 index) internal view returns (uint256) {
        return _endOf(_proofs[index].payableAt, _proofs[index].payableIn);
    }

    /// Seconds from a forced withdrawal's message on L1 to its payment.
    function _exitTime() internal view returns (uint256) {
        return _provingTime + _terms[Term.ChallengePeriod] + _withdrawalDelay;
    }

    /// Whether a message has waited so long for its proof that, as a forced withdrawal, it might miss a change. Of the
    /// time that the governance delay has to spare, the chain gets one half and at most MOST_SLACK. The user gets the
    /// rest to react.
    function _isStalled() internal view returns (bool) {
        uint256 wait = _waitAfter((_proven >> 40) & FIELD_MASK);
        if (wait <= _provingTime) return false;
        uint256 late = wait - _provingTime;
        return late > MOST_SLACK || 2 * late + _exitTime() + _maxPause > _governanceDelay;
    }

    /// Whether an unproven checkpoint has waited for the standby's delay, or for as long as proving takes if a message
    /// has. A proof of a few checkpoints does not begin that anew. A late posting does, if no older checkpoint waits.
    function _isStandbyDue() internal view returns (bool) {
        uint256 tips_ = _tips;
        if (address(_standby) == address(0) || tips_ & FIELD_MASK == (tips_ >> 120) & FIELD_MASK) return false;
        uint256 since = _genesisTime + ((tips_ >> 160) + 1) * _slotDuration;
        if (since < _caughtUpAt) since = _caughtUpAt;
        uint256 delay = _terms[Term.StandbyDelay];
        return block.timestamp >= since + (_provableFor((_proven >> 40) & FIELD_MASK) < delay ? delay : _provingTime);
    }

    /// Seconds for which the message after so many could have been proven. A revocation returns weeks of messages.
    function _provableFor(uint256 consumed) internal view returns (uint256) {
        return Math.min(_waitAfter(consumed), block.timestamp - _revokedAt());
    }

    /// The time of the last revocation, in seconds since 1970; zero for none.
    function _revokedAt() internal view returns (uint256) {
        return _revocations.length == 0 ? 0 : _revocations[_revocations.length - 1].time;
    }

    function _mayVeto(address account) internal view returns (bool) {
        return _verifier.mayVeto(account) || (_isTakenOver && _standby.mayVeto(account));
    }

    /// The place of a verifier's veto; the number of vetoes where it has none.
    function _vetoOf(address verifier) internal view returns (uint256 place) {
        while (place < _vetoes.length && _vetoes[place].verifier != verifier) ++place;
    }

    /// The number of proofs that no veto holds. They are the first ones.
    function _unvetoed() internal view returns (uint256) {
        (uint256 lowest, uint256 second) = (_proofs.length, _proofs.length);
        for (uint256 i; i < _vetoes.length; ++i) {
            uint256 proof = _vetoes[i].proof;
            (lowest, second) = (Math.min(lowest, proof), Math.min(second, Math.max(lowest, proof)));
        }

        return Math.min(Math.max(lowest, _upheld), second);
    }

    function _isVetoed() internal view returns (bool) {
        return _unvetoed() != _proofs.length;
    }

    /// What provers approve to say something about a checkpoint.
    /// @param checkpoint The hash that is kept for it, or for the last one of its batch.
    function _statement(bytes32 kind, uint256 number, bytes32 checkpoint) internal view returns (bytes32) {
        return keccak256(abi.encode(kind, block.chainid, address(this), number, checkpoint));
    }

    /// The index of the proof that covers a checkpoint.
    function _proofOf(uint256 number) internal view returns (uint256 low) {
        uint256 high = _proofs.length;
        if (number == 0 || high == 0 || number > _proofs[high - 1].to) revert NotProven(number);
        while (low < high) {
            uint256 middle = (low + high) / 2;
            if (_proofs[middle].to < number) low = middle + 1;
            else high = middle;
        }
    }

    /// After the end of the chain nothing about its proofs or rules changes: users claim under the state at its end.
    function _checkOpen() internal view {
        if (_tips >= CLOSED) revert ChainClosed((_tips >> 120) & FIELD_MASK);
    }
}
