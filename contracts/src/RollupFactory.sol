// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// Gives a rollup its address before it exists. The portal and the modules need that address, and the core needs
/// theirs.
/// An address from the payer's own nonce would be lost with any other transaction of the payer. Once the core exists,
/// the factory can do nothing.
contract RollupFactory {
    error NotTheDeployer(address caller);
    error AlreadyCreated(address rollup);

    /// Where the core is, or will be.
    address public immutable rollup;
    address private immutable _deployer;

    constructor() {
        _deployer = msg.sender;
        // RLP of this address and the nonce 1, which a contract's first creation has.
        rollup = address(uint160(uint256(keccak256(abi.encodePacked(hex"d694", address(this), hex"01")))));
    }

    /// Creates the core. A creation that fails takes the nonce back with it, so it may be tried again.
    /// @param code Creation code and arguments.
    function create(bytes calldata code) external {
        if (msg.sender != _deployer) revert NotTheDeployer(msg.sender);
        if (rollup.code.length != 0) revert AlreadyCreated(rollup);
        assembly ("memory-safe") {
            let free := mload(0x40)
            calldatacopy(free, code.offset, code.length)
            if iszero(create(0, free, code.length)) {
                returndatacopy(free, 0, returndatasize())
                revert(free, returndatasize())
            }
        }
    }
}
