// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {GovernanceActions} from "./GovernanceActions.sol";

/// All actions on one rollup. An action reverts only where the contracts accept what the model forbids.
contract Handler is GovernanceActions {
    /// Compares the contracts' ether and state with the model's.
    function checkAll() external view {
        _checkStakes();
        _checkPortal();
        _checkChain();
        _checkGoverned();
    }
}
