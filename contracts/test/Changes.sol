// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {GovernanceModule} from "../src/GovernanceModule.sol";
import {IProofVerifier} from "../src/IProofVerifier.sol";
import {Term} from "../src/Term.sol";
import {Treasury} from "../src/Treasury.sol";
import {ValidatorModule} from "../src/ValidatorModule.sol";
import {RevocationActions} from "./RevocationActions.sol";

/// The changes of a rollup and its treasury: their calls, and what they do to the model. There is always a council.
abstract contract Changes is RevocationActions {
    /// Up to Eject they wait for no exit window. Up to UpgradePortal the council can make them. From SetPayee on they
    /// are the treasury's.
    enum Kind {
        SetAdmitted,
        SetSeats,
        Eject,
        SetVerifier,
        UpgradeCore,
        UpgradePortal,
        SetTerm,
        SetGuardian,
        SetStandby,
        SetCouncil,
        SetFork,
        SetPayee,
        RemovePayee,
        SetRecipient,
        SetFeeTerms
    }

    struct Change {
        Kind kind;
        Term term;
        uint128 value;
        uint64 scheduledAt;
        /// False once it is executed or cancelled.
        bool isOpen;
    }

    bool private _hasGrown;
    /// Active validators before the last change.
    uint256 private _wereActive;

    /// Sends a change, or the governor's call that executes it.
    function _tryChange(address sender, address to, bytes memory data) internal returns (bool) {
        _wereActive = _activeCount();
        return _tryAs(sender, to, 0, data);
    }

    function _apply(Change memory change) internal {
        (Kind kind, uint256 value) = (change.kind, change.value);
        if (kind == Kind.SetAdmitted) (_isStrangerAdmitted, _strangerSeats) = (value != 0, 0);
        else if (kind == Kind.SetSeats) (_isStrangerAdmitted, _strangerSeats) = (false, value);
        else if (kind == Kind.Eject) _checkEjection(value);
        else if (kind == Kind.SetVerifier) _setVerifier(value);
        else if (kind == Kind.UpgradeCore) _upgradeCore(value % 3);
        else if (kind == Kind.UpgradePortal) _upgradePortal(value);
        else if (kind == Kind.SetTerm) _terms[change.term] = value;
        else if (kind == Kind.SetGuardian) _guardian = address(uint160(value));
        else if (kind == Kind.SetStandby) _setStandby(value);
        else if (kind == Kind.SetCouncil) _council = address(uint160(value));
        else if (kind == Kind.SetFork) _check(value >= block.timestamp + PROVING_TIME, "a fork came without notice");
        else if (kind == Kind.SetPayee) _payees |= 1 << value;
        else if (kind == Kind.RemovePayee) _payees &= ~(1 << value);
        else if (kind == Kind.SetRecipient) _recipient = _recipientAt(value);
        _check(_standby != _verifier, "the verifier is its own standby");
    }

    function _changeOf(Kind kind) internal returns (Change memory change) {
        (change.kind, change.scheduledAt, change.isOpen) = (kind, uint64(block.timestamp), true);
        uint256 value = _roll(2);
        if (kind == Kind.Eject) value = _roll(VALIDATORS);
        else if (kind == Kind.SetVerifier) value = _roll(SPARE);
        else if (kind == Kind.UpgradeCore) value = _oneIn(2) ? 4 + value : _roll(6);
        else if (kind == Kind.SetTerm) (change.term, value) = _anyTerm();
        else if (kind == Kind.SetGuardian) value = uint160(value == 0 ? GUARDIAN : STRANGER);
        else if (kind == Kind.SetStandby) value = _oneIn(4) ? NO_VERIFIER : _roll(SPARE);
        else if (kind == Kind.SetCouncil) value += uint160(COUNCIL);
        else if (kind == Kind.SetFork) value = block.timestamp + _roll(4 * GOVERNANCE_DELAY);
        change.value = uint128(value);
    }

    function _changeOf(Kind kind, uint256 value) internal returns (Change memory change) {
        change = _changeOf(kind);
        change.value = uint128(value);
    }

    function _anyKind() internal returns (Kind) {
        return Kind(_roll(uint256(type(Kind).max) + 1));
    }

    /// Owner and council give the standby no key of the provers.
    function _sharesKeys(Change memory change) internal view returns (bool) {
        if (change.kind != Kind.SetVerifier && change.kind != Kind.SetStandby) return false;
        uint256 other = change.kind == Kind.SetVerifier ? _namedStandby : _verifier;
        return change.value != other && change.value <= ONE_GROUP && other <= ONE_GROUP;
    }

    function _targetOf(Change memory change) internal view returns (address) {
        return change.kind >= Kind.SetPayee ? _treasury : _rollup;
    }

    function _callOf(Change memory change) internal view returns (bytes memory) {
        (Kind kind, uint256 value) = (change.kind, change.value);
        if (kind == Kind.SetAdmitted) return abi.encodeCall(GovernanceModule.setAdmitted, (STRANGER, value != 0));
        if (kind == Kind.SetSeats) return abi.encodeCall(ValidatorModule.setSeats, (STRANGER, value));
        if (kind == Kind.Eject) return abi.encodeCall(ValidatorModule.eject, (_validators[value].account));
        if (kind == Kind.SetVerifier)
            return abi.encodeCall(GovernanceModule.setVerifier, (IProofVerifier(_verifiers[value])));
        if (kind == Kind.UpgradeCore) {
            bytes memory firstCall = value < 3 ? bytes("") : abi.encodeCall(GovernanceModule.growRing, (RING_SIZE));
            return abi.encodeCall(GovernanceModule.upgradeCore, (_coreCodes[value % 3], firstCall));
        }

        if (kind == Kind.UpgradePortal)
            return abi.encodeCall(GovernanceModule.upgradePortal, (_portalCodes[value], ""));
        if (kind == Kind.SetTerm) return abi.encodeCall(GovernanceModule.setTerm, (change.term, value));
        if (kind == Kind.SetGuardian) return abi.encodeCall(GovernanceModule.setGuardian, (address(uint160(value))));
        if (kind == Kind.SetStandby)
            return abi.encodeCall(GovernanceModule.setStandby, (IProofVerifier(_verifiers[value])));
        if (kind == Kind.SetCouncil) return abi.encodeCall(GovernanceModule.setCouncil, (address(uint160(value))));
        if (kind == Kind.SetFork) return abi.encodeCall(GovernanceModule.setFork, ("next", uint64(value)));
        if (kind == Kind.SetPayee) return abi.encodeCall(Treasury.setPayee, (_payeeAt(value)));
        if (kind == Kind.RemovePayee) return abi.encodeCall(Treasury.removePayee, (_payeeAt(value).account));
        if (kind == Kind.SetRecipient) return abi.encodeCall(Treasury.setRecipient, (_recipientAt(value)));
        return abi.encodeCall(Treasury.setFeeTerms, (Treasury.FeeTerms(100, 1, uint64(1 + value))));
    }

    function _checkEjection(uint256 v) private {
        _checkStake(v);
        if (_activeCount() == _wereActive) return;
        _check(_wereActive > FLOOR, "an ejection went below the floor");
        _count("ejections");
    }

    function _setVerifier(uint256 verifier) private {
        if (verifier == _namedStandby) _namedStandby = NO_VERIFIER;
        (_verifier, _standby, _isTakenOver) = (verifier, _namedStandby, false);
        _dropStaleVetoes();
    }

    function _setStandby(uint256 standby) private {
        _check(!_isTakenOver, "the former provers were removed as a standby");
        _standby = _namedStandby = standby;
    }

    function _upgradeCore(uint256 code) private {
        uint256 window = code == 2 ? PROOF_WINDOW + 1 : PROOF_WINDOW;
        _check(window >= _proofWindow, "new code shortened the proof window");
        _check(code != 0 || !_hasGrown, "new code has a smaller ring");
        if (code != 0 && !_hasGrown) _count("rings grown");
        (_proofWindow, _hasGrown) = (window, code != 0);
        _checkChain();
    }

    function _upgradePortal(uint256 code) private {
        _isPortalNew = code == 0;
        _checkPayments();
        _count("portals upgraded");
    }

    function _anyTerm() private returns (Term term, uint256 value) {
        term = Term(uint8(Term.EquivocationPenalty) + _roll(7));
        if (_oneIn(4)) term = _oneIn(2) ? Term.Stake : Term.OpenRegistration;
        if (term == Term.Stake) value = 1 + _roll(2 ether);
        else if (term == Term.OpenRegistration) value = _roll(2);
        else if (term == Term.ChallengePeriod) value = 3 * SLOT + _roll(4 * SLOT);
        else if (term == Term.StandbyDelay) value = PROVING_TIME + _roll(2 * SLOT);
        else value = _roll(term == Term.ShortChallengePeriod ? 3 * SLOT : 5000);
    }
}
