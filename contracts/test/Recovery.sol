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
/// They revoke a false proof, and without a standby any vetoed one. The rule has one exception: that is needed again
/// before a good proof has come that has all messages queued until the last revocation. There the rule demands that
/// the council may act, and that the chain can be closed.
abstract contract Recovery is GovernanceActions {
    /// Takes a recovery back, and says how it went.
    error Recovered(bytes32 outcome);

    /// Enough for an exit, a new registration, a prune and a take-over, one after the other.
    uint256 internal constant MOST_SLOTS = 120;
    uint256 internal constant USER = 1;
    bytes32 private constant EARLY = "recoveries in the short period";

    /// The validator that does not help; VALIDATORS for none.
    uint256 internal _faulty = DISHONEST;

    function tryRecovery(bytes32 seed) external action(seed) {
        _rehearse(abi.encodeCall(this.recover, ()));
    }

    /// Always reverts: with Recovered, or with the rule that is broken.
    function recover() external {
        _isRecovering = true;
        _warp(block.timestamp + 1);
        if (_mayCouncilAct() && _oneIn(2)) _mendAfterSchedule();
        bytes32 outcome = _firstFalse == 0 ? _outlastVetoes() : _revokeFalseProof();
        // The provers may be lost for good.
        bool byStandby = _standby != NO_VERIFIER && _oneIn(6);
        bool isUnanimous = !byStandby && _oneIn(3);
        _proveNewState(true, byStandby, isUnanimous ? ALL_PROVERS : ENOUGH);
        if (_isVetoed()) outcome = _freeProofs(byStandby);
        _proveWithdrawal();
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
            _revokeHeld(_vetoFinalAt());
            if (!_oneIn(3)) {
                _proveNewState(true, false, ENOUGH);
                _proveAtTip();
                _veto(_proverAt(_verifier, HONEST_PLACE), _proven);
            }
        }

        _withdrawEverything();
    }

    /// Makes a call that ends in Recovered, and leaves the state as it was.
    function _rehearse(bytes memory data) internal {
        if (_isClosed) return;
        (uint256 time, uint256 number) = (block.timestamp, block.number);
        // solhint-disable-next-line avoid-low-level-calls
        (, bytes memory answer) = address(this).call(data);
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

    /// The standby upholds what is true, and may refute the first false proof. Else the close delay passes.
    function _revokeFalseProof() internal returns (bytes32) {
        _reach(_falsePayableAt);
        uint256 index = _proofOf(_firstFalse);
        bool hasStandby = _standby != NO_VERIFIER;
        if (hasStandby && _paying < index) _judge(index - 1, true, _standby, ENOUGH);
        _closeUnlessRevocable();
        bool isRefuted = hasStandby && _paying == index && _oneIn(2) && _judge(index, false, _standby, ENOUGH);
        _revokeHeld(isRefuted ? _now() : _vetoFinalAt());
        return isRefuted ? bytes32("recoveries by a refutation") : bytes32("recoveries by a revocation");
    }

    /// Gets a state proven that has a new deposit.
    /// @param withdraws Whether it has the new withdrawal too.
    /// @param signers Bitmap of the provers' places.
    function _proveNewState(bool withdraws, bool byStandby, uint256 signers) internal {
        _check(_deposit(USER, 1 ether), "no recovery: a deposit is refused");
        (uint256 deposits, uint256 provers) = (_deposits.length, byStandby ? _standby : _verifier);
        for (uint256 slots; _proposalAt(_proven).state.deposits < deposits; ++slots) {
            _check(slots < MOST_SLOTS, "no recovery: no new checkpoint gets proven");
            _nextTurn();
            _beginSlot();
            bool isPosted = _lastGood() == _tip() && _proposalAt(_tip()).state.deposits >= deposits;
            if (isPosted || _postNewState(withdraws, provers, signers))
                _submitProof(_pending, _proposalAt(_pending).attesters, provers, signers);
        }
    }

    /// What else happens in a slot of a recovery.
    function _beginSlot() internal virtual;

    function _proveWithdrawal() internal {
        _check(_proposeOutput(_proven), "no recovery: the new state gets no output");
        _check(_prove(FRESH, Portal(payable(_portal)).nextOutputIndex() - 1), "no recovery: no withdrawal is proven");
    }

    function _registerAll() internal {
        for (uint256 v; v < VALIDATORS; ++v) {
            if (v == _faulty) continue;
            _withdrawStake(v);
            if (_validators[v].deposit == 0) _register(v, address(this), _terms[Term.Stake]);
        }
    }

    /// Version 3's portal cannot delete its outputs, so the council replaces it first.
    function _revokeHeld(Moment memory due) private {
        if (!_isPortalNew)
            _check(_changeAsCouncil(_changeOf(Kind.UpgradePortal, 0), _council), "no recovery: the old portal stays");
        _reach(due);
        _check(_revoke(_lastPaying()), "no recovery: a vetoed proof is not revoked");
        _warp(block.timestamp + 1);
    }

    function _closeUnlessRevocable() private {
        (, bool mayAct) = GovernanceModule(_rollup).council();
        _check(mayAct, "no recovery: the council cannot act under a veto");
        if (_isRevocable()) return;
        _reach(_vetoFinalAt());
        _revoke(_lastPaying());
        _waitAndClose();
        revert Recovered("no second revocation");
    }

    /// Without a standby a veto holds every later proof, until a revocation takes it away.
    function _outlastVetoes() private returns (bytes32) {
        if (_standby != NO_VERIFIER || _vetoesUpTo(_proofs.length) == 0) return "recoveries";
        _proveNewState(false, false, ENOUGH);
        _closeUnlessRevocable();
        _revokeHeld(_vetoFinalAt());
        return "recoveries without a standby";
    }

    /// The standby decides a lone veto without a cause. Against more, the council names other provers first.
    /// @param areJudgesLost Whether the standby is the former provers, who are gone.
    function _freeProofs(bool areJudgesLost) private returns (bytes32) {
        bool needsCouncil = areJudgesLost || _vetoesUpTo(_proofs.length) > 1;
        if (needsCouncil) _changeAsCouncil(_changeOf(Kind.SetVerifier, SPARE), _council);
        _judge(_proofs.length - 1, true, _standby, ENOUGH);
        _check(!_isVetoed(), "no recovery: a veto without a cause stays");
        return needsCouncil ? bytes32("recoveries by the council") : bytes32("recoveries by a verdict");
    }

    /// Locks and posts a checkpoint with all deposits, above the last one that is good.
    /// @param provers The verifier whose provers object to a wrong checkpoint.
    function _postNewState(bool withdraws, uint256 provers, uint256 signers) private returns (bool) {
        uint8 honest = _honestMembers();
        if (!_isQuorum(honest, _slot())) {
            _registerAll();
            return false;
        }

        uint256 good = _lastGood();
        if (good != _tip() && provers != _verifier && !_isStandbyDue()) return false;
        uint256 id = _addProposal(_chain[good].id, _stateAfter(good, withdraws), true, 1);
        _proposals[id].attesters = _proposals[id].voters = honest;
        _check(good == _tip() || _drop(good + 1, id, provers, signers), "no recovery: a wrong checkpoint stays");
        if (_postLate(id, Blobs.Locked)) return true;
        _check(_slot() <= _calledUntil, "no recovery: a call or the ring keeps a locked checkpoint out");
        return false;
    }

    function _stateAfter(uint256 number, bool withdraws) private returns (State memory state) {
        state = _proposalAt(number).state;
        _consume(state, _deposits.length);
        if (!withdraws || _has(state.withdrawals, FRESH)) return state;
        state.balances[USER] -= _withdrawalAt(FRESH, USER, 1 ether).value;
        state.withdrawals |= uint16(1 << FRESH);
    }

    /// Bitmap of validators, of the current committee.
    function _honestMembers() private view returns (uint8 honest) {
        bytes memory members = _committeeOf(_slot()).members;
        for (uint256 i; i < members.length; ++i) {
            if (uint8(members[i]) != _faulty) honest |= uint8(1 << uint8(members[i]));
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
}
