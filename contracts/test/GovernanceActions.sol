// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {GovernanceModule} from "../src/GovernanceModule.sol";
import {Governor} from "../src/Governor.sol";
import {IProofVerifier} from "../src/IProofVerifier.sol";
import {ProofModule} from "../src/ProofModule.sol";
import {Rollup} from "../src/Rollup.sol";
import {Term} from "../src/Term.sol";
import {InvalidationActions} from "./InvalidationActions.sol";

/// Changes are scheduled, cancelled and executed, and tried without the governor. The owner leaves the honest prover
/// alone: an owner that overrules it, with enough provers, can take the money.
abstract contract GovernanceActions is InvalidationActions {
    enum Kind {
        SetTerm,
        SetVerifier,
        SetGuardian,
        UpgradeCore,
        UpgradePortal,
        Overrule
    }

    struct Change {
        Kind kind;
        Term term;
        uint128 value;
        uint64 scheduledAt;
        /// False once it is executed or cancelled.
        bool isOpen;
    }

    /// The index of a change is its salt.
    Change[] private _changes;

    function schedule(bytes32 seed) external action(seed) {
        Change memory change = _anyChange();
        address sender = _oneIn(8) ? STRANGER : OWNER;
        uint256 delay = _oneIn(4) ? _roll(GOVERNANCE_DELAY) : GOVERNANCE_DELAY;
        bytes memory data = abi.encodeCall(
            Governor.schedule,
            (_rollup, 0, _callOf(change), 0, bytes32(_changes.length), delay)
        );
        if (!_tryAs(sender, _governor, 0, data)) return;
        _check(sender == OWNER, "a stranger scheduled a change");
        _changes.push(change);
    }

    function cancel(bytes32 seed) external action(seed) {
        if (_changes.length == 0) return;
        uint256 index = _roll(_changes.length);
        bytes32 id = keccak256(abi.encode(_rollup, 0, _callOf(_changes[index]), 0, index));
        address sender = _oneIn(2) ? STRANGER : OWNER;
        if (!_tryAs(sender, _governor, 0, abi.encodeCall(Governor.cancel, (id)))) return;
        _check(sender == OWNER, "a stranger cancelled a change");
        _changes[index].isOpen = false;
        _count("changes cancelled");
    }

    function execute(bytes32 seed) external action(seed) {
        if (_changes.length == 0) return;
        uint256 index = _roll(_changes.length);
        if (_oneIn(2)) index = _roll(index + 1);
        Change storage change = _changes[index];
        // One overrule is all that a verifier allows, so it mostly waits for a veto.
        if (change.kind == Kind.Overrule && _vetoes[change.value] == 0 && !_oneIn(8)) return;
        if (!_try(_governor, abi.encodeCall(Governor.execute, (_rollup, 0, _callOf(change), 0, bytes32(index)))))
            return;
        _check(change.isOpen, "a change ran twice, or after it was cancelled");
        _check(block.timestamp >= change.scheduledAt + GOVERNANCE_DELAY, "a change took effect before its delay");
        _check(!_isClosed, "a change took effect after the end of the chain");
        change.isOpen = false;
        _apply(change);
        _count("changes executed");
    }

    function bypassGovernor(bytes32 seed) external action(seed) {
        address sender = [OWNER, OWNER, GUARDIAN, STRANGER][_roll(4)];
        bytes[] memory calls = new bytes[](1);
        calls[0] = _callOf(_anyChange());
        bytes memory data = _oneIn(3) ? abi.encodeCall(Rollup.multicall, (calls)) : calls[0];
        _check(!_tryAs(sender, _rollup, 0, data), "a change took effect without its delay");
    }

    function _checkGoverned() internal view {
        _checkTerm(Term.Stake);
        for (uint8 term = uint8(Term.EquivocationPenalty); term <= uint8(Term.ShortChallengePeriod); ++term) {
            _checkTerm(Term(term));
        }

        _check(address(ProofModule(_rollup).verifier()) == _verifiers[_verifier], "the verifier changed by itself");
    }

    function _apply(Change memory change) private {
        if (change.kind == Kind.Overrule) return _overrule(change.value);
        _check(_paying() == _proofs.length, "a change took effect while a veto kept users from leaving");
        uint256 unproven = _proposalAt(_proven).state.deposits;
        _check(
            unproven == _deposits.length || _deposits[unproven].queuedAt > change.scheduledAt,
            "a change overtook a message that was queued before it"
        );
        if (change.kind == Kind.SetTerm) _terms[change.term] = change.value;
        if (change.kind == Kind.SetVerifier) (_verifier, _overruled) = (change.value, 0);
        if (change.kind == Kind.SetGuardian) _guardian = address(uint160(change.value));
    }

    /// The other provers get a new challenge period for the proofs that the veto had stopped.
    function _overrule(uint256 prover) private {
        _check(_overruled == 0, "two provers of one verifier were overruled");
        _overruled = 1 << prover;
        if (_vetoes[prover] == 0) return;
        uint64 reopenedUntil = uint64(block.timestamp + _terms[Term.ChallengePeriod]);
        for (uint256 i = _vetoes[prover] - 1; i < _proofs.length; ++i) {
            if (_proofs[i].payableAt < reopenedUntil) _proofs[i].payableAt = reopenedUntil;
        }

        _vetoes[prover] = 0;
        _count("vetoes overruled");
    }

    function _anyChange() private returns (Change memory change) {
        change.scheduledAt = uint64(block.timestamp);
        change.isOpen = true;
        change.kind = _oneIn(2) ? (_oneIn(2) ? Kind.SetTerm : Kind.Overrule) : Kind(_roll(6));
        if (change.kind == Kind.SetTerm) {
            change.term = _oneIn(7) ? Term.Stake : Term(uint8(Term.EquivocationPenalty) + _roll(6));
            if (change.term == Term.Stake) change.value = uint128(1 + _roll(2 ether));
            else if (change.term == Term.ChallengePeriod) change.value = uint128(3 * SLOT + _roll(4 * SLOT));
            else change.value = uint128(_roll(change.term == Term.ShortChallengePeriod ? 3 * SLOT : 5000));
        } else if (change.kind == Kind.SetGuardian) {
            change.value = uint128(uint160(_oneIn(2) ? GUARDIAN : STRANGER));
        } else if (change.kind == Kind.Overrule && _vetoes[0] + _vetoes[1] != 0) {
            change.value = _vetoes[0] != 0 ? 0 : 1;
        } else {
            change.value = uint128(_roll(2));
        }
    }

    function _callOf(Change memory change) private view returns (bytes memory) {
        if (change.kind == Kind.SetTerm) return abi.encodeCall(GovernanceModule.setTerm, (change.term, change.value));
        if (change.kind == Kind.SetVerifier)
            return abi.encodeCall(GovernanceModule.setVerifier, (IProofVerifier(_verifiers[change.value])));
        if (change.kind == Kind.SetGuardian)
            return abi.encodeCall(GovernanceModule.setGuardian, (address(uint160(change.value))));
        if (change.kind == Kind.UpgradeCore) return abi.encodeCall(GovernanceModule.upgradeCore, (_coreCode, ""));
        if (change.kind == Kind.UpgradePortal) return abi.encodeCall(GovernanceModule.upgradePortal, (_portalCode, ""));
        return abi.encodeCall(GovernanceModule.overrule, (_provers[change.value]));
    }

    function _checkTerm(Term term) private view {
        _check(GovernanceModule(_rollup).term(term) == _terms[term], "a term changed by itself");
    }
}
