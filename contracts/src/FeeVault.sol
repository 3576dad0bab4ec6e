// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {MessagePasser} from "./MessagePasser.sol";

/// Lives on the L2 at 0x4200000000000000000000000000000000000019. Execution credits base fees to it, and anyone sends
/// them on to the rollup's treasury on L1. It has no constructor: block 0 writes the treasury into slot 0.
contract FeeVault {
    /// What it takes to finish a withdrawal on L1, so that nobody needs the L2's logs for it.
    struct Sent {
        uint128 value;
        /// The message passer's nonce, without the version.
        uint64 message;
        uint64 blockNumber;
    }

    error BelowLeastAmount(uint256 balance, uint256 least);
    error WithdrawalTooSoon(uint256 earliest);

    event Withdrawn(uint256 indexed index, address indexed to, uint256 value);

    /// Each withdrawal costs gas on L1. These two limits keep a stranger from cutting the income into dust.
    uint256 public constant LEAST_AMOUNT = 0.01 ether;
    uint256 public constant INTERVAL = 1 hours;
    uint256 private constant GAS_ON_L1 = 50_000;
    MessagePasser private constant PASSER = MessagePasser(payable(0x4200000000000000000000000000000000000016));

    /// Nodes read these three from storage, so their order stays.
    address public treasury;
    /// From when the next withdrawal may begin, in seconds since 1970.
    uint64 public nextAt;
    Sent[] public withdrawals;

    // solhint-disable-next-line no-empty-blocks
    receive() external payable {}

    /// Sends the whole balance to the treasury, as a withdrawal that anyone can prove and finalize on L1.
    function withdraw() external {
        uint256 value = address(this).balance;
        if (value < LEAST_AMOUNT) revert BelowLeastAmount(value, LEAST_AMOUNT);
        if (block.timestamp < nextAt) revert WithdrawalTooSoon(nextAt);
        if (value > type(uint128).max) value = type(uint128).max;
        nextAt = uint64(block.timestamp + INTERVAL);
        emit Withdrawn(withdrawals.length, treasury, value);
        withdrawals.push(Sent(uint128(value), uint64(PASSER.messageNonce()), uint64(block.number)));
        PASSER.initiateWithdrawal{value: value}(treasury, GAS_ON_L1, "");
    }

    function withdrawalCount() external view returns (uint256) {
        return withdrawals.length;
    }
}
