// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Aliasing} from "./Aliasing.sol";
import {Checkpoint} from "./Checkpoint.sol";
import {IERC20} from "./IERC20.sol";
import {IRollup} from "./IRollup.sol";
import {L2StandardBridge} from "./L2StandardBridge.sol";
import {Portal} from "./Portal.sol";
import {ProvenStates} from "./ProvenStates.sol";
import {Refusals} from "./Refusals.sol";
import {StandardBridge} from "./StandardBridge.sol";
import {StateProof} from "./StateProof.sol";

/// The L1's end of the token bridge: locks ERC-20 tokens for the L2 and pays them out again. It has no rights at the rollup, and anybody may put it up:
/// its address, and the other end's, follow from the rollup's.
contract L1StandardBridge is StandardBridge, ProvenStates {
    error AlreadyClaimed(address account);
    error MoreThanLocked(uint256 locked, uint256 amount);
    error NothingOwed(address token, address account);
    error NotWhole(uint256 received, uint256 amount);
    error TokenCallFailed(address token);
    error TooLittleGas(uint256 gasLimit);

    event BridgeOpened();
    event TokensClaimed(address indexed localToken, address indexed remoteToken, address indexed account, address to, uint256 amount);
    event TokensRefunded(address indexed localToken, address indexed remoteToken, address indexed from, uint256 amount);
    /// A payment was refused. Its receiver can collect it.
    event PaymentDeferred(address indexed token, address indexed account, uint256 amount);
    event PaymentCollected(address indexed token, address indexed account, address to, uint256 amount);
    /// The OP stack's older names of the bridge's events.
    event ETHDepositInitiated(address indexed from, address indexed to, uint256 amount, bytes extraData);
    event ETHWithdrawalFinalized(address indexed from, address indexed to, uint256 amount, bytes extraData);
    event ERC20DepositInitiated(
        address indexed l1Token,
        address indexed l2Token,
        address indexed from,
        address to,
        uint256 amount,
        bytes extraData
    );
    event ERC20WithdrawalFinalized(
        address indexed l1Token,
        address indexed l2Token,
        address indexed from,
        address to,
        uint256 amount,
        bytes extraData
    );

    /// Stands for ether among the tokens that are owed.
    address private constant ETHER = address(0);
    /// Creates contracts at addresses that follow from their code. It has this address on every chain.
    address private constant DEPLOYER = 0x4e59b44847b379578588920cA78FbF26c0B4956C;
    /// Gas on the L2 of a message without calldata, of each byte, and of a common token; as much again sends it back.
    uint256 private constant BASE_GAS = 21_000;
    uint256 private constant GAS_PER_BYTE = 40;
    uint256 private constant MINT_GAS = 110_000;
    uint256 private constant RETURN_GAS = 80_000;
    /// Gas that is kept for recording a refused payment, at Amsterdam's price of a new storage slot.
    uint256 private constant DEFER_GAS = 200_000;

    Portal public immutable portal;
    address public immutable otherBridge;

    /// What is locked, by the token here and the one on the L2.
    mapping(address => mapping(address => uint256)) public deposits;
    /// Refused payments that wait to be collected, by token and receiver. They are no part of the deposits.
    mapping(address => mapping(address => uint256)) public owed;
    mapping(bytes32 => bool) private _claimed;

    constructor(IRollup rollup_) ProvenStates(rollup_) {
        portal = Portal(payable(rollup_.portal()));
        bytes32 code = keccak256(abi.encodePacked(type(L2StandardBridge).creationCode, abi.encode(address(this))));
        otherBridge = address(uint160(uint256(keccak256(abi.encodePacked(bytes1(0xff), DEPLOYER, bytes32(0), code)))));
    }

    /// The other end's first message.
    function open() external {
        _checkOther();
        isOpen = true;
        emit BridgeOpened();
    }

    /// The older name of bridgeETH.
    function depositETH(uint32 minGasLimit, bytes calldata extraData) external payable {
        _sendEther(_caller(), minGasLimit, extraData);
    }

    /// The older name of bridgeETHTo.
    function depositETHTo(address to, uint32 minGasLimit, bytes calldata extraData) external payable {
        _sendEther(to, minGasLimit, extraData);
    }

    /// The older name of bridgeERC20.
    function depositERC20(
        address l1Token,
        address l2Token,
        uint256 amount,
        uint32 minGasLimit,
        bytes calldata extraData
    ) external {
        _send(l1Token, l2Token, _caller(), amount, minGasLimit, extraData);
    }

    /// The older name of bridgeERC20To.
    function depositERC20To(
        address l1Token,
        address l2Token,
        address to,
        uint256 amount,
        uint32 minGasLimit,
        bytes calldata extraData
    ) external {
        _send(l1Token, l2Token, to, amount, minGasLimit, extraData);
    }

    /// @inheritdoc StandardBridge
    function finalizeBridgeERC20(address localToken, address remoteToken, address from, address to, uint256 amount, bytes calldata extraData)
        external
        override
    {
        _checkOther();
        _unlock(localToken, remoteToken, amount);
        _payOrDefer(localToken, to, amount);
        emit ERC20WithdrawalFinalized(localToken, remoteToken, from, to, amount, extraData);
        emit ERC20BridgeFinalized(localToken, remoteToken, from, to, amount, extraData);
    }

    /// @inheritdoc StandardBridge
    function finalizeBridgeETH(
        address from,
        address to,
        uint256 amount,
        bytes calldata extraData
    ) external payable override {
        _checkOther();
        // The bridge holds other receivers' ether.
        if (msg.value != amount) revert WrongValue(msg.value, amount);
        _payOrDefer(ETHER, to, amount);
        emit ETHWithdrawalFinalized(from, to, amount, extraData);
        emit ETHBridgeFinalized(from, to, amount, extraData);
    }

    /// Pays what the caller is owed of a token to an address of its choice.
    /// @param token Zero for ether.
    function collect(address token, address to) external {
        _payOwed(token, msg.sender, to);
    }

    /// Pays an account itself what it is owed, by anyone: a receiver may be unable to call.
    function collectFor(address token, address account) external {
        _payOwed(token, account, account);
    }

    /// A step of a payment that may fail by itself. Nothing stays of a transfer that moved tokens and answered false.
    function pay(address token, address to, uint256 amount) external {
        _checkItself();
        _transfer(token, to, amount);
    }

    /// After the end of the chain: pays what the caller has of a token in its last state.
    /// @param remoteToken A token that the other end has made.
    /// @param accountProof Of that token under the last state root.
    /// @param storageProof Of the caller's balance in it.
    function claimTokens(
        address localToken,
        address remoteToken,
        address to,
        Checkpoint calldata last,
        bytes calldata header,
        bytes[] calldata accountProof,
        bytes[] calldata storageProof
    ) external {
        _checkEnded(last);
        address owner = Aliasing.callerOnL2();
        bytes32 id = keccak256(abi.encode(localToken, remoteToken, owner));
        if (_claimed[id]) revert AlreadyClaimed(owner);
        _claimed[id] = true;
        (bytes32 stateRoot,,) = _read(last, header);
        bytes32 storageRoot = StateProof.account(stateRoot, remoteToken, accountProof).storageRoot;
        bytes32 slot = keccak256(abi.encode(owner, keccak256(abi.encode(localToken, uint256(0)))));
        bytes calldata balance = StateProof.value(storageRoot, keccak256(abi.encode(slot)), storageProof);
        (uint256 start, uint256 length) = StateProof.item(balance, 0);
        uint256 amount = StateProof.number(balance, start, length);
        _unlock(localToken, remoteToken, amount);
        _transfer(localToken, to, amount);
        emit TokensClaimed(localToken, remoteToken, owner, to, amount);
    }

    /// After the end of the chain: gives back to its sender, by anyone, what was deposited and the L2 never saw.
    /// @param index Place of the message in the inbox; gasLimit and what follows are the message's.
    function refundDeposit(
        Checkpoint calldata last,
        uint256 index,
        uint64 gasLimit,
        address localToken,
        address remoteToken,
        address from,
        address to,
        uint256 amount,
        bytes calldata extraData
    ) external {
        // The portal knows the messages, and pays nothing twice: here it pays nothing to nobody.
        bytes memory message = _tokenMessage(localToken, remoteToken, from, to, amount, extraData);
        portal.refundDeposit(address(0), last, index, otherBridge, 0, gasLimit, message);
        _unlock(localToken, remoteToken, amount);
        _payOrDefer(localToken, from, amount);
        emit TokensRefunded(localToken, remoteToken, from, amount);
    }

    /// The same for ether, which the portal pays.
    function refundETH(
        Checkpoint calldata last,
        uint256 index,
        uint64 gasLimit,
        address from,
        address to,
        uint256 amount,
        bytes calldata extraData
    ) external {
        bytes memory message = _etherMessage(from, to, amount, extraData);
        portal.refundDeposit(from, last, index, otherBridge, amount, gasLimit, message);
    }

    /// The same for a sender that takes no ether: it names who gets its own deposit back.
    function refundETHTo(
        Checkpoint calldata last,
        uint256 index,
        uint64 gasLimit,
        address receiver,
        address to,
        uint256 amount,
        bytes calldata extraData
    ) external {
        bytes memory message = _etherMessage(msg.sender, to, amount, extraData);
        portal.refundDeposit(receiver, last, index, otherBridge, amount, gasLimit, message);
    }

    /// The older name of otherBridge.
    function l2TokenBridge() external view returns (address) {
        return otherBridge;
    }

    function _send(address localToken, address remoteToken, address to, uint256 amount, uint32 minGasLimit, bytes calldata extraData) internal override {
        if (!isOpen) revert NotOpen();
        uint256 before = _balance(localToken);
        _call(localToken, abi.encodeCall(IERC20.transferFrom, (msg.sender, address(this), amount)));
        // Some tokens keep a part for themselves, and some call their holder, who could deposit the same money twice.
        unchecked {
            uint256 received = _balance(localToken) - before;
            if (received != amount) revert NotWhole(received, amount);
        }

        deposits[localToken][remoteToken] += amount;
        emit ERC20DepositInitiated(localToken, remoteToken, msg.sender, to, amount, extraData);
        emit ERC20BridgeInitiated(localToken, remoteToken, msg.sender, to, amount, extraData);
        _queue(0, minGasLimit, _tokenMessage(localToken, remoteToken, msg.sender, to, amount, extraData));
    }

    function _sendEther(address to, uint32 minGasLimit, bytes memory extraData) internal override {
        if (!isOpen) revert NotOpen();
        emit ETHDepositInitiated(msg.sender, to, msg.value, extraData);
        emit ETHBridgeInitiated(msg.sender, to, msg.value, extraData);
        _queue(msg.value, minGasLimit, _etherMessage(msg.sender, to, msg.value, extraData));
    }

    function _queue(uint256 value, uint256 minGasLimit, bytes memory message) private {
        uint256 gasLimit = BASE_GAS + GAS_PER_BYTE * message.length + MINT_GAS + RETURN_GAS + minGasLimit;
        rollup.deposit{value: value}(otherBridge, uint64(gasLimit), message);
    }

    function _unlock(address localToken, address remoteToken, uint256 amount) private {
        uint256 locked = deposits[localToken][remoteToken];
        if (locked < amount) revert MoreThanLocked(locked, amount);
        deposits[localToken][remoteToken] = locked - amount;
    }

    /// A payment that fails with ample gas becomes a claim of its receiver. With less gas all is as before.
    function _payOrDefer(address token, address to, uint256 amount) private {
        bool isAmple = gasleft() >= Refusals.AMPLE_GAS + DEFER_GAS;
        // solhint-disable-next-line no-empty-blocks
        try this.pay{gas: gasleft() - (isAmple ? DEFER_GAS : 0)}(token, to, amount) {} catch {
            if (!isAmple) revert TooLittleGas(Refusals.AMPLE_GAS + DEFER_GAS);
            owed[token][to] += amount;
            emit PaymentDeferred(token, to, amount);
        }
    }

    function _payOwed(address token, address account, address to) private {
        rollup.releasePayouts(0);
        uint256 amount = owed[token][account];
        if (amount == 0) revert NothingOwed(token, account);
        owed[token][account] = 0;
        _transfer(token, to, amount);
        emit PaymentCollected(token, account, to, amount);
    }

    function _transfer(address token, address to, uint256 amount) private {
        if (token == ETHER) _transferEther(to, amount);
        else _call(token, abi.encodeCall(IERC20.transfer, (to, amount)));
    }

    /// Some tokens answer with false where others revert, and some do not answer at all.
    function _call(address token, bytes memory data) private {
        // solhint-disable-next-line avoid-low-level-calls
        (bool done, bytes memory answer) = token.call(data);
        if (!done || token.code.length == 0 || (answer.length != 0 && uint256(bytes32(answer)) != 1)) revert TokenCallFailed(token);
    }

    function _balance(address token) private view returns (uint256 balance) {
        (bool done, bytes memory answer) = token.staticcall(abi.encodeCall(IERC20.balanceOf, (address(this))));
        if (!done || answer.length < 32) revert TokenCallFailed(token);
        return uint256(bytes32(answer));
    }

    function _checkOther() private view {
        if (msg.sender != address(portal) || portal.l2Sender() != otherBridge) revert OnlyOtherBridge(msg.sender);
    }
}
