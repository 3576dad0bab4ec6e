// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// Creates one rollup for its factory. Its own address depends on L1's chain id, and so does the rollup's.
contract RollupCreator {
    error NotTheFactory(address caller);

    address private immutable _factory;

    constructor() {
        _factory = msg.sender;
    }

    /// A creation that fails takes the nonce back with it, so it may be tried again.
    /// @param code Creation code and arguments.
    function create(bytes calldata code) external {
        if (msg.sender != _factory) revert NotTheFactory(msg.sender);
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
