// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {BridgedToken} from "../src/BridgedToken.sol";
import {Checkpoint} from "../src/Checkpoint.sol";
import {L1StandardBridge} from "../src/L1StandardBridge.sol";
import {L2StandardBridge} from "../src/L2StandardBridge.sol";
import {MessagePasser} from "../src/MessagePasser.sol";
import {ProofModule} from "../src/ProofModule.sol";
import {StandardBridge} from "../src/StandardBridge.sol";
import {ExitActions} from "./ExitActions.sol";

/// Users bridge ether and tokens in both directions, and get back what the L2 never saw.
contract BridgeHandler is ExitActions {
    /// The messages to the L2 that it has consumed.
    uint256 private _consumed;
    bool private _isClosed;

    /// Makes a few moves. The payee refuses ether in some of them.
    function act(bytes32 seed) external action(seed) {
        _payee.setRefuses(_oneIn(2));
        if (_l1Bridge.balance != 0) _collectOwed();
        for (uint256 i; i < 2; ++i) {
            uint256 choice = _roll(12);
            if (choice < 3) _bridgeIn();
            else if (choice < 5) _isClosed ? _refund() : _relayIn();
            else if (choice < 7) _bridgeOut();
            else if (choice < 9) _relayOut();
            else if (choice == 9) _oneIn(2) ? _collectOwed() : _moveTokens();
            else if (choice == 10) _intrude();
            else if (_slot() > 90) _close();
        }

        if (_isClosed || _oneIn(8)) _claimTokens(_isClosed);
        if (_oneIn(4)) _withdrawFees();
    }

    function _close() private {
        if (_try(_rollup, abi.encodeCall(ProofModule.close, ()))) _isClosed = true;
    }

    function _bridgeIn() private {
        (address to, uint256 amount) = (_anyUser(), _roll(10 ether));
        address remote = _l2Tokens[_oneIn(6) ? 1 : 0];
        uint256 choice = _roll(8);
        bytes memory data;
        if (choice == 0) data = abi.encodeCall(L1StandardBridge.depositETH, (0, ""));
        else if (choice == 1) data = abi.encodeCall(L1StandardBridge.depositETHTo, (to, 0, ""));
        else if (choice == 2) data = abi.encodeCall(L1StandardBridge.depositERC20, (_l1Token, remote, amount, 0, ""));
        else if (choice == 3)
            data = abi.encodeCall(L1StandardBridge.depositERC20To, (_l1Token, remote, to, amount, 0, ""));
        else data = _standardCall(choice - 4, _l1Token, remote, amount);
        if (_transact(_anyUser(), _l1Bridge, choice % 4 < 2 ? amount : 0, data)) _count("bridge deposits");
    }

    function _bridgeOut() private {
        (address user, address token) = (_anyUser(), _l2Tokens[0]);
        uint256 choice = _roll(6);
        // Sometimes more than the user has.
        uint256 amount = _roll(choice < 2 ? 10 ether : (BridgedToken(token).balanceOf(user) * 5) / 4 + 1);
        bytes memory data;
        if (choice < 4) data = _standardCall(choice, token, _l1Token, amount);
        else if (choice == 4) data = abi.encodeCall(L2StandardBridge.withdraw, (token, amount, 0, ""));
        else data = abi.encodeCall(L2StandardBridge.withdrawTo, (token, _anyUser(), amount, 0, ""));
        _transact(user, _l2Bridge, choice < 2 ? amount : 0, data);
    }

    /// @param choice Of the functions that both ends have. The first two are for ether.
    function _standardCall(uint256 choice, address local, address remote, uint256 sum) private returns (bytes memory) {
        if (choice == 0) return abi.encodeCall(StandardBridge.bridgeETH, (0, ""));
        if (choice == 1) return abi.encodeCall(StandardBridge.bridgeETHTo, (_users[_roll(2)], 0, ""));
        if (choice == 2) return abi.encodeCall(StandardBridge.bridgeERC20, (local, remote, sum, 0, ""));
        return abi.encodeCall(StandardBridge.bridgeERC20To, (local, remote, _anyUser(), sum, 0, ""));
    }

    function _relayIn() private {
        if (_consumed == _toL2.length) return;
        uint256 sent = _toL1.length;
        _check(_deliverToL2(_toL2[_consumed++]), "the L2's end lost a deposit");
        if (_toL1.length != sent) _count("bridge deposits returned");
    }

    function _relayOut() private {
        Message storage message = _toL1[_recent(_toL1.length, 3)];
        if (message.isDone) return;
        bool isGenuine = message.sender == _l2Bridge;
        bool done = _deliverToL1(message);
        _check(isGenuine || !done, "the bridge obeyed a user's message");
        _check(done || !isGenuine, "the bridge refused a withdrawal");
        if (done) _count("bridge withdrawals");
    }

    function _refund() private {
        if (_consumed == _toL2.length) return;
        // The rollup has consumed none, so the model leaves out those that it has delivered.
        uint256 index = _consumed + _roll(_toL2.length - _consumed);
        Message storage message = _toL2[index];
        address from = address(uint160(_argument(message.data, _isOfTokens(message.data) ? 2 : 0)));
        address sender = _anyUser();
        bytes memory data = _isOfTokens(message.data) ? _tokenRefund(index, from) : _etherRefund(index, from);
        if (!_tryAs(sender, _l1Bridge, 0, data)) return;
        _check(!message.isDone, "a bridge deposit was refunded twice");
        _check(sender == from || bytes4(data) != L1StandardBridge.refundETHTo.selector, "a stranger took a refund");
        _finish(message);
        _count("bridge deposits refunded");
    }

    function _collectOwed() private {
        uint256 owed = _l1Bridge.balance;
        (address sender, address to) = (_anyUser(), _anyUser());
        bytes memory data = abi.encodeCall(L1StandardBridge.collect, (address(0), to));
        if (_oneIn(2)) (to, data) = (_users[0], abi.encodeCall(L1StandardBridge.collectFor, (address(0), _users[0])));
        uint256 before = to.balance;
        if (!_tryAs(sender, _l1Bridge, 0, data)) return;
        _check(to.balance == before + owed && (sender == _users[0] || to == _users[0]), "a claim went astray");
        _count("bridge claims collected");
    }

    function _moveTokens() private {
        (address from, address spender, address token) = (_anyUser(), _anyUser(), _l2Tokens[0]);
        uint256 amount = _roll(BridgedToken(token).balanceOf(from) + 1);
        _tryAs(from, token, 0, abi.encodeCall(BridgedToken.approve, (spender, amount / 2)));
        bytes memory data = abi.encodeCall(BridgedToken.transferFrom, (from, spender, amount / 2 + 1));
        _check(!_tryAs(spender, token, 0, data), "more tokens were taken than were allowed");
        _tryAs(from, token, 0, abi.encodeCall(BridgedToken.transfer, (spender, amount)));
    }

    /// A user calls what only a bridge may, or sends a bridge's message from the L2.
    function _intrude() private {
        (address user, address token) = (_anyUser(), _l2Tokens[0]);
        bytes memory data = abi.encodeCall(StandardBridge.finalizeBridgeERC20, (_l1Token, token, user, user, 0, ""));
        uint256 choice = _roll(10);
        if (choice > 7) {
            _transact(user, PASSER, 0, abi.encodeCall(MessagePasser.initiateWithdrawal, (_l1Bridge, 0, data)));
            return;
        }

        address to = choice < 2 ? (_oneIn(2) ? _l1Bridge : _l2Bridge) : (choice < 4 ? _l1Bridge : _l2Bridge);
        if (choice == 1) data = abi.encodeCall(StandardBridge.finalizeBridgeETH, (user, user, 0, ""));
        else if (choice == 2) data = abi.encodeCall(L1StandardBridge.open, ());
        else if (choice == 3) data = abi.encodeCall(L1StandardBridge.pay, (_l1Token, user, 0));
        else if (choice == 4) data = abi.encodeCall(L2StandardBridge.pay, (user, 0));
        else if (choice == 5) data = abi.encodeCall(L2StandardBridge.mint, (token, _l1Token, user, 1));
        else if (choice == 6) (to, data) = (token, abi.encodeCall(BridgedToken.mint, (user, 1)));
        else if (choice == 7) (to, data) = (token, abi.encodeCall(BridgedToken.burn, (user, 0)));
        _check(!_tryAs(user, to, 0, data), "a user called a function of the bridges' own");
    }

    function _etherRefund(uint256 index, address from) private returns (bytes memory) {
        Message storage m = _toL2[index];
        address to = address(uint160(_argument(m.data, 1)));
        Checkpoint memory genesis;
        if (_oneIn(2))
            return abi.encodeCall(L1StandardBridge.refundETH, (genesis, index + 1, m.gasLimit, from, to, m.value, ""));
        return abi.encodeCall(L1StandardBridge.refundETHTo, (genesis, index + 1, m.gasLimit, OWNER, to, m.value, ""));
    }

    function _tokenRefund(uint256 index, address from) private view returns (bytes memory) {
        bytes memory data = _toL2[index].data;
        Checkpoint memory genesis;
        return
            abi.encodeCall(
                L1StandardBridge.refundDeposit,
                (
                    genesis,
                    index + 1,
                    _toL2[index].gasLimit,
                    _l1Token,
                    address(uint160(_argument(data, 0))),
                    from,
                    address(uint160(_argument(data, 3))),
                    _argument(data, 4),
                    ""
                )
            );
    }

    function _anyUser() private returns (address) {
        return _users[_roll(_users.length)];
    }
}
