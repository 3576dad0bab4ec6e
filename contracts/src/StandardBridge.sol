// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Aliasing} from "./Aliasing.sol";

/// What both ends of the token bridge have in common. Functions and events are those of the OP stack's StandardBridge.
abstract contract StandardBridge {
    error NotOpen();
    error OnlyItself(address caller);
    error OnlyOtherBridge(address caller);
    error ReceiverNotNamed(address caller);
    error EtherRefused(address to);
    error WrongValue(uint256 value, uint256 amount);

    event ERC20BridgeInitiated(
        address indexed localToken, address indexed remoteToken, address indexed from, address to, uint256 amount, bytes extraData
    );
    event ERC20BridgeFinalized(
        address indexed localToken, address indexed remoteToken, address indexed from, address to, uint256 amount, bytes extraData
    );
    event ETHBridgeInitiated(address indexed from, address indexed to, uint256 amount, bytes extraData);
    event ETHBridgeFinalized(address indexed from, address indexed to, uint256 amount, bytes extraData);

    /// Whether a message of the other end has arrived. What is sent to an end that is not there would be lost.
    bool public isOpen;

    /// Brings ether to the same account on the other chain.
    receive() external payable {
        _sendEther(_caller(), 0, "");
    }

    /// Brings ether to the same account on the other chain.
    /// @param minGasLimit Gas there beyond what a common receiver needs.
    function bridgeETH(uint32 minGasLimit, bytes calldata extraData) external payable {
        _sendEther(_caller(), minGasLimit, extraData);
    }

    /// Brings ether to an account on the other chain.
    function bridgeETHTo(address to, uint32 minGasLimit, bytes calldata extraData) external payable {
        _sendEther(to, minGasLimit, extraData);
    }

    /// Brings tokens to the same account on the other chain.
    /// @param localToken The token here.
    /// @param remoteToken The token there.
    /// @param minGasLimit Gas there beyond what a common token needs.
    /// @param extraData Stands in the events on both sides.
    function bridgeERC20(address localToken, address remoteToken, uint256 amount, uint32 minGasLimit, bytes calldata extraData) external {
        _send(localToken, remoteToken, _caller(), amount, minGasLimit, extraData);
    }

    /// Brings tokens to an account on the other chain.
    function bridgeERC20To(
        address localToken,
        address remoteToken,
        address to,
        uint256 amount,
        uint32 minGasLimit,
        bytes calldata extraData
    ) external {
        _send(localToken, remoteToken, to, amount, minGasLimit, extraData);
    }

    /// Pays tokens out that the other side has taken in. Only that side may.
    function finalizeBridgeERC20(
        address localToken,
        address remoteToken,
        address from,
        address to,
        uint256 amount,
        bytes calldata extraData
    ) external virtual;

    /// Passes on the ether that comes with a message of the other side. Only that side may.
    function finalizeBridgeETH(
        address from,
        address to,
        uint256 amount,
        bytes calldata extraData
    ) external payable virtual;

    function _send(address localToken, address remoteToken, address to, uint256 amount, uint32 minGasLimit, bytes calldata extraData) internal virtual;

    function _sendEther(address to, uint32 minGasLimit, bytes memory extraData) internal virtual;

    /// Pays ether with all gas, and copies nothing of the answer.
    function _transferEther(address to, uint256 amount) internal {
        bool done;
        assembly ("memory-safe") {
            done := call(gas(), to, amount, 0, 0, 0, 0)
        }

        if (!done) revert EtherRefused(to);
    }

    /// The caller as the receiver on the other chain. A contract's address may belong to somebody else there.
    function _caller() internal view returns (address) {
        if (!Aliasing.callerHasKey()) revert ReceiverNotNamed(msg.sender);
        return msg.sender;
    }

    function _checkItself() internal view {
        if (msg.sender != address(this)) revert OnlyItself(msg.sender);
    }

    /// What the other end is called with for tokens. The tokens are named as this end knows them.
    function _tokenMessage(
        address localToken,
        address remoteToken,
        address from,
        address to,
        uint256 amount,
        bytes memory extraData
    ) internal pure returns (bytes memory) {
        return
            abi.encodeCall(StandardBridge.finalizeBridgeERC20, (remoteToken, localToken, from, to, amount, extraData));
    }

    /// What the other end is called with for ether.
    function _etherMessage(
        address from,
        address to,
        uint256 amount,
        bytes memory extraData
    ) internal pure returns (bytes memory) {
        return abi.encodeCall(StandardBridge.finalizeBridgeETH, (from, to, amount, extraData));
    }
}
