// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Challenges} from "./Challenges.sol";
import {ISchedule} from "./ISchedule.sol";

/// Who may change a rollup, and when: the governor while users can leave, and the council while they cannot.
abstract contract Authority is Challenges {
    error OnlyGovernor(address caller);
    error UsersCannotLeave();
    error ScheduledBeforeMend(bytes32 id);

    modifier governed() {
        _checkGoverned();
        _;
    }

    /// The same, or by the council while the chain is in trouble.
    modifier mends() {
        if (_isCouncil()) _mendedAt = block.timestamp;
        else _checkGovernedMend();
        _;
    }

    /// For what gives no power over money, and can be the remedy of a stall: by the governor at any time, or by the
    /// council while the chain is in trouble.
    modifier staffs() {
        if (!_isCouncil()) _checkGovernor();
        _;
    }

    /// False under a veto and on a stalled chain, and afterwards until a forced withdrawal and a pause could be over.
    function _usersCanLeave() internal view returns (bool) {
        if (_isInTrouble()) return false;
        // A revocation erases the withdrawals with which users have reacted, so they get the whole delay again.
        if (_revocations.length != 0 && block.timestamp <= _revokedAt() + _governanceDelay) return false;
        return _exitsResumedAt == 0 || block.timestamp > _exitsResumedAt + _exitTime() + _maxPause;
    }

    function _mayCouncilAct() internal view returns (bool) {
        return _tips < CLOSED && _isInTrouble();
    }

    /// Whether the caller is the council, and may act now. One that is a prover could cause the trouble by itself.
    function _isCouncil() internal view returns (bool) {
        return msg.sender == _council && _mayCouncilAct() && !_mayVeto(msg.sender);
    }

    function _checkGovernor() internal view {
        if (msg.sender != _governor) revert OnlyGovernor(msg.sender);
        _checkOpen();
    }

    function _checkGoverned() private view {
        _checkGovernor();
        if (!_usersCanLeave()) revert UsersCannotLeave();
    }

    /// Anyone can execute a change, so one from before the council's mend could bring back what that has replaced.
    /// The governor does not say which change it executes, so none of those may be left.
    function _checkGovernedMend() internal view {
        _checkGoverned();
        if (_mendedAt == 0) return;
        bytes32[] memory ids = ISchedule(_governor).scheduled();
        for (uint256 i; i < ids.length; ++i) {
            if (ISchedule(_governor).getTimestamp(ids[i]) <= _mendedAt + _governanceDelay)
                revert ScheduledBeforeMend(ids[i]);
        }
    }

    function _isInTrouble() private view returns (bool) {
        return _isVetoed() || _isStalled();
    }
}
