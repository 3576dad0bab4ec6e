// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ERC1967Proxy} from "@openzeppelin/contracts/proxy/ERC1967/ERC1967Proxy.sol";

/// The lasting address of a rollup or a portal. The code behind it decides who may replace that code.
contract UpgradeableProxy is ERC1967Proxy {
    /// @param firstCall Runs on the proxy's storage as part of the creation, so that nobody can come first.
    // solhint-disable-next-line no-empty-blocks
    constructor(address code, bytes memory firstCall) ERC1967Proxy(code, firstCall) {}

    receive() external payable {
        _fallback();
    }
}
