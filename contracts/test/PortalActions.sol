// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Portal} from "../src/Portal.sol";
import {ProofModule} from "../src/ProofModule.sol";
import {ProofActions} from "./ProofActions.sol";
import {Tries} from "./Tries.sol";

/// Withdrawals, and the claims and refunds after the end of the chain.
abstract contract PortalActions is ProofActions {
    struct ProvenWithdrawal {
        /// Of the checkpoint; zero while the withdrawal is not proven.
        uint64 number;
        uint64 time;
    }

    /// False while the portal has the code of version 3.
    bool internal _isPortalNew = true;
    /// The proposal of each index that an output ever had.
    uint256[] private _outputs;
    /// The index of the output that came last. Those above it are deleted.
    uint256 private _newestOutput;
    /// Bitmap of the withdrawals whose last proof is against a revoked state.
    uint256 internal _revoked;
    ProvenWithdrawal[WITHDRAWALS] private _provenWithdrawals;
    /// Bitmaps of withdrawals, and of users.
    uint256 private _everProven;
    uint256 private _everPaid;
    uint256 private _claimed;
    /// Wei.
    uint256 private _paidOut;
    uint256 private _donated;

    function proposeOutput(bytes32 seed) external action(seed) {
        uint256 number = _oneIn(3) ? _recent(_pending + 1, 8) : (_oneIn(2) ? _proven : _lastPaying());
        if (number != 0 && _proposeOutput(number)) _count("outputs");
    }

    /// Mostly proves a withdrawal that waits for it. Others are proven already, or are not in the output's state.
    function proveWithdrawal(bytes32 seed) external action(seed) {
        if (_outputs.length != 0) _proveAny(_recent(_oneIn(4) ? _outputs.length : _newestOutput + 1, 2));
    }

    function finalizeWithdrawal(bytes32 seed) external action(seed) {
        uint256 index = _pick(_revoked != 0 && _oneIn(2) ? _revoked : _everProven & ~_everPaid, _everProven);
        uint256 number = _provenWithdrawals[index].number;
        if (_finalize(index)) _count("withdrawals paid");
        else if (_has(_everPaid, index)) _count("second payments rejected");
        else if (index == MINTING && number != 0) _count("calls of the rollup rejected");
        else if (_has(_revoked, index)) _countRevokedPayment(number);
        else if (number > _lastPaying()) _count("vetoed payments rejected");
        else if (number != 0 && block.timestamp < _pausedUntil) _count("paused payments rejected");
    }

    /// Asks for a withdrawal's ether at another address. The model's target refuses it or not.
    function redirectWithdrawal(bytes32 seed) external action(seed) {
        uint256 index = _pick(_everProven & ~_everPaid, _everProven);
        uint256 user = _oneIn(6) ? _roll(USERS) : _withdrawals[index].user;
        bool refuses = !_oneIn(4);
        uint256 before = STRANGER.balance;
        _payee.setRefuses(refuses);
        bytes memory data = abi.encodeCall(Portal.redirectWithdrawal, (_transactionOf(index), STRANGER));
        bool done = _tryAs(_users[user], _portal, 0, data);
        _payee.setRefuses(false);
        if (!done) return;
        _check(user == _withdrawals[index].user, "a stranger redirected a withdrawal");
        _check(refuses, "a withdrawal was redirected from a target that accepts it");
        _recordWithdrawal(index, STRANGER.balance - before);
        _count("withdrawals redirected");
    }

    function claimBalance(bytes32 seed) external action(seed) {
        if (_claim(_roll(USERS), _claimedState())) _count("balances paid");
    }

    function refundDeposit(bytes32 seed) external action(seed) {
        if (_deposits.length == 0) return;
        uint256 index = _recent(_deposits.length, 6);
        uint256 user = _oneIn(8) ? _roll(USERS) : _deposits[index].user;
        if (_refund(index, user, _claimedState())) _count("deposits refunded");
    }

    function donate(bytes32 seed) external action(seed) {
        uint256 amount = _roll(1 ether);
        if (_tryAs(STRANGER, _portal, amount, abi.encodeCall(Portal.donateETH, ()))) _donated += amount;
    }

    /// Ends the chain and asks for everything that its last state owes. All of it must be paid, and nothing be left.
    function _withdrawEverything() internal {
        _waitAndClose();
        _finalizeRevoked();
        uint256 last = _lastPaying();
        State memory state = _proposalAt(last).state;
        for (uint256 i = state.deposits; i < _deposits.length; ++i) {
            _check(_deposits[i].isRefunded || _refund(i, _deposits[i].user, last), "a deposit is stuck");
        }

        for (uint256 user; user < USERS && last != 0; ++user) {
            _check(_has(_claimed, user) || _claim(user, last), "a balance is stuck");
        }

        uint256 owed = state.withdrawals & ~_everPaid & ~(1 << MINTING);
        if (owed != 0) _proposeOutput(last);
        for (uint256 i; owed >> i != 0; ++i) {
            if (_has(owed, i)) _prove(i, Portal(payable(_portal)).nextOutputIndex() - 1);
        }

        _warp(block.timestamp + WITHDRAWAL_DELAY);
        for (uint256 i; owed >> i != 0; ++i) _check(!_has(owed, i) || _finalize(i), "a withdrawal is stuck");
        _check(_portal.balance == _donated, "the portal holds ether that nobody can get");
    }

    function _checkPortal() internal view {
        uint256 held = _portal.balance;
        _check(_deposited + _donated == _paidOut + held, "the portal's ether in is not ether out plus ether held");
        (bool isEnded, uint256 last) = ProofModule(_rollup).ended();
        _check(_finalized == 0 || last >= _proofs[_finalized - 1].to, "a finalized checkpoint is held");
        _check(isEnded == _isClosed && last == _lastPaying(), "the chain would end at a wrong checkpoint");
        _checkOutputs();
    }

    /// New code must know what the old code has proven and paid. A proof against a revoked state is none.
    function _checkPayments() internal view {
        Portal portal = Portal(payable(_portal));
        for (uint256 i; _everProven >> i != 0; ++i) {
            if (!_has(_everProven, i)) continue;
            bytes32 id = portal.hashOf(_transactionOf(i));
            bool isRevoked = _has(_revoked, i);
            _check(!isRevoked || _isDelayedUntil(id, 0), "the portal keeps a proof against a revoked state");
            _check(
                portal.finalizedWithdrawals(id) == _has(_everPaid, i) &&
                    (isRevoked || _isDelayedUntil(id, _provenWithdrawals[i].time + WITHDRAWAL_DELAY)),
                "the portal forgot a proof or a payment"
            );
        }
    }

    function _revokeWithdrawalsAbove(uint256 kept) internal {
        for (uint256 i; _everProven >> i != 0; ++i) {
            if (_provenWithdrawals[i].number > kept) _revoked |= 1 << i;
        }
    }

    /// Asks for every withdrawal whose proof is revoked. A payment is a violation.
    function _finalizeRevoked() internal {
        for (uint256 i; _revoked >> i != 0; ++i) {
            if (_has(_revoked, i)) _finalize(i);
        }
    }

    /// Proves a withdrawal against the proven tip, if it can.
    function _proveAtTip() internal {
        _proposeOutput(_proven);
        if (_outputs.length != 0) _proveAny(_newestOutput);
    }

    function _proposeOutput(uint256 number) internal returns (bool) {
        _checkOutputs();
        bytes[] memory proof = _accountProof(_proposalAt(number).state, PASSER);
        Portal portal = Portal(payable(_portal));
        bytes memory header = _header(_chain[number].id);
        if (!_try(_portal, abi.encodeCall(portal.proposeOutput, (number, _checkpoint(number), header, proof))))
            return false;
        _check(number <= _proven, "an output of a checkpoint that is not proven");
        uint256 index = portal.nextOutputIndex() - 1;
        if (index == _outputs.length) _outputs.push();
        (_outputs[index], _newestOutput) = (_chain[number].id, index);
        return true;
    }

    function _prove(uint256 index, uint256 output) internal returns (bool) {
        uint256 id = _outputs[output];
        Proposal storage p = _proposals[id];
        uint256 recorded = p.state.withdrawals;
        bytes memory data = abi.encodeCall(
            Portal.proveWithdrawalTransaction,
            (
                _transactionOf(index),
                output,
                Portal.OutputRootProof(0, p.stateRoot, _storageRoot(recorded), _blockHash(id)),
                Tries.proof(_storageNode(recorded), Tries.flagLeaf(_withdrawals[index].key))
            )
        );
        if (!_try(_portal, data)) return false;
        _check(_has(recorded, index), "a withdrawal was proven that is not in the state");
        _check(_isOnChain(id), "a withdrawal was proven against a revoked output");
        ProvenWithdrawal memory first = _provenWithdrawals[index];
        bool isPayable = first.number != 0 && !_has(_revoked, index) && first.number <= _lastPaying();
        uint64 time = _isPortalNew && isPayable ? first.time : uint64(block.timestamp);
        _provenWithdrawals[index] = ProvenWithdrawal(p.number, time);
        _everProven |= 1 << index;
        if (_has(_revoked, index)) _count("revoked withdrawals proven again");
        _revoked &= ~(1 << index);
        return true;
    }

    function _finalize(uint256 index) internal returns (bool) {
        bytes memory data = abi.encodeCall(Portal.finalizeWithdrawalTransaction, (_transactionOf(index)));
        (bool done, uint256 amount) = _collect(STRANGER, _portal, data);
        if (done) _recordWithdrawal(index, amount);
        return done;
    }

    function _proveAny(uint256 output) private {
        uint256 recorded = _proposals[_outputs[output]].state.withdrawals;
        if (_prove(_pick(recorded & (~_everProven | _revoked), recorded), output)) _count("withdrawals proven");
    }

    /// A refusal counts only where the new chain's checkpoint of that number would pay.
    function _countRevokedPayment(uint256 number) private {
        if (number > _lastPaying() || block.timestamp < _pausedUntil) return;
        if (_isPast(_proofs[_proofOf(number)].payableAt)) _count("revoked payments rejected");
    }

    /// No output comes back when the new chain reaches its number.
    function _checkOutputs() private view {
        if (_revocations.length == 0) return;
        uint256 count = Portal(payable(_portal)).nextOutputIndex();
        _check(count == 0 || _isOnChain(_outputs[count - 1]), "the portal offers a revoked output");
    }

    function _isDelayedUntil(bytes32 id, uint256 time) private view returns (bool) {
        try Portal(payable(_portal)).waitsOf(id) returns (Portal.Waits memory waits) {
            return waits.delayedUntil == time;
        } catch {
            return false;
        }
    }

    function _recordWithdrawal(uint256 index, uint256 amount) private {
        ProvenWithdrawal storage proven = _provenWithdrawals[index];
        _check(index != MINTING, "a withdrawal called the rollup");
        _check(proven.number != 0, "a withdrawal was paid without a proof");
        _check(!_has(_revoked, index), "a withdrawal was paid with a proof against a revoked state");
        _check(block.timestamp >= proven.time + WITHDRAWAL_DELAY, "a withdrawal was paid before its delay");
        _check(!_has(_everPaid, index), "a withdrawal was paid twice");
        _everPaid |= 1 << index;
        _recordPayment(proven.number, amount, _withdrawals[index].value);
        if (_revocations.length != 0 && proven.number > _revocations[0].kept) _count("withdrawals of a new chain paid");
    }

    function _claim(uint256 user, uint256 number) private returns (bool) {
        State memory state = _proposalAt(number).state;
        bytes memory data = abi.encodeCall(
            Portal.claimBalance,
            (address(_payee), _checkpoint(number), _header(_chain[number].id), _accountProof(state, user))
        );
        (bool done, uint256 amount) = _collect(_users[user], _portal, data);
        if (!done) return false;
        _check(_isClosed && number == _lastPaying(), "a balance was paid under another state than the last");
        _check(!_has(_claimed, user), "a balance was paid twice");
        _claimed |= 1 << user;
        _recordPayment(number, amount, state.balances[user]);
        return true;
    }

    function _refund(uint256 index, uint256 user, uint256 number) private returns (bool) {
        Deposit storage queued = _deposits[index];
        bytes memory data = abi.encodeCall(
            Portal.refundDeposit,
            (address(_payee), _checkpoint(number), index + 1, _l2Accounts[queued.user], queued.value, DEPOSIT_GAS, "")
        );
        (bool done, uint256 amount) = _collect(_users[user], _portal, data);
        if (!done) return false;
        _check(_isClosed && number == _lastPaying(), "a deposit was refunded under another state than the last");
        _check(index >= _proposalAt(number).state.deposits, "a deposit was refunded that the L2 has");
        _check(user == queued.user, "a deposit was refunded to a stranger");
        _check(!queued.isRefunded, "a deposit was refunded twice");
        queued.isRefunded = true;
        _recordPayment(number, amount, uint128(queued.value));
        return true;
    }

    function _recordPayment(uint256 number, uint256 amount, uint256 owed) private {
        _check(amount <= owed, "more was paid than is owed");
        _check(amount == owed, "less was paid than is owed");
        _payUnder(number);
        _paidOut += amount;
    }

    /// The checkpoint that a claim names: mostly the right one, else a vetoed or an older one.
    function _claimedState() private returns (uint256) {
        return _oneIn(4) ? _recent(_proven + 1, _oneIn(2) ? 1 : 8) : _lastPaying();
    }

    /// A withdrawal: mostly of the first bitmap, else of the second, and sometimes any.
    function _pick(uint256 first, uint256 second) private returns (uint256 index) {
        uint256 choices = first == 0 || _oneIn(4) ? second : first;
        index = _roll(WITHDRAWALS);
        if (choices == 0 || _oneIn(12)) return index;
        while (!_has(choices, index)) index = (index + 1) % WITHDRAWALS;
    }
}
