// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Payout} from "./Payout.sol";
import {Revocation} from "./Revocation.sol";

/// What the contracts beside it ask of the rollup.
interface IRollup {
    /// The hash kept for a checkpoint that is proven; zero for others, and for those that the ring has forgotten.
    function provenHash(uint256 number) external view returns (bytes32);

    /// Who signed the blobs of a checkpoint that was posted with its lock, by the hash kept for it; zero for others.
    function latePublishers(bytes32 hash) external view returns (address);

    /// Proposer of a slot, by its epoch's committee.
    function proposerOf(uint256 slot, bytes32 seed, address[] calldata members) external view returns (address);

    /// A validator; zeros for others.
    function validators(address validator) external view returns (address withdrawer, uint96 stake, uint32 position, uint64 withdrawableAt, uint8 status);

    /// Whether the chain has ended, and the newest proven checkpoint below every veto: its last one if it has.
    function ended() external view returns (bool isEnded, uint256 number);

    /// Reverts unless the state of a checkpoint may pay now: its challenge period is over, and no veto or pause stands.
    function releasePayouts(uint256 number) external;

    /// What the payouts under a checkpoint wait for. For the number zero: whether any veto or pause stands.
    function payoutOf(uint256 number) external view returns (Payout memory);

    /// Whenever proofs were taken back, oldest first.
    function revocations() external view returns (Revocation[] memory);

    function slotDuration() external view returns (uint256);

    function epochSlots() external view returns (uint256);

    function maxChunks() external view returns (uint256);

    /// Commitment to the first messages of the inbox; zero for none.
    function inHashOf(uint256 count) external view returns (bytes32);

    /// Holds the deposits and pays withdrawals.
    function portal() external view returns (address);

    /// Queues a message that the L2 executes as a transaction of the sender.
    function deposit(address to, uint64 gasLimit, bytes calldata data) external payable returns (uint256 index);

    /// Queues a message for the portal, which has its ether and names its sender.
    function depositFrom(
        address sender,
        uint256 minted,
        address to,
        uint256 value,
        uint64 gasLimit,
        bool isCreation,
        bytes calldata data
    ) external;
}
