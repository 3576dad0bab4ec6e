// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {CheckpointChain} from "./CheckpointChain.sol";
import {Term} from "./Term.sol";

/// Which proofs may pay. A veto takes no checkpoint back at once, since one key could then undo final transactions.
/// It stops the payouts under its proof and under all later ones, which build on it.
abstract contract Challenges is CheckpointChain {
    error NotProven(uint256 number);
    error NoVeto(address verifier);

    event VetoLifted(address indexed verifier);
    event VerifierChanged(address indexed verifier);

    uint256 private constant MOST_SLACK = 2 days;

    function _liftVeto(address verifier) internal {
        uint256 place = _vetoOf(verifier);
        if (place == _vetoes.length) revert NoVeto(verifier);
        _vetoes[place] = _vetoes[_vetoes.length - 1];
        _vetoes.pop();
        _exitsResumedAt = uint64(block.timestamp);
        emit VetoLifted(verifier);
    }

    /// The end of a proof's challenge period, in seconds since 1970.
    function _payableAt(uint256 index) internal view returns (uint64 time) {
        time = _proofs[index].payableAt;
        if (index >= _reopenedFrom && time < _reopenedUntil) time = _reopenedUntil;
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
    /// A chain whose end is announced for lack of a proof has no time left to wait.
    function _isStandbyDue() internal view returns (bool) {
        uint256 tips_ = _tips;
        if (address(_standby) == address(0) || tips_ & FIELD_MASK == (tips_ >> 120) & FIELD_MASK) return false;
        if (_closeAnnouncedAt >= _provenAt() + _closeDelay) return true;
        uint256 since = _genesisTime + ((tips_ >> 160) + 1) * _slotDuration;
        if (since < _caughtUpAt) since = _caughtUpAt;
        uint256 delay = _terms[Term.StandbyDelay];
        return block.timestamp >= since + (_provableFor((_proven >> 40) & FIELD_MASK) < delay ? delay : _provingTime);
    }

    /// Seconds for which the message after so many could have been proven. A revocation returns weeks of messages.
    function _provableFor(uint256 consumed) internal view returns (uint256) {
        return Math.min(_waitAfter(consumed), block.timestamp - _revokedAt());
    }

    /// The time of the newest proof or revocation, in seconds since 1970; genesis before the first.
    function _provenAt() internal view returns (uint256) {
        return Math.max(_proven >> 80, _genesisTime);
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

    /// @return count The number of proofs below every veto.
    /// @return since When the oldest veto of the next proof was cast, in seconds since 1970; zero without a veto.
    function _unvetoed() internal view returns (uint256 count, uint256 since) {
        count = _proofs.length;
        for (uint256 i; i < _vetoes.length; ++i) {
            Veto storage veto = _vetoes[i];
            if (veto.proof < count || (veto.proof == count && veto.castAt < since)) {
                (count, since) = (veto.proof, veto.castAt);
            }
        }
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
