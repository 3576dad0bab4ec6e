// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {VM} from "./IVm.sol";
import {Payee} from "./Payee.sol";

/// What all actions share: random choices, calls that may fail, checks, and the counts of what a run has reached.
abstract contract Campaign {
    error Violation(string rule);

    uint256 private constant CALL_GAS = 10_000_000;

    Payee internal _payee = new Payee();
    /// Wei that the payee has received.
    uint256 private _received;
    uint256 private _dice;
    bytes32[] private _names;
    mapping(bytes32 => uint256) private _counts;

    /// All choices of an action follow from its seed and the state, so forge can replay and shrink a sequence.
    modifier action(bytes32 seed) {
        _dice = uint256(seed);
        _;
    }

    /// The counts as "name=count,name=count,".
    function counts() external view returns (bytes memory line) {
        for (uint256 i; i < _names.length; ++i) {
            bytes memory name = abi.encodePacked(_names[i]);
            uint256 length;
            while (length < 32 && name[length] != 0) ++length;
            assembly ("memory-safe") {
                mstore(name, length)
            }

            line = abi.encodePacked(line, name, "=", VM.toString(_counts[_names[i]]), ",");
        }
    }

    function _count(bytes32 name) internal {
        if (_counts[name]++ == 0) _names.push(name);
    }

    /// A number below a limit.
    function _roll(uint256 limit) internal returns (uint256 result) {
        assembly ("memory-safe") {
            mstore(0, sload(_dice.slot))
            let next := keccak256(0, 32)
            sstore(_dice.slot, next)
            result := mod(next, limit)
        }
    }

    function _oneIn(uint256 cases) internal returns (bool) {
        return _roll(cases) == 0;
    }

    /// An index among the last few of a list that is not empty.
    function _recent(uint256 length, uint256 few) internal returns (uint256) {
        return length - 1 - _roll(length < few ? length : few);
    }

    /// Calls a contract under test. It may refuse any call: the model judges the calls that it accepts.
    function _try(address to, bytes memory data) internal returns (bool) {
        return _send(to, 0, data);
    }

    /// The payee calls as the contract that it is, and all others as accounts with a key.
    function _tryAs(address sender, address to, uint256 value, bytes memory data) internal returns (bool) {
        VM.prank(sender, sender == address(_payee) ? address(this) : sender);
        return _send(to, value, data);
    }

    /// Makes a call that may pay the payee, which sometimes repeats it from inside the payment.
    /// @return done Whether the contract accepted the call.
    /// @return amount Wei that the payee received.
    function _collect(address sender, address to, bytes memory data) internal returns (bool done, uint256 amount) {
        bool reenters = _oneIn(3);
        if (reenters) _payee.setReentry(to, data);
        done = _tryAs(sender, to, 0, data);
        if (reenters) _payee.setReentry(address(0), "");
        if (!done) return (false, 0);
        amount = _payee.received() - _received;
        _received += amount;
        if (reenters && amount != 0) _count("re-entered payments");
    }

    function _check(bool holds, string memory rule) internal pure {
        if (!holds) revert Violation(rule);
    }

    function _has(uint256 bitmap, uint256 index) internal pure returns (bool) {
        return (bitmap >> index) & 1 != 0;
    }

    function _popCount(uint256 bitmap) internal pure returns (uint256 count) {
        for (; bitmap != 0; bitmap &= bitmap - 1) ++count;
    }

    function _send(address to, uint256 value, bytes memory data) private returns (bool done) {
        assembly ("memory-safe") {
            done := call(CALL_GAS, to, value, add(data, 32), mload(data), 0, 0)
        }

        _count(done ? bytes32("accepted transactions") : bytes32("rejected transactions"));
    }
}
