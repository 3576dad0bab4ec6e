// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Aliasing} from "./Aliasing.sol";
import {CheckpointChain} from "./CheckpointChain.sol";
import {Links} from "./Links.sol";
import {Module} from "./Module.sol";
import {Parameters} from "./Parameters.sol";
import {Portal} from "./Portal.sol";

/// Messages from L1 to L2, in one order. The hash after message n commits to messages 1 to n; before the first one it
/// is zero.
/// A checkpoint may leave a message behind only as long as it is young, or where the slot has no room for it.
contract InboxModule is Module, CheckpointChain {
    error DepositGasOutOfRange(uint256 gasLimit, uint256 minimum, uint256 maximum);
    error DepositDataTooLong(uint256 length, uint256 maximum);
    error InboxFull(uint256 boughtGas, uint256 maximum);
    error OnlyCalls();
    error OnlyPortal(address caller);
    error TooLittleGasToBurn(uint256 needed);
    error ValueTooHigh(uint256 value);

    event DepositQueued(
        uint256 indexed index,
        address indexed sender,
        address indexed to,
        uint256 value,
        uint64 gasLimit,
        bytes data,
        bytes32 inHash
    );

    uint256 public constant MAX_DEPOSIT_GAS = 1_000_000;
    uint256 public constant MAX_DEPOSIT_DATA = 8192;
    uint256 public constant MAX_SLOT_MESSAGES = SLOT_MESSAGES;
    uint256 public constant MAX_SLOT_GAS = SLOT_GAS;
    uint256 private constant BASE_GAS = 21_000;
    uint256 private constant GAS_PER_BYTE = 40;

    // The price of L2 gas moves like L1's base fee: above the target of a block it rises, below it falls.
    uint256 private constant MAX_BLOCK_GAS = 4_000_000;
    /// Bursts buy 610,000 a block at a steady price. Seven such blocks drain even if a third of the slots are missed.
    uint256 private constant TARGET_BLOCK_GAS = 500_000;
    uint256 private constant PRICE_QUOTIENT = 16;
    uint256 private constant MIN_BASE_FEE = 1 gwei;
    /// The loop that burns gas overshoots by an amount that depends on the messages before. An estimate ends at this
    /// reserve instead, so it stays enough while the price stands.
    uint256 private constant BURN_RESERVE = 2000;

    constructor(Parameters memory p, Links memory links) Module("InboxModule", p, links) {}

    /// Queues a message that the L2 executes as a transaction of the sender with the value minted to it. Its gas has a
    /// price, which is paid by burning gas here.
    /// @param to Who is called on L2.
    /// @param gasLimit Gas of the L2 transaction: at least 21,000 and 40 for each byte of data.
    /// @return index Place in the order, from 1.
    function deposit(
        address to,
        uint64 gasLimit,
        bytes calldata data
    ) external payable onlyThroughRollup returns (uint256 index) {
        return _queue(Aliasing.callerOnL2(), to, msg.value, gasLimit, data);
    }

    /// The same as the OP stack has it: what is paid here is minted to the sender, and the transaction sends a value of
    /// its own, so that money on the L2 moves without a proposer's leave.
    /// @param value Wei that the transaction sends, from what the sender then has on the L2.
    /// @param isCreation Must be false: a message calls.
    function depositTransaction(
        address to,
        uint256 value,
        uint64 gasLimit,
        bool isCreation,
        bytes calldata data
    ) external payable onlyThroughRollup {
        _queue(Aliasing.callerOnL2(), to, _pack(msg.value, value, isCreation), gasLimit, data);
    }

    /// The same for a caller of the portal, which has its ether already.
    /// @param sender Who that caller is on the L2.
    /// @param minted Wei that it has paid.
    function depositFrom(
        address sender,
        uint256 minted,
        address to,
        uint256 value,
        uint64 gasLimit,
        bool isCreation,
        bytes calldata data
    ) external onlyThroughRollup {
        if (msg.sender != address(_portal)) revert OnlyPortal(msg.sender);
        _queue(sender, to, _pack(minted, value, isCreation), gasLimit, data);
    }

    /// Commitment to the first messages; zero for none.
    function inHashOf(uint256 count) external view returns (bytes32) {
        return _inHashOf(count);
    }

    /// Messages queued since genesis.
    function depositCount() external view returns (uint256) {
        return _depositCount;
    }

    /// Slots after its own in which a message may be left behind; then one checkpoint more.
    function forcedAfter() external view returns (uint256) {
        return _forcedAfter;
    }

    /// Slots that the chain may run ahead of L1.
    function maxBacklog() external view returns (uint256) {
        return _maxBacklog;
    }

    /// Holds the deposits and pays withdrawals.
    function portal() external view returns (Portal) {
        return _portal;
    }

    /// @param value Wei that come from L1 in the low half, in the high half one more than the transaction sends; zero
    /// there where it sends what comes.
    function _queue(
        address sender,
        address to,
        uint256 value,
        uint64 gasLimit,
        bytes calldata data
    ) private returns (uint256 index) {
        uint256 gasBefore = gasleft();
        if (data.length > MAX_DEPOSIT_DATA) revert DepositDataTooLong(data.length, MAX_DEPOSIT_DATA);
        uint256 minimum = BASE_GAS + GAS_PER_BYTE * data.length;
        if (gasLimit < minimum || gasLimit > MAX_DEPOSIT_GAS)
            revert DepositGasOutOfRange(gasLimit, minimum, MAX_DEPOSIT_GAS);
        bytes32 previous = _hashes[_depositCount];
        uint256 place = _places[_depositCount];
        _places[_depositCount] = place | (block.timestamp < _genesisTime ? 1 : _currentSlot() + 1);
        index = ++_depositCount;
        bytes32 message = keccak256(abi.encode(index, sender, to, value, gasLimit, keccak256(data)));
        bytes32 inHash = keccak256(abi.encodePacked(previous, message));
        _hashes[index] = inHash;
        _places[index] = ((uint256(inHash) >> 80) << 80) | ((((place >> 32) & GAS_MASK) + gasLimit) << 32);
        _keep(sender, to, value, gasLimit, data);
        emit DepositQueued(index, sender, to, value, gasLimit, data, inHash);
        uint256 cost = _buy(gasLimit);
        if (gasBefore < cost + BURN_RESERVE) revert TooLittleGasToBurn(cost + BURN_RESERVE);
        // solhint-disable-next-line no-empty-blocks
        while (gasBefore - gasleft() < cost) {}
    }

    /// Puts the money of a deposit where withdrawals are paid from. The portal emits the OP stack's event for it.
    function _keep(address sender, address to, uint256 value, uint64 gasLimit, bytes calldata data) private {
        uint256 tips_ = _tips;
        if (tips_ >= CLOSED) revert ChainClosed(tips_ & FIELD_MASK);
        uint256 sent = value >> 128 == 0 ? value : (value >> 128) - 1;
        _portal.recordDeposit{value: msg.value}(sender, to, uint128(value), sent, gasLimit, data);
    }

    /// A message's value, from the wei that it mints and those that it sends.
    function _pack(uint256 minted, uint256 sent, bool isCreation) private pure returns (uint256) {
        if (isCreation) revert OnlyCalls();
        if (sent >= type(uint128).max) revert ValueTooHigh(sent);
        return ((sent + 1) << 128) | minted;
    }

    /// Gas to burn for a message's gas on L2. A message takes a place in its slot however little gas it has.
    function _buy(uint256 gasLimit) private returns (uint256) {
        uint256 market = _market;
        uint256 price = market >> 128;
        uint256 bought = (market >> 64) & type(uint64).max;
        uint256 blocks = block.number - (market & type(uint64).max);
        if (blocks != 0) {
            // First the block of the last message, then the empty ones since.
            price = (price * ((PRICE_QUOTIENT - 1) * TARGET_BLOCK_GAS + bought)) / TARGET_BLOCK_GAS / PRICE_QUOTIENT;
            --blocks;
            // Each empty block takes a sixteenth; after so many nothing is left above the minimum.
            for (; blocks != 0 && price > MIN_PRICE; --blocks) {
                price -= price / PRICE_QUOTIENT;
            }

            if (price < MIN_PRICE) price = MIN_PRICE;
            bought = 0;
        }

        uint256 place = MAX_SLOT_GAS / MAX_SLOT_MESSAGES;
        uint256 amount = gasLimit < place ? place : gasLimit;
        bought += amount;
        if (bought > MAX_BLOCK_GAS) revert InboxFull(bought, MAX_BLOCK_GAS);
        _market = (price << 128) | (bought << 64) | block.number;
        return (amount * price) / (block.basefee < MIN_BASE_FEE ? MIN_BASE_FEE : block.basefee);
    }
}
