// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {RollupCreator} from "./RollupCreator.sol";

/// Gives a rollup its address before it exists. The portal and the modules need that address, and the rollup needs
/// theirs. An address from the payer's own nonce would be lost with any other transaction of the payer.
/// The address is a hash over L1's chain id. Every signature of a validator names the address, so a signature from a
/// rehearsal on another L1 is no evidence here, even with the same keys and nonces.
contract RollupFactory {
    error NotTheDeployer(address caller);
    error AlreadyCreated(address rollup);

    /// Where the rollup is, or will be.
    address public immutable rollup;
    RollupCreator private immutable _creator;
    address private immutable _deployer;

    constructor() {
        _deployer = msg.sender;
        _creator = new RollupCreator{salt: bytes32(block.chainid)}();
        // RLP of the creator's address and the nonce 1, which a contract's first creation has.
        rollup = address(uint160(uint256(keccak256(abi.encodePacked(hex"d694", address(_creator), hex"01")))));
    }

    /// Creates the rollup, once.
    /// @param code Creation code and arguments.
    function create(bytes calldata code) external {
        if (msg.sender != _deployer) revert NotTheDeployer(msg.sender);
        if (rollup.code.length != 0) revert AlreadyCreated(rollup);
        _creator.create(code);
    }
}
