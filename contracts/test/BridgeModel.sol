// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Aliasing} from "../src/Aliasing.sol";
import {BridgedToken} from "../src/BridgedToken.sol";
import {InboxModule} from "../src/InboxModule.sol";
import {L1StandardBridge} from "../src/L1StandardBridge.sol";
import {L2StandardBridge} from "../src/L2StandardBridge.sol";
import {MessagePasser} from "../src/MessagePasser.sol";
import {StandardBridge} from "../src/StandardBridge.sol";
import {Deployment} from "./Deployment.sol";
import {IVm, VM} from "./IVm.sol";

/// Both ends of the token bridge in one EVM, on a rollup of their own that has no checkpoints. The model carries their
/// messages: it calls the L2's end as the inbox would, and L1's end in the portal's name, without a proof.
abstract contract BridgeModel is Deployment {
    struct Message {
        address sender;
        /// Whether it was delivered or refunded.
        bool isDone;
        uint64 gasLimit;
        uint256 value;
        bytes data;
    }

    address internal constant PASSER = 0x4200000000000000000000000000000000000016;
    address private constant DEPLOYER = 0x4e59b44847b379578588920cA78FbF26c0B4956C;

    address internal _l1Bridge;
    address internal _l2Bridge;
    address internal _l1Token;
    /// The token's side on the L2, and one of another token, which sends a deposit back.
    address[2] internal _l2Tokens;
    /// The same on both chains. The first is the payee.
    address[3] internal _users;
    Message[] internal _toL2;
    Message[] internal _toL1;
    /// Tokens in messages that are not done.
    uint256 private _underway;

    constructor() {
        VM.warp(GENESIS);
        VM.etch(PASSER, _deploy("MessagePasser", "").code);
        _l1Bridge = _deploy("L1StandardBridge", abi.encode(_rollup));
        bytes memory code = bytes.concat(_code(_pathOf("L2StandardBridge")), abi.encode(_l1Bridge));
        VM.prank(DEPLOYER, DEPLOYER);
        assembly ("memory-safe") {
            sstore(_l2Bridge.slot, create2(0, add(code, 32), mload(code), 0))
        }

        _check(_l2Bridge == L1StandardBridge(payable(_l1Bridge)).otherBridge(), "the ends do not know each other");
        _l1Token = _deploy("BridgedToken", abi.encode(address(0), "Token", "T", 18));
        _users = [address(_payee), address(0xd001), address(0xd002)];
        for (uint256 i; i < _users.length; ++i) {
            VM.deal(_users[i], 1e6 ether);
            BridgedToken(_l1Token).mint(_users[i], 1e6 ether);
            _tryAs(_users[i], _l1Token, 0, abi.encodeCall(BridgedToken.approve, (_l1Bridge, type(uint256).max)));
        }

        _l2Tokens[0] = _createToken(abi.encodeCall(L2StandardBridge.createOptimismMintableERC20, (_l1Token, "", "")));
        _l2Tokens[1] = _createToken(
            abi.encodeCall(L2StandardBridge.createOptimismMintableERC20WithDecimals, (STRANGER, "", "", 6))
        );
        _transact(STRANGER, _l2Bridge, 0, abi.encodeCall(L2StandardBridge.announce, ()));
        _check(_deliverToL1(_toL1[0]), "the bridge did not open");
    }

    /// Each token that L1 has locked is on the L2 or on its way, and the bridge holds all that it owes.
    function checkAll() external view {
        L1StandardBridge bridge = L1StandardBridge(payable(_l1Bridge));
        uint256 locked = bridge.deposits(_l1Token, _l2Tokens[0]) + bridge.deposits(_l1Token, _l2Tokens[1]);
        _check(locked == BridgedToken(_l2Tokens[0]).totalSupply() + _underway, "locked tokens are not the L2's");
        _check(BridgedToken(_l2Tokens[1]).totalSupply() == 0, "a token was minted for another one");
        _check(locked == BridgedToken(_l1Token).balanceOf(_l1Bridge), "the bridge lacks tokens that it has locked");
        uint256 owed = bridge.owed(address(0), address(_payee));
        _check(_l1Bridge.balance == owed && _l2Bridge.balance == 0, "a bridge holds other ether than it owes");
    }

    /// Makes a call, and keeps the messages that it sends to the other chain.
    function _transact(address sender, address to, uint256 value, bytes memory data) internal returns (bool done) {
        VM.recordLogs();
        done = _tryAs(sender, to, value, data);
        IVm.Log[] memory logs = VM.getRecordedLogs();
        for (uint256 i; done && i < logs.length; ++i) _keep(logs[i]);
    }

    function _deliverToL2(Message storage message) internal returns (bool done) {
        address sender = Aliasing.contractOnL2(_l1Bridge);
        VM.deal(sender, message.value);
        done = _transact(sender, _l2Bridge, message.value, message.data);
        if (done) _finish(message);
    }

    function _deliverToL1(Message storage message) internal returns (bool done) {
        VM.deal(_portal, _portal.balance + message.value);
        VM.mockCall(_portal, abi.encodeWithSignature("l2Sender()"), abi.encode(message.sender));
        done = _tryAs(_portal, _l1Bridge, message.value, message.data);
        VM.clearMockedCalls();
        if (done) _finish(message);
    }

    function _finish(Message storage message) internal {
        message.isDone = true;
        _underway -= _tokensOf(message);
    }

    /// An argument of a message's call.
    function _argument(bytes memory data, uint256 place) internal pure returns (uint256 word) {
        assembly ("memory-safe") {
            word := mload(add(add(data, 36), shl(5, place)))
        }
    }

    function _isOfTokens(bytes memory data) internal pure returns (bool) {
        return bytes4(data) == StandardBridge.finalizeBridgeERC20.selector;
    }

    function _keep(IVm.Log memory log) private {
        bool isDeposit = log.topics[0] == InboxModule.DepositQueued.selector;
        if (!isDeposit && log.topics[0] != MessagePasser.MessagePassed.selector) return;
        // Both events begin alike.
        (uint256 value, uint64 gasLimit, bytes memory data) = abi.decode(log.data, (uint256, uint64, bytes));
        Message[] storage queue = isDeposit ? _toL2 : _toL1;
        address sender = isDeposit ? _l1Bridge : address(uint160(uint256(log.topics[2])));
        queue.push(Message(sender, false, gasLimit, value, data));
        _underway += _tokensOf(queue[queue.length - 1]);
    }

    function _createToken(bytes memory data) private returns (address) {
        // solhint-disable-next-line avoid-low-level-calls
        (, bytes memory answer) = _l2Bridge.call(data);
        return abi.decode(answer, (address));
    }

    function _tokensOf(Message storage message) private view returns (uint256) {
        bool isOfBridge = message.sender == _l1Bridge || message.sender == _l2Bridge;
        return isOfBridge && _isOfTokens(message.data) ? _argument(message.data, 4) : 0;
    }
}
