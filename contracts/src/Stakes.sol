// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Clock} from "./Clock.sol";
import {RollupStorage} from "./RollupStorage.sol";
import {Term} from "./Term.sol";

/// Changes of the validator set, and slashing. From genesis on joins and exits wait in a queue and take effect in the
/// first set-up of a later epoch, so that nobody changes the set knowing the randomness of the next committee.
abstract contract Stakes is RollupStorage, Clock {
    error TransferFailed(address to);

    event ValidatorActivated(address indexed validator);
    event ValidatorExiting(address indexed validator);
    event ValidatorRemoved(address indexed validator, uint256 withdrawableAt);
    event ValidatorSlashed(address indexed validator, address indexed reporter, uint256 amount, uint256 reward);

    /// Applies changes that were queued in an epoch before the given one, oldest first, at most the churn limit.
    function _applyChanges(uint256 epoch) internal {
        uint256 next = _appliedChanges;
        uint256 end = _changes.length;
        uint256 limit = next + _terms[Term.ChurnLimit];
        if (end > limit) end = limit;
        uint256 first = next;
        for (; next < end; ++next) {
            Change memory change = _changes[next];
            if (change.epoch >= epoch) break;
            _apply(change.validator, change.join);
        }

        if (next != first) _appliedChanges = next;
    }

    /// Takes basis points of the validator's deposit, or what is left. Part of it goes to the caller, the rest stays
    /// locked here.
    /// @param ejects Whether the validator's exit begins too. At the floor it keeps its seat all the same.
    function _slash(address validator, uint256 penalty, bool ejects) internal {
        Validator storage v = _validators[validator];
        uint256 amount = (v.deposit * penalty) / BASIS_POINTS;
        if (amount > v.stake) amount = v.stake;
        uint256 reward = (amount * _terms[Term.ReporterReward]) / BASIS_POINTS;
        v.stake -= uint96(amount);
        emit ValidatorSlashed(validator, msg.sender, amount, reward);
        if (ejects && (v.status == Status.Active ? !_isAtFloor() : v.status == Status.Queued)) _beginExit(validator, v);
        if (reward != 0) _send(msg.sender, reward);
    }

    /// Whether the loss of one more validator would let too few stop the chain, or be its quorum.
    function _isAtFloor() internal view returns (bool) {
        return _activeCount <= _terms[Term.MinCommittee];
    }

    function _isRegistered(address validator) internal view returns (bool) {
        return _validators[validator].status != Status.None;
    }

    function _beginExit(address validator, Validator storage v) internal {
        if (v.status == Status.Active) --_activeCount;
        v.status = Status.Exiting;
        emit ValidatorExiting(validator);
        _change(validator, false);
    }

    function _change(address validator, bool join) internal {
        if (block.timestamp < _genesisTime) {
            _apply(validator, join);
        } else {
            _changes.push(Change(validator, uint64(_currentEpoch()), join));
        }
    }

    function _send(address to, uint256 amount) internal {
        (bool sent, ) = to.call{value: amount}("");
        if (!sent) revert TransferFailed(to);
    }

    function _apply(address validator, bool join) private {
        Validator storage v = _validators[validator];
        if (join) {
            _set.push(validator);
            v.position = uint32(_set.length);
            if (v.status == Status.Queued) {
                v.status = Status.Active;
                ++_activeCount;
            }

            emit ValidatorActivated(validator);
            return;
        }

        uint256 index = v.position - 1;
        uint256 last = _set.length - 1;
        if (index != last) {
            address moved = _set[last];
            _set[index] = moved;
            _validators[moved].position = uint32(index + 1);
        }

        _set.pop();
        v.position = 0;
        v.withdrawableAt = uint64(block.timestamp + _exitDelay);
        emit ValidatorRemoved(validator, v.withdrawableAt);
    }
}
