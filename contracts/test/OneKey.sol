// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ValidatorModule} from "../src/ValidatorModule.sol";
import {Term} from "../src/Term.sol";
import {Recovery} from "./Recovery.sol";

/// The rule of one key. A chain with a standby is in order, any one key is lost or turns hostile, and the honest
/// parties are away for a proof window. Then they get a new withdrawal paid without the owner and the council. The
/// chain cannot be closed, no proof can be revoked, and the owner replaces the key in one governance delay.
abstract contract OneKey is Recovery {
    enum Role {
        None,
        Prover,
        Validator,
        Withdrawer,
        Guardian
    }

    Role private _role;
    /// The prover or the standby's key that is not honest; PROVERS for none.
    uint256 private _key = PROVERS;
    bool private _isLost;
    /// When the honest parties went away.
    uint256 private _leftAt;

    function tryOneKey(bytes32 seed) external action(seed) {
        if (_standby != NO_VERIFIER && _oneIn(3)) _rehearse(abi.encodeCall(this.survive, ()));
    }

    /// Always reverts: with Recovered, or with the rule that is broken.
    function survive() external {
        _putInOrder();
        bytes32 outcome = _chooseKey();
        _leftAt = block.timestamp;
        _strikeUntilPayable();
        for (uint256 epoch = 1; epoch <= PROOF_WINDOW; ++epoch) {
            uint256 time = _leftAt + epoch * EPOCH_SLOTS * SLOT;
            if (time > block.timestamp) _warp(time);
            _strike();
        }

        _proveDespiteKey(true);
        _proveWithdrawal();
        _warp(block.timestamp + WITHDRAWAL_DELAY);
        _strike();
        if (block.timestamp < _pausedUntil) _warp(_pausedUntil);
        _strike();
        _check(_finalize(FRESH), "one key: the withdrawal is not paid");
        _checkPortal();
        // The withdrawer is no key of the rollup. It goes with its validators.
        if (_role != Role.Withdrawer) _replaceKey();
        revert Recovered(outcome);
    }

    /// @inheritdoc Recovery
    function _beginSlot() internal override {
        if (_role == Role.None) return;
        _strike();
        _upholdAll();
    }

    /// All keys turn honest, until the chain has a full committee and a new proof. Its past stays.
    function _putInOrder() private {
        (_isRecovering, _faulty) = (true, VALIDATORS);
        _warp(block.timestamp + 1);
        for (uint256 prover; prover < PROVERS; ++prover) {
            if (_vetoes[prover] != 0 && !_isHonest(prover)) _liftVeto(prover);
        }

        if (_firstFalse != 0) _revokeFalseProof();
        for (uint256 slots; _activeCount() <= FLOOR; slots += EPOCH_SLOTS) {
            _check(slots < MOST_SLOTS, "no recovery: validators cannot join");
            _registerAll();
            _warp(block.timestamp + EPOCH_SLOTS * SLOT);
            _setUpEpoch();
        }

        for (uint256 v; v < VALIDATORS; ++v) _signRollCall(v, v);
        _warp(block.timestamp + _terms[Term.AbsenceWindow]);
        _proveNewState(false, false, ENOUGH);
    }

    function _chooseKey() private returns (bytes32) {
        _isLost = _oneIn(4);
        _role = _oneIn(3) ? Role(2 + _roll(3)) : Role.Prover;
        if (_role == Role.Withdrawer) return "the withdrawer survived";
        if (_role == Role.Guardian) return "the guardian survived";
        if (_role == Role.Validator) {
            _faulty = _roll(VALIDATORS);
            while (!_isActive(_faulty)) _faulty = (_faulty + 1) % VALIDATORS;
            return "a validator survived";
        }

        (uint256 verifier, uint256 place) = (_oneIn(3) ? _standby : _verifier, _roll(3));
        _key = _proverAt(verifier, place);
        if (verifier == _namedStandby) return "a standby key survived";
        if (place == 0 || verifier == ONE_GROUP) return "a first prover survived";
        return "a second prover survived";
    }

    /// The chain goes on while the owner's changes wait, and they run as soon as they are ready.
    function _replaceKey() private {
        Change[] memory changes = new Change[](_isProverOf(_namedStandby, _key) ? 2 : 1);
        if (_role == Role.Guardian) changes[0] = _changeOf(Kind.SetGuardian, uint160(OWNER));
        else if (_role == Role.Validator) changes[0] = _changeOf(Kind.Eject, _faulty);
        else if (changes.length == 1) changes[0] = _changeOf(Kind.SetVerifier, SPARE);
        else changes[0] = _changeOf(Kind.SetVerifier, _verifier == _namedStandby ? _standby : _verifier);
        if (changes.length == 2) changes[1] = _changeOf(Kind.SetStandby, SPARE);
        uint256 first = _scheduleAnew(changes);
        uint256 readyAt = block.timestamp + GOVERNANCE_DELAY;
        while (block.timestamp < readyAt) _proveDespiteKey(false);
        for (uint256 i; i < changes.length; ++i) {
            _strike();
            _check(_executeChange(first + i), "one key: the owner cannot replace it");
        }

        _checkGoverned();
        _check(_role != Role.Validator || !_isActive(_faulty), "one key: an ejected validator stays");
        _check(_role != Role.Prover || !(_mayVeto(_key) || _vetoes[_key] != 0), "one key: it keeps its veto");
    }

    /// Gets a new state proven and past its challenge period. The standby proves where the provers need the key.
    function _proveDespiteKey(bool withdraws) private {
        bool byStandby = !_isEnough(_verifier, _othersOf(_verifier));
        _proveNewState(withdraws, byStandby, _othersOf(byStandby ? _standby : _verifier));
        _strikeUntilPayable();
        _upholdAll();
        _strike();
        _check(!_isVetoed(), "one key: its veto holds an upheld proof");
    }

    /// The key acts right after the newest proof, in the last second of its challenge period, and after that.
    function _strikeUntilPayable() private {
        Moment memory due = _proofs[_proofs.length - 1].payableAt;
        if (_oneIn(2)) _strike();
        if (!_isPast(due)) _moveTo(_justBefore(due));
        _strike();
        _reach(due);
        _warp(block.timestamp + 1 + _roll(2 * SLOT));
    }

    function _upholdAll() private {
        if (!_isVetoed()) return;
        _check(_judge(_proofs.length - 1, true, _standby, _othersOf(_standby)), "one key: the standby cannot judge");
    }

    /// Does all harm that the key can do now. Anybody can try the rest.
    function _strike() private {
        if (!_isLost) {
            if (_role == Role.Prover) _strikeAsProver();
            else if (_role == Role.Validator) _strikeAsValidator();
            else if (_role == Role.Withdrawer) _strikeAsWithdrawer();
            // It has one pause, and keeps that for the withdrawal.
            else if (_has(_proposalAt(_proven).state.withdrawals, FRESH)) _pause(_guardian);
        }

        if (_oneIn(4)) _deposit(USER + 1, 1);
        _check(!_revoke(_lastPaying()), "one key: proofs were revoked");
        _check(!_close(), "one key: the chain was closed");
    }

    function _strikeAsProver() private {
        if (_vetoes[_key] != 0 && _oneIn(2)) _liftVeto(_key);
        _veto(_key, _proofs[_recent(_proofs.length, 2)].to);
        _veto(_key, _proven);
        if (_isVetoed() && _isProverOf(_standby, _key)) _judge(_paying, false, _standby, _placeOf(_standby, _key));
    }

    function _strikeAsValidator() private {
        _postUnattested(_faulty);
        uint256 v = _roll(VALIDATORS);
        _signRollCall(v, _faulty);
        bytes memory removal = abi.encodeCall(ValidatorModule.removeAbsent, (_validators[v].account));
        _check(!_try(_rollup, removal), "one key: it removed a validator");
    }

    /// A notice from before is a warning that the honest parties have had, so it does not count here.
    function _strikeAsWithdrawer() private {
        for (uint256 v; v < VALIDATORS; ++v) {
            uint256 noticeAt = _validators[v].noticeAt;
            if (noticeAt == 0 || noticeAt >= _leftAt) _requestExit(v, address(_payee));
        }
    }

    /// Bitmap of a verifier's places without the key.
    function _othersOf(uint256 verifier) private view returns (uint256) {
        return ALL_PROVERS & ~_placeOf(verifier, _key);
    }
}
