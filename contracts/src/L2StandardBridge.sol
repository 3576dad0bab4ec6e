// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Aliasing} from "./Aliasing.sol";
import {BridgedToken} from "./BridgedToken.sol";
import {MessagePasser} from "./MessagePasser.sol";
import {StandardBridge} from "./StandardBridge.sol";

/// The L2's end of the token bridge: mints what the other end has locked, and burns what goes back. Also makes the tokens, as the OP stack's OptimismMintableERC20Factory does.
contract L2StandardBridge is StandardBridge {
    error NotAPair(address localToken, address remoteToken);

    event OptimismMintableERC20Created(address indexed localToken, address indexed remoteToken, address deployer);
    /// The token here, or the receiver of ether, did not take a deposit;
    /// it goes back to its sender on L1.
    event DepositReturned(address indexed localToken, address indexed remoteToken, address indexed from, uint256 amount);
    /// The OP stack's older names of the bridge's events. Ether has no address on L1, and ETHER here.
    event WithdrawalInitiated(
        address indexed l1Token,
        address indexed l2Token,
        address indexed from,
        address to,
        uint256 amount,
        bytes extraData
    );
    event DepositFinalized(
        address indexed l1Token,
        address indexed l2Token,
        address indexed from,
        address to,
        uint256 amount,
        bytes extraData
    );

    /// Stands for ether in the older functions and events.
    address private constant ETHER = 0xDeadDeAddeAddEAddeadDEaDDEAdDeaDDeAD0000;
    MessagePasser private constant MESSAGE_PASSER = MessagePasser(payable(0x4200000000000000000000000000000000000016));
    /// Gas on L1 that paying out a common token takes.
    uint256 private constant PAYMENT_GAS = 200_000;
    /// Gas that is left for sending a deposit back.
    uint256 private constant RETURN_GAS = 70_000;

    address public immutable otherBridge;

    constructor(address otherBridge_) {
        otherBridge = otherBridge_;
        announce();
    }

    /// Makes the L2's side of a token with 18 decimals.
    function createOptimismMintableERC20(address remoteToken, string calldata name, string calldata symbol) external returns (address) {
        return createOptimismMintableERC20WithDecimals(remoteToken, name, symbol, 18);
    }

    /// Makes the L2's side of a token, once for the same values. Its address follows from them.
    function createOptimismMintableERC20WithDecimals(address remoteToken, string calldata name, string calldata symbol, uint8 decimals)
        public
        returns (address token)
    {
        token = address(new BridgedToken{salt: 0}(remoteToken, name, symbol, decimals));
        emit OptimismMintableERC20Created(token, remoteToken, msg.sender);
    }

    /// The older name of bridgeERC20, and of bridgeETH where the token is ETHER.
    function withdraw(address l2Token, uint256 amount, uint32 minGasLimit, bytes calldata extraData) external payable {
        withdrawTo(l2Token, _caller(), amount, minGasLimit, extraData);
    }

    /// The older name of bridgeERC20To, and of bridgeETHTo where the token is ETHER.
    function withdrawTo(
        address l2Token,
        address to,
        uint256 amount,
        uint32 minGasLimit,
        bytes calldata extraData
    ) public payable {
        if (msg.value != (l2Token == ETHER ? amount : 0)) revert WrongValue(msg.value, amount);
        if (l2Token == ETHER) _sendEther(to, minGasLimit, extraData);
        else _send(l2Token, BridgedToken(l2Token).remoteToken(), to, amount, minGasLimit, extraData);
    }

    /// @inheritdoc StandardBridge
    function finalizeBridgeERC20(address localToken, address remoteToken, address from, address to, uint256 amount, bytes calldata extraData)
        external
        override
    {
        _hearOther();
        // The other end has sent enough gas for both ways on.
        try this.mint{gas: gasleft() - RETURN_GAS}(localToken, remoteToken, to, amount) {
            emit DepositFinalized(remoteToken, localToken, from, to, amount, extraData);
            emit ERC20BridgeFinalized(localToken, remoteToken, from, to, amount, extraData);
        } catch {
            emit DepositReturned(localToken, remoteToken, from, amount);
            _pass(0, 0, _tokenMessage(localToken, remoteToken, from, from, amount, ""));
        }
    }

    /// @inheritdoc StandardBridge
    function finalizeBridgeETH(
        address from,
        address to,
        uint256 amount,
        bytes calldata extraData
    ) external payable override {
        _hearOther();
        try this.pay{gas: gasleft() - RETURN_GAS}(to, amount) {
            emit DepositFinalized(address(0), ETHER, from, to, amount, extraData);
            emit ETHBridgeFinalized(from, to, amount, extraData);
        } catch {
            emit DepositReturned(ETHER, address(0), from, amount);
            _pass(amount, 0, _etherMessage(from, from, amount, ""));
        }
    }

    /// A step of finalizeBridgeETH that may fail by itself.
    function pay(address to, uint256 amount) external {
        _checkItself();
        _transferEther(to, amount);
    }

    /// A step of finalizeBridgeERC20 that may fail by itself.
    function mint(address localToken, address remoteToken, address to, uint256 amount) external {
        _checkItself();
        _checkPair(localToken, remoteToken);
        BridgedToken(localToken).mint(to, amount);
    }

    /// Tells the other end that this one is there; before that it takes nothing in. Again for one that was not there itself yet.
    function announce() public {
        MESSAGE_PASSER.initiateWithdrawal(otherBridge, PAYMENT_GAS, abi.encodeWithSignature("open()"));
    }

    /// The older name of otherBridge.
    function l1TokenBridge() external view returns (address) {
        return otherBridge;
    }

    function _send(address localToken, address remoteToken, address to, uint256 amount, uint32 minGasLimit, bytes calldata extraData) internal override {
        _checkPair(localToken, remoteToken);
        BridgedToken(localToken).burn(msg.sender, amount);
        emit WithdrawalInitiated(remoteToken, localToken, msg.sender, to, amount, extraData);
        emit ERC20BridgeInitiated(localToken, remoteToken, msg.sender, to, amount, extraData);
        _pass(0, minGasLimit, _tokenMessage(localToken, remoteToken, msg.sender, to, amount, extraData));
    }

    /// Tokens need no check that the other end is there: only its deposits make any.
    function _sendEther(address to, uint32 minGasLimit, bytes memory extraData) internal override {
        if (!isOpen) revert NotOpen();
        emit WithdrawalInitiated(address(0), ETHER, msg.sender, to, msg.value, extraData);
        emit ETHBridgeInitiated(msg.sender, to, msg.value, extraData);
        _pass(msg.value, minGasLimit, _etherMessage(msg.sender, to, msg.value, extraData));
    }

    function _pass(uint256 value, uint256 minGasLimit, bytes memory message) private {
        MESSAGE_PASSER.initiateWithdrawal{value: value}(otherBridge, PAYMENT_GAS + minGasLimit, message);
    }

    function _hearOther() private {
        if (msg.sender != Aliasing.contractOnL2(otherBridge)) revert OnlyOtherBridge(msg.sender);
        isOpen = true;
    }

    function _checkPair(address localToken, address remoteToken) private view {
        if (BridgedToken(localToken).remoteToken() != remoteToken) revert NotAPair(localToken, remoteToken);
    }
}
