// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {GovernanceModule} from "../src/GovernanceModule.sol";
import {Portal} from "../src/Portal.sol";
import {Term} from "../src/Term.sol";
import {GovernanceActions} from "./GovernanceActions.sol";
import {VM} from "./IVm.sol";

/// The rule of liveness: from every state of an open chain, the honest parties get a new withdrawal paid without
/// `close`. They are the honest validators, a threshold of the provers or of the standby, the owner and the council.
/// All others do nothing more, and lift no veto.
/// After a false proof they revoke it. The rule has one exception: a false proof after a revocation, before a good
/// proof has come that has all messages queued until then. There the rule demands that the council may act, and that
/// the chain can be closed.
abstract contract Recovery is GovernanceActions {
    /// Takes a recovery back, and says how it went.
    error Recovered(bytes32 outcome);

    /// Enough for an exit, a new registration, a prune and a take-over, one after the other.
    uint256 private constant MOST_SLOTS = 120;
    uint256 private constant USER = 1;
    bytes32 private constant EARLY = "recoveries in the short period";

    /// Runs a recovery, and leaves the state as it was.
    function tryRecovery(bytes32 seed) external action(seed) {
        if (_isClosed) return;
        (uint256 time, uint256 number) = (block.timestamp, block.number);
        // solhint-disable-next-line avoid-low-level-calls
        (, bytes memory answer) = address(this).call(abi.encodeCall(this.recover, ()));
        bytes32 outcome;
        bool hasRecovered = bytes4(answer) == Recovered.selector;
        assembly ("memory-safe") {
            if iszero(hasRecovered) {
                revert(add(answer, 32), mload(answer))
            }
            outcome := mload(add(answer, 36))
        }

        VM.warp(time);
        VM.roll(number);
        _count(outcome);
    }

    /// Always reverts: with Recovered, or with the rule that is broken.
    function recover() external {
        _isRecovering = true;
        _warp(block.timestamp + 1);
        if (_mayCouncilAct() && _oneIn(2)) _mendAfterSchedule();
        bytes32 outcome = _firstFalse == 0 ? _liftVetoes(_proofs.length) : _revokeFalseProof();
        // The provers may be lost for good.
        bool byStandby = _standby != NO_VERIFIER && _oneIn(6);
        bool isUnanimous = !byStandby && _oneIn(3);
        _proveNewState(byStandby, isUnanimous ? ALL_PROVERS : ALL_PROVERS - 1);
        _check(_proposeOutput(_proven), "no recovery: the new state gets no output");
        _check(_prove(FRESH, Portal(payable(_portal)).nextOutputIndex() - 1), "no recovery: no withdrawal is proven");
        if (isUnanimous) {
            _warp(block.timestamp + _terms[Term.ShortChallengePeriod] + WITHDRAWAL_DELAY);
            if (_finalize(FRESH)) revert Recovered(outcome == "recoveries" ? EARLY : outcome);
        }

        _warp(block.timestamp + _terms[Term.ChallengePeriod] + MAX_PAUSE);
        _finalizeRevoked();
        _check(_finalize(FRESH), "no recovery: the new withdrawal is not paid");
        _tryUndoingMend();
        revert Recovered(byStandby ? bytes32("recoveries by the standby") : outcome);
    }

    /// Ends a run. A veto that stands sometimes leads to a revocation first, and then mostly to a second veto.
    function withdrawEverything() external {
        _isRecovering = true;
        _warp(block.timestamp + CLOSE_DELAY);
        if (_isRevocable() && _oneIn(2)) {
            _waitAndRevoke();
            if (!_oneIn(3)) {
                _proveNewState(false, ALL_PROVERS - 1);
                _proveAtTip();
                _veto(HONEST_PROVER, _proven);
            }
        }

        _withdrawEverything();
    }

    function _revokeFalseProof() private returns (bytes32) {
        _warp(block.timestamp + CLOSE_DELAY);
        (, bool mayAct) = GovernanceModule(_rollup).council();
        _check(mayAct, "no recovery: the council cannot act after a false proof");
        // A veto without a cause may hide a good proof that the chain can go back to.
        if (!_isRevocable()) _liftVetoes(_proofOf(_firstFalse));
        if (!_isRevocable()) {
            _warp(block.timestamp + CLOSE_DELAY);
            _revoke(_lastPaying());
            _waitAndClose();
            revert Recovered("no second revocation");
        }

        _waitAndRevoke();
        return "recoveries by a revocation";
    }

    /// Version 3's portal cannot delete its outputs, so the council replaces it first.
    function _waitAndRevoke() private {
        if (!_hasShare) {
            Change memory change;
            change.kind = Kind.UpgradePortal;
            _check(_changeAsCouncil(change, _council), "no recovery: the old portal stays");
        }

        if (block.timestamp < _vetoFinalAt()) _warp(_vetoFinalAt());
        if (block.timestamp < _reopenedUntil) _warp(_reopenedUntil);
        _check(_revoke(_lastPaying()), "no recovery: a vetoed proof is not revoked");
    }

    /// Gets a state with the new withdrawal proven.
    /// @param signers Bitmap of the provers' places.
    function _proveNewState(bool byStandby, uint256 signers) private {
        _check(_deposit(USER, 1 ether), "no recovery: a deposit is refused");
        for (uint256 slots; !_hasWithdrawal(_proven); ++slots) {
            _check(slots < MOST_SLOTS, "no recovery: no new checkpoint gets proven");
            _advance(byStandby, signers);
        }
    }

    /// The owner can overrule one prover of a verifier, and the council any.
    /// @param good The number of proofs that must pay afterwards.
    function _liftVetoes(uint256 good) private returns (bytes32 outcome) {
        outcome = "recoveries";
        while (_paying() < good) {
            Change memory change = _changeOf(Kind.Overrule);
            bool byOwner = _overruled == 0 && _mayVeto(change.value) && _oneIn(2);
            _check(
                byOwner ? _overruleByOwner(change) : _changeAsCouncil(change, _council),
                "no recovery: a veto without a cause stays"
            );
            outcome = byOwner ? bytes32("recoveries by the owner") : bytes32("recoveries by the council");
        }
    }

    /// What the honest parties do in one slot.
    /// @param signers Bitmap of the provers' places.
    function _advance(bool byStandby, uint256 signers) private {
        _nextTurn();
        if (!_hasWithdrawal(_tip()) && !_postWithdrawal(byStandby)) return;
        _submitProof(_pending, _proposalAt(_pending).attesters, byStandby ? _standby : _verifier, signers);
    }

    /// Locks and posts a checkpoint with the new withdrawal, above the last one that is good.
    function _postWithdrawal(bool byStandby) private returns (bool) {
        uint8 honest = _honestMembers();
        if (!_isQuorum(honest, _slot())) {
            _registerAll();
            return false;
        }

        uint256 good = _lastGood();
        if (good != _tip() && byStandby && !_isStandbyDue()) return false;
        State memory state = _proposalAt(good).state;
        _consume(state, _deposits.length);
        state.balances[USER] -= _withdrawalAt(FRESH, USER, 1 ether).value;
        state.withdrawals |= uint16(1 << FRESH);
        uint256 id = _addProposal(_chain[good].id, state, true, 1);
        _proposals[id].attesters = _proposals[id].voters = honest;
        _check(
            good == _tip() || _drop(good + 1, id, byStandby ? _standby : _verifier, ALL_PROVERS - 1),
            "no recovery: a wrong checkpoint stays"
        );
        if (_postLate(id, Blobs.Locked)) return true;
        _check(_slot() <= _calledUntil, "no recovery: a call or the ring keeps a locked checkpoint out");
        return false;
    }

    function _registerAll() private {
        for (uint256 v = DISHONEST + 1; v < VALIDATORS; ++v) {
            _withdrawStake(v);
            if (_validators[v].deposit == 0) _register(v, address(this), _terms[Term.Stake]);
        }
    }

    /// Bitmap of validators, of the current committee.
    function _honestMembers() private view returns (uint8 honest) {
        bytes memory members = _committeeOf(_slot()).members;
        for (uint256 i; i < members.length; ++i) {
            if (uint8(members[i]) != DISHONEST) honest |= uint8(1 << uint8(members[i]));
        }
    }

    /// The newest checkpoint that honest provers would prove.
    function _lastGood() private view returns (uint256 good) {
        good = _proven;
        for (uint256 number = _proven + 1; number <= _tip(); ++number) {
            if (_proposalAt(number).state.isFalse || _chain[number].blobs > Blobs.Repacked) break;
            if (!_chain[number].isInside) good = number;
        }
    }

    function _hasWithdrawal(uint256 number) private view returns (bool) {
        return _has(_proposalAt(number).state.withdrawals, FRESH);
    }
}
