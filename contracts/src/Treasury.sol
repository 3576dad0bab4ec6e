// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IGoverned} from "./IGoverned.sol";
import {Repayments} from "./Repayments.sol";

/// Receives a rollup's fees on L1. It repays validators and provers, refills the keys that the owner names, keeps a
/// reserve for their next refills, and pays the rest to the owner's recipient. It holds no money of users, and the
/// rollup never calls it.
contract Treasury is Repayments {
    /// A key that is refilled. Amounts are wei.
    struct Payee {
        address account;
        /// The balance that it is refilled to.
        uint96 target;
        /// The most that it gets at once. The allowance grows back evenly within a day, so a stolen key that is
        /// emptied again and again costs this much a day.
        uint96 dailyLimit;
    }

    /// What honest proposers put into the L2's base fee. No contract enforces it.
    struct FeeTerms {
        /// The floor of the base fee, in percent of what L1 charges for data.
        uint16 marginPercent;
        /// Bounds of that floor, in wei for a unit of gas.
        uint64 minFloor;
        uint64 maxFloor;
    }

    struct PayeeStatus {
        Payee payee;
        uint256 balance;
        /// What a refill would pay it now, if the treasury had enough.
        uint256 due;
    }

    error OnlyGovernor(address caller);
    error TooManyPayees(uint256 limit);
    error UnknownPayee(address account);

    event PayeeChanged(address indexed account, uint256 target, uint256 dailyLimit);
    event RecipientChanged(address indexed recipient);
    event FeeTermsChanged(uint256 marginPercent, uint256 minFloor, uint256 maxFloor);
    event Refilled(address indexed account, uint256 amount);
    event SurplusPaid(address indexed recipient, uint256 amount);

    uint256 private constant MAX_PAYEES = 16;
    uint256 private constant MAX_AMOUNT = 10_000 ether;
    uint256 private constant MIN_MARGIN = 100;
    uint256 private constant MAX_MARGIN = 1000;
    uint256 private constant MAX_FLOOR = 1000 gwei;

    address private _recipient;
    FeeTerms private _feeTerms;
    Payee[] private _payees;
    /// When an account's allowance is whole again, in seconds since 1970. A change of the payee leaves it.
    mapping(address => uint256) private _wholeAt;

    /// Anyone executes a change that is ready, also a receiver in the middle of a payment. So each is exclusive too.
    modifier governed() {
        (address governor, , , , ) = rollup.governance();
        if (msg.sender != governor) revert OnlyGovernor(msg.sender);
        _;
    }

    constructor(
        IGoverned rollup_,
        address recipient,
        FeeTerms memory terms,
        Payee[] memory payees
    ) Repayments(rollup_) {
        _setRecipient(recipient);
        _setFeeTerms(terms);
        for (uint256 i; i < payees.length; ++i) {
            _setPayee(payees[i]);
        }
    }

    /// Runs no code, so that nothing can make the vault's withdrawal fail.
    // solhint-disable-next-line no-empty-blocks
    receive() external payable {}

    /// Refills the payees, and pays what is above the reserve to the recipient. Anyone may call it. When money is
    /// short, each payee gets the same share of what is due to it. A payment that is refused stays here.
    /// @return refilled Wei that the payees took.
    /// @return surplus Wei that the recipient took.
    function distribute() external exclusive returns (uint256 refilled, uint256 surplus) {
        _shareIncome();
        (PayeeStatus[] memory payees, uint256 allDue, uint256 reserve) = _survey();
        uint256 funds = _freeBalance();
        for (uint256 i; i < payees.length; ++i) {
            Payee memory payee = payees[i].payee;
            uint256 amount = funds < allDue ? (payees[i].due * funds) / allDue : payees[i].due;
            if (!_pay(payee.account, amount)) continue;
            // Rounded up, so that many small refills never add up to more than the limit.
            uint256 used = (amount * 1 days + payee.dailyLimit - 1) / payee.dailyLimit;
            _wholeAt[payee.account] = _max(_wholeAt[payee.account], block.timestamp) + used;
            refilled += amount;
            emit Refilled(payee.account, amount);
        }

        // The reserve includes the refills above, paid or not.
        if (funds > reserve && _pay(_recipient, funds - reserve)) {
            surplus = funds - reserve;
            emit SurplusPaid(_recipient, surplus);
        }
    }

    /// Adds a payee or changes it.
    function setPayee(Payee calldata payee) external governed exclusive {
        _setPayee(payee);
    }

    function removePayee(address account) external governed exclusive {
        uint256 place = _placeOf(account);
        if (place == _payees.length) revert UnknownPayee(account);
        _payees[place] = _payees[_payees.length - 1];
        _payees.pop();
        emit PayeeChanged(account, 0, 0);
    }

    function setRecipient(address recipient) external governed exclusive {
        _setRecipient(recipient);
    }

    function setFeeTerms(FeeTerms calldata terms) external governed exclusive {
        _setFeeTerms(terms);
    }

    /// Everything in one call, for nodes that poll.
    /// @return recipient Who gets the surplus.
    /// @return terms The fee terms.
    /// @return balance Wei that the treasury holds, without the workers' shares.
    /// @return reserve Wei of it that the recipient does not get.
    /// @return payees The payees, in no order.
    function status()
        external
        view
        returns (
            address recipient,
            FeeTerms memory terms,
            uint256 balance,
            uint256 reserve,
            PayeeStatus[] memory payees
        )
    {
        (payees, , reserve) = _survey();
        return (_recipient, _feeTerms, _freeBalance(), reserve, payees);
    }

    function _setPayee(Payee memory payee) private {
        if (!_canReceive(payee.account)) revert BadParameter("account");
        if (payee.target == 0 || payee.target > MAX_AMOUNT) revert BadParameter("target");
        if (payee.dailyLimit == 0 || payee.dailyLimit > MAX_AMOUNT) revert BadParameter("dailyLimit");
        uint256 place = _placeOf(payee.account);
        if (place == MAX_PAYEES) revert TooManyPayees(MAX_PAYEES);
        if (place == _payees.length) _payees.push();
        _payees[place] = payee;
        emit PayeeChanged(payee.account, payee.target, payee.dailyLimit);
    }

    function _setRecipient(address recipient) private {
        if (!_canReceive(recipient)) revert BadParameter("recipient");
        _recipient = recipient;
        emit RecipientChanged(recipient);
    }

    function _setFeeTerms(FeeTerms memory terms) private {
        if (terms.marginPercent < MIN_MARGIN || terms.marginPercent > MAX_MARGIN) revert BadParameter("marginPercent");
        if (terms.minFloor == 0 || terms.minFloor > terms.maxFloor) revert BadParameter("minFloor");
        if (terms.maxFloor > MAX_FLOOR) revert BadParameter("maxFloor");
        _feeTerms = terms;
        emit FeeTermsChanged(terms.marginPercent, terms.minFloor, terms.maxFloor);
    }

    /// @return payees Each payee as it stands.
    /// @return allDue What a refill would pay them together.
    /// @return reserve All that they lack, and one daily limit of each for the time until more fees arrive.
    function _survey() private view returns (PayeeStatus[] memory payees, uint256 allDue, uint256 reserve) {
        payees = new PayeeStatus[](_payees.length);
        for (uint256 i; i < payees.length; ++i) {
            Payee memory payee = _payees[i];
            uint256 balance = payee.account.balance;
            uint256 lack = payee.target - _min(balance, payee.target);
            uint256 used = _max(_wholeAt[payee.account], block.timestamp) - block.timestamp;
            uint256 due = _min(lack, (uint256(payee.dailyLimit) * (1 days - used)) / 1 days);
            payees[i] = PayeeStatus(payee, balance, due);
            allDue += due;
            reserve += lack + payee.dailyLimit;
        }
    }

    /// The number of payees where the account is none of them.
    function _placeOf(address account) private view returns (uint256 place) {
        while (place < _payees.length && _payees[place].account != account) ++place;
    }
}
