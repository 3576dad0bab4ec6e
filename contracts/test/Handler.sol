// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {BridgeHandler} from "./BridgeHandler.sol";
import {OneKey} from "./OneKey.sol";

/// All actions on one rollup. An action reverts only where the contracts accept what the model forbids.
contract Handler is OneKey {
    BridgeHandler private _bridges;

    function setBridges(BridgeHandler bridges) external {
        _bridges = bridges;
    }

    function useBridges(bytes32 seed) external {
        _bridges.act(seed);
    }

    /// Compares the contracts' ether and state with the model's.
    function checkAll() external view {
        _checkStakes();
        _checkPortal();
        _checkChain();
        _checkGoverned();
        _bridges.checkAll();
    }
}
