// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ProofModule} from "../src/ProofModule.sol";
import {Revocation} from "../src/Revocation.sol";
import {FundActions} from "./FundActions.sol";

/// A proof is refuted, or held for the close delay. It is revoked with all later ones, and a new chain gets their
/// numbers.
abstract contract RevocationActions is FundActions {
    function revokeProofs(bytes32 seed) external action(seed) {
        _revoke(_oneIn(4) ? _recent(_pending + 1, 8) : _lastPaying());
    }

    /// Everything stops until a veto has stood for long enough. Where there is none, one sometimes hits a state that a
    /// withdrawal was just proven against.
    function outlastVeto(bytes32 seed) external action(seed) {
        if (_isClosed || _proven == 0 || _slot() < 30) return;
        if (!_isVetoed() && _revocations.length == 0 && _proposalAt(_proven).state.withdrawals != 0 && !_oneIn(3)) {
            _proveAtTip();
            _veto(_proverAt(_verifier, 1), _proven);
        } else if (_firstFalse == 0 && !_oneIn(3)) {
            return;
        }

        if (!_isVetoed()) return;
        if (_standby != NO_VERIFIER && _oneIn(3) && _judge(_paying, false, _standby, ENOUGH)) {
            _revoke(_lastPaying());
            return;
        }

        // Sometimes nobody revokes.
        bool revokes = !_oneIn(10);
        Moment memory due = revokes ? _vetoFinalAt() : _closesAt();
        if (!_isPast(due)) {
            _moveTo(_justBefore(due));
            _settleVeto(revokes);
        }

        _reach(due);
        _settleVeto(revokes);
    }

    /// @param number Of the checkpoint that the call names as the last one to stay.
    function _revoke(uint256 number) internal returns (bool) {
        if (!_try(_rollup, abi.encodeCall(ProofModule.revokeProofs, (_checkpoint(number))))) return false;
        _check(_isRevocable(), "a revocation without a veto, after the end, or twice for one proof or message");
        bool isEarly = !_isPast(_vetoFinalAt());
        _check(!isEarly || _proofs[_paying].isRefuted, "proofs were revoked under a young veto");
        _check(number == _lastPaying(), "the chain went back to a wrong checkpoint");
        _check(_paying >= _proofsPaid && _paying >= _finalized, "a proof was revoked that had paid or was finalized");
        _count(_isFalse(_paying) ? bytes32("false proofs revoked") : bytes32("true proofs revoked"));
        if (isEarly) _count("revocations at once");
        _forgetHeldProofs(number);
        _revokeWithdrawalsAbove(number);
        _checkChain();
        _checkPayments();
        return true;
    }

    /// Takes back all vetoes, and the proofs and checkpoints that they hold.
    function _forgetHeldProofs(uint256 kept) private {
        _isRolledBack[_proposalAt(kept + 1).slot] = true;
        while (_proofs.length > _paying) _proofs.pop();
        delete _vetoes;
        _revocations.push(Revocation(uint40(kept), uint64(block.number), uint64(block.timestamp)));
        _pending = _proven = kept;
        _queuedAtRevocation = _deposits.length;
        _provenAt = _now();
        // After a refutation a false proof can stay that is still in its challenge period.
        if (_firstFalse > kept) _firstFalse = 0;
    }

    /// Tries first what the rollup should mostly refuse.
    function _settleVeto(bool revokes) private {
        if (_isRevocable() || !revokes) _close();
        if (!revokes) return;
        _revoke(_recent(_pending + 1, 8));
        _revoke(_lastPaying());
        _close();
    }
}
