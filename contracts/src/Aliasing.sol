// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// Who a caller on L1 is on L2. A contract's address may belong to somebody else there, so it gets another one.
library Aliasing {
    uint160 private constant OFFSET = uint160(0x1111000000000000000000000000000000001111);
    /// The code of an account with a delegation (EIP-7702) is this prefix and an address.
    bytes3 private constant DELEGATION = 0xef0100;

    function callerOnL2() internal view returns (address) {
        return callerHasKey() ? msg.sender : contractOnL2(msg.sender);
    }

    /// Whether the caller is an account with a key, which has the same address on every chain. An account with a
    /// delegation is one also when somebody else pays for its transaction.
    function callerHasKey() internal view returns (bool) {
        // solhint-disable-next-line avoid-tx-origin
        return msg.sender == tx.origin || (msg.sender.code.length == 23 && bytes3(msg.sender.code) == DELEGATION);
    }

    /// Who a contract on L1 is on L2.
    function contractOnL2(address account) internal pure returns (address) {
        unchecked {
            return address(uint160(account) + OFFSET);
        }
    }
}
