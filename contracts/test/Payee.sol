// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// Receives every payment of the tests and counts it. It can refuse a payment, or ask for it again while it arrives.
contract Payee {
    error Refused();

    /// Wei.
    uint256 public received;
    bool private _refuses;
    address private _target;
    bytes private _call;

    // solhint-disable-next-line no-complex-fallback
    receive() external payable {
        if (_refuses) revert Refused();
        received += msg.value;
        address target = _target;
        if (target == address(0)) return;
        _target = address(0);
        // solhint-disable-next-line avoid-low-level-calls
        (bool done, ) = target.call(_call);
        // A second payment shows in `received`.
        done;
    }

    function setRefuses(bool refuses) external {
        _refuses = refuses;
    }

    /// @param target Gets the call during the next payment; zero for nobody.
    function setReentry(address target, bytes calldata call) external {
        _target = target;
        _call = call;
    }
}
