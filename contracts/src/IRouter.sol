// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Links} from "./Links.sol";
import {Modules} from "./Modules.sol";

/// What a core says about itself.
interface IRouter {
    /// The contracts that the rollup consists of with this core.
    function parts() external view returns (Links memory links, Modules memory modules);
}
