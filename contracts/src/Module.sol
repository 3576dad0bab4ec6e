// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IPart} from "./IPart.sol";
import {Links} from "./Links.sol";
import {Parameters} from "./Parameters.sol";
import {RollupConfig} from "./RollupConfig.sol";
import {RollupStorage} from "./RollupStorage.sol";

/// Code that the core runs by delegatecall, on the rollup's storage and with the rollup's ether.
abstract contract Module is IPart, RollupStorage, RollupConfig {
    error OnlyThroughRollup();

    /// @inheritdoc IPart
    bytes32 public immutable partId;

    /// Every function that writes has this guard. Without it a direct call would leave its ether in the module, and
    /// emit events that look like the rollup's.
    modifier onlyThroughRollup() {
        _checkThroughRollup();
        _;
    }

    constructor(string memory name, Parameters memory p, Links memory links) RollupConfig(p, links) {
        partId = keccak256(abi.encode(name, p, links));
    }

    function _checkThroughRollup() private view {
        if (address(this) != _rollup) revert OnlyThroughRollup();
    }
}
