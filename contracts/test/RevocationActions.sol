// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ProofModule} from "../src/ProofModule.sol";
import {FundActions} from "./FundActions.sol";

/// A veto stands for the close delay. The proofs under it are revoked, and a new chain gets their numbers.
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
        // Sometimes nobody revokes.
        bool revokes = !_oneIn(10);
        uint256 due = revokes ? _vetoFinalAt() : _vetoClosesAt();
        if (block.timestamp + 1 < due) {
            _warp(due - 1);
            _settleVeto(revokes);
        }

        _warp(block.timestamp + 1);
        _settleVeto(revokes);
    }

    /// @param number Of the checkpoint that the call names as the last one to stay.
    function _revoke(uint256 number) internal returns (bool) {
        if (!_try(_rollup, abi.encodeCall(ProofModule.revokeProofs, (_checkpoint(number))))) return false;
        _check(_isRevocable(), "a revocation without a veto, after the end, or twice for one proof or message");
        _check(block.timestamp >= _vetoFinalAt(), "proofs were revoked under a young veto");
        _check(block.timestamp >= _reopenedUntil, "proofs were revoked while an overruled one could be challenged");
        _check(number == _lastPaying(), "the chain went back to a wrong checkpoint");
        _count(_firstFalse == 0 ? bytes32("true proofs revoked") : bytes32("false proofs revoked"));
        _forgetVetoedProofs();
        _revokeWithdrawalsAbove(number);
        _checkChain();
        _checkPayments();
        return true;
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
