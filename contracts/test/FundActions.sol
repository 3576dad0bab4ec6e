// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {PublicationFund} from "../src/PublicationFund.sol";
import {Treasury} from "../src/Treasury.sol";
import {VM} from "./IVm.sol";
import {RepaymentActions} from "./RepaymentActions.sol";

/// The treasury refills two keys, and the publication fund pays for proven checkpoints.
abstract contract FundActions is RepaymentActions {
    /// Wei.
    uint96 private constant TARGET = 1 ether;
    uint96 private constant DAILY_LIMIT = 1.5 ether;
    uint256 private constant REWARD = 1 gwei;

    /// Bitmap of the keys that are refilled.
    uint256 internal _payees = 3;
    address internal _recipient = _recipientAt(0);
    address private _fund;
    /// Wei that each key has got.
    uint256[2] private _refilled;
    mapping(uint256 => bool) private _rewarded;

    constructor() {
        Treasury.Payee[] memory payees = new Treasury.Payee[](2);
        (payees[0], payees[1]) = (_payeeAt(0), _payeeAt(1));
        _treasury = _deploy("Treasury", abi.encode(_rollup, _recipient, Treasury.FeeTerms(100, 1, 1), payees));
        _fund = _deploy("PublicationFund", abi.encode(_rollup, REWARD, 5000));
        VM.deal(_fund, 1 ether);
    }

    /// Fees come in, the keys spend ether, and anybody asks for repayments and refills.
    function distribute(bytes32 seed) external action(seed) {
        uint256 fees = _roll(4 ether);
        _check(_tryAs(STRANGER, _treasury, fees, ""), "the treasury refused fees");
        _income += fees;
        for (uint256 i = _roll(5); i != 0; --i) _useRepayments();
        uint256[2] memory balances = [_roll(1.2 ether), _roll(1.2 ether)];
        for (uint256 i; i < 2; ++i) VM.deal(_payeeAt(i).account, balances[i]);
        uint256 funds = _treasury.balance;
        uint256 surplus = _recipient.balance;
        _check(_try(_treasury, abi.encodeCall(Treasury.distribute, ())), "the treasury could not distribute");
        surplus = _recipient.balance - surplus;
        funds -= surplus + _checkRefill(0, balances[0]) + _checkRefill(1, balances[1]);
        _check(funds == _treasury.balance, "the treasury paid somebody else");
        (, uint256 shares) = _shares(address(0));
        _check(funds >= shares, "the treasury paid the workers' shares out");
        if (surplus == 0) return;
        _check(funds - shares >= _popCount(_payees) * DAILY_LIMIT, "the treasury paid its reserve out");
        _count("surpluses paid");
    }

    function claimReward(bytes32 seed) external action(seed) {
        uint256 number = _recent((_oneIn(4) ? _pending : _proven) + 1, 4);
        uint256 before = _fund.balance;
        (bool done, ) = _collect(STRANGER, _fund, _rewardCall(number));
        if (!done) return;
        _check(number != 0 && number <= _proven, "a checkpoint was rewarded that is not proven");
        _check(!_rewarded[_chain[number].id], "a checkpoint was rewarded twice");
        _rewarded[_chain[number].id] = true;
        bool isLate = _cameLate[_chain[number].id] && _chain[number].blobs == Blobs.Locked;
        _check(before - _fund.balance == (isLate ? REWARD / 2 : REWARD), "a publisher got a wrong reward");
        _count("rewards");
    }

    function _payeeAt(uint256 index) internal pure returns (Treasury.Payee memory) {
        return Treasury.Payee(address(uint160(0xc000 + index)), TARGET, DAILY_LIMIT);
    }

    function _recipientAt(uint256 index) internal pure returns (address) {
        return address(uint160(0xc100 + index));
    }

    /// @return amount Wei that the key has got.
    function _checkRefill(uint256 index, uint256 before) private returns (uint256 amount) {
        amount = _payeeAt(index).account.balance - before;
        if (amount == 0) return 0;
        _check(_has(_payees, index) && before + amount <= TARGET, "a key was refilled above its target");
        _refilled[index] += amount;
        uint256 allowed = (DAILY_LIMIT * (1 days + block.timestamp - GENESIS)) / 1 days;
        _check(_refilled[index] <= allowed, "a key got more than its daily limit");
        _count("refills");
    }

    function _rewardCall(uint256 number) private view returns (bytes memory) {
        Committee storage committee = _committeeOf(_proposalAt(number).slot);
        address[] memory members = _accountsOf(committee.members);
        return abi.encodeCall(PublicationFund.claim, (number, _checkpoint(number), committee.seed, members));
    }
}
