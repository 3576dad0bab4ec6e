// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IGoverned} from "./IGoverned.sol";
import {IProvers} from "./IProvers.sol";
import {Signatures} from "./Signatures.sol";

/// The part of the treasury that repays workers: validators and provers. A record of each checkpoint's cost would make
/// `propose` a sixth dearer, so a key's cost is what it lacks to the highest balance that was seen. A worker can feign
/// that, and is therefore paid only from its own share of the income.
abstract contract Repayments {
    struct Group {
        /// The enrolled workers.
        uint32 count;
        /// All that could enrol, as of the last enrolment or repayment.
        uint32 size;
        /// Wei that were set aside for a worker that has always been enrolled.
        uint128 perWorker;
    }

    struct Worker {
        /// In the list, counted from 1; 0 while it is not enrolled.
        uint32 place;
        uint8 group;
        /// Its group's `perWorker` when it was enrolled or last repaid.
        uint128 settled;
        address[] keys;
    }

    struct WorkerStatus {
        address account;
        /// Wei that are set aside for it.
        uint256 share;
        /// Keccak-256 of its keys, 32 bytes each.
        bytes32 keysHash;
    }

    error NotAWorker(address account);
    error AlreadyEnrolled(address account);
    error BadParameter(string name);
    error TooLittleGas(uint256 gasLimit);
    error Reentered();

    /// Without keys it is no longer enrolled.
    event WorkerChanged(address indexed worker, address[] keys);
    event Repaid(address indexed worker, address indexed key, uint256 amount);
    event PaymentRefused(address indexed account, uint256 amount);

    bytes32 private constant ENROLMENT_TYPE = keccak256("Enrolment(address[] keys,uint256 nonce)");
    uint8 private constant VALIDATORS = 0;
    uint8 private constant PROVERS = 1;
    /// Of the income. At the default margin, data costs at most about half of the fees that it pays.
    uint256 private constant VALIDATORS_PERCENT = 50;
    uint256 private constant PROVERS_PERCENT = 15;
    uint256 private constant MAX_KEYS = 3;
    /// Gas for a receiver's code: enough for a wallet that writes a new storage slot under Amsterdam.
    uint256 private constant PAYMENT_GAS = 200_000;
    /// Gas that a call itself costs before its target runs, with a new account under Amsterdam.
    uint256 private constant CALL_GAS = 250_000;

    /// It need not exist yet: its governor names this contract, and so is deployed later.
    IGoverned public immutable rollup;

    /// How often a validator has enrolled.
    mapping(address => uint256) public nonces;
    Group[2] private _groups;
    address[] private _enrolled;
    mapping(address => Worker) private _workers;
    /// Wei, by key.
    mapping(address => uint256) private _highest;
    mapping(address => uint256) private _repaid;
    uint256 private _allRepaid;
    /// Wei of the balance whose shares are set aside already, and the shares that wait. The rest is new income.
    uint128 private _counted;
    uint128 private _setAside;
    bool private transient _isBusy;

    modifier exclusive() {
        if (_isBusy) revert Reentered();
        _isBusy = true;
        _;
        _isBusy = false;
    }

    constructor(IGoverned rollup_) {
        rollup = rollup_;
    }

    /// Names the keys that pay for a validator of the set, in place of its former ones. Anyone may send it.
    /// @param r Of the validator's signature of Enrolment.
    /// @param vs Of the same signature.
    function enrolValidator(address validator, address[] calldata keys, bytes32 r, bytes32 vs) external exclusive {
        (, , uint32 position, , ) = rollup.validators(validator);
        if (position == 0) revert NotAWorker(validator);
        bytes32 fields = keccak256(abi.encode(ENROLMENT_TYPE, keccak256(abi.encodePacked(keys)), nonces[validator]++));
        bytes32 digest = Signatures.digest(Signatures.domain("Enrolment", block.chainid, address(this)), fields);
        if (Signatures.recover(digest, r, vs) != validator) revert Signatures.BadSignature();
        if (keys.length == 0 || keys.length > MAX_KEYS) revert BadParameter("keys");
        _enrol(validator, VALIDATORS, keys);
    }

    /// Enrols a prover of the rollup's verifier, which pays with its own key. Anyone may call it.
    function enrolProver(address prover) external exclusive {
        if (_workers[prover].place != 0) revert AlreadyEnrolled(prover);
        address[] memory keys = new address[](1);
        keys[0] = prover;
        _enrol(prover, PROVERS, keys);
    }

    /// Repays a worker's keys from its share, and frees the rest of that share. What the keys still lack waits for the
    /// next income. A worker that has left is repaid for the last time. Anyone may call it.
    function repay(address account) external exclusive {
        Worker storage worker = _workers[account];
        if (worker.place == 0) revert NotAWorker(account);
        bool isServing = _review(account, worker.group);
        _shareIncome();
        uint256 share = _takeShare(worker);
        for (uint256 i; i < worker.keys.length; ++i) {
            address key = worker.keys[i];
            uint256 amount = _min(share, _observe(key));
            if (!_pay(key, amount)) continue;
            share -= amount;
            _repaid[key] += amount;
            _allRepaid += amount;
            emit Repaid(account, key, amount);
        }

        if (!isServing) _remove(account);
    }

    /// @return enrolled The workers, in no order.
    /// @return provers Those of the rollup's verifier, enrolled or not.
    function workers() external view returns (WorkerStatus[] memory enrolled, address[] memory provers) {
        enrolled = new WorkerStatus[](_enrolled.length);
        for (uint256 i; i < enrolled.length; ++i) {
            Worker storage worker = _workers[_enrolled[i]];
            uint256 share = _groups[worker.group].perWorker + _newShare(worker.group) - worker.settled;
            enrolled[i] = WorkerStatus(_enrolled[i], share, keccak256(abi.encodePacked(worker.keys)));
        }

        provers = _provers();
    }

    /// Wei that were ever repaid to some keys, and to all.
    function repaid(address[] calldata keys) external view returns (uint256 toKeys, uint256 toAll) {
        for (uint256 i; i < keys.length; ++i) {
            toKeys += _repaid[keys[i]];
        }

        toAll = _allRepaid;
    }

    /// Sets the workers' shares of new income aside. It comes before each payment and each change of the workers.
    function _shareIncome() internal {
        _setAside = uint128(address(this).balance - _freeBalance());
        _groups[VALIDATORS].perWorker += uint128(_newShare(VALIDATORS));
        _groups[PROVERS].perWorker += uint128(_newShare(PROVERS));
        _counted = uint128(address(this).balance);
    }

    /// The receiver gets a fixed amount of gas, and nothing of its answer is copied: it cannot fail the others.
    function _pay(address to, uint256 amount) internal returns (bool isPaid) {
        if (amount == 0) return false;
        _counted -= uint128(amount);
        // Otherwise a caller could starve a receiver, and an estimate of gas could do so by accident.
        if (gasleft() < (PAYMENT_GAS * 64) / 63 + CALL_GAS) revert TooLittleGas(PAYMENT_GAS);
        assembly ("memory-safe") {
            isPaid := call(PAYMENT_GAS, to, amount, 0, 0, 0, 0)
        }

        if (isPaid) return true;
        _counted += uint128(amount);
        emit PaymentRefused(to, amount);
    }

    /// Wei of the balance that are no worker's share.
    function _freeBalance() internal view returns (uint256 free) {
        free = address(this).balance - _setAside;
        free -= _newShare(VALIDATORS) * _groups[VALIDATORS].count + _newShare(PROVERS) * _groups[PROVERS].count;
    }

    function _canReceive(address account) internal view returns (bool) {
        return account != address(0) && account != address(this);
    }

    function _min(uint256 a, uint256 b) internal pure returns (uint256) {
        return a < b ? a : b;
    }

    function _max(uint256 a, uint256 b) internal pure returns (uint256) {
        return a < b ? b : a;
    }

    function _enrol(address account, uint8 group, address[] memory keys) private {
        if (!_review(account, group)) revert NotAWorker(account);
        _shareIncome();
        Worker storage worker = _workers[account];
        // Anybody can enrol a prover, which must not keep the same key from its share as a validator.
        if (worker.place != 0 && worker.group != group) _remove(account);
        if (worker.place == 0) {
            _enrolled.push(account);
            (worker.place, worker.group, worker.settled) = (uint32(_enrolled.length), group, _groups[group].perWorker);
            ++_groups[group].count;
        }

        worker.keys = keys;
        for (uint256 i; i < keys.length; ++i) {
            if (!_canReceive(keys[i])) revert BadParameter("keys");
            _observe(keys[i]);
        }

        emit WorkerChanged(account, keys);
    }

    function _remove(address account) private {
        Worker storage worker = _workers[account];
        _takeShare(worker);
        address last = _enrolled[_enrolled.length - 1];
        _enrolled[worker.place - 1] = last;
        _workers[last].place = worker.place;
        _enrolled.pop();
        --_groups[worker.group].count;
        delete _workers[account];
        emit WorkerChanged(account, new address[](0));
    }

    function _takeShare(Worker storage worker) private returns (uint128 share) {
        share = _groups[worker.group].perWorker - worker.settled;
        worker.settled += share;
        _setAside -= share;
    }

    /// @return lack Wei that the key has less than at its highest.
    function _observe(address key) private returns (uint256 lack) {
        _highest[key] = _max(_highest[key], key.balance);
        lack = _highest[key] - key.balance;
        // The sender has paid for all its gas in advance, and gets back what stays unused.
        // solhint-disable-next-line avoid-tx-origin
        if (key == tx.origin) lack -= _min(lack, gasleft() * tx.gasprice);
    }

    /// Updates a group's size from the rollup.
    /// @return isServing Whether an account belongs to it. A validator does until its stake is free, because the fees
    /// of its last slots take days to arrive.
    function _review(address account, uint8 group) private returns (bool isServing) {
        if (group == VALIDATORS) {
            _groups[group].size = uint32(rollup.validatorCount());
            (, , uint32 position, uint64 withdrawableAt, ) = rollup.validators(account);
            return position != 0 || block.timestamp < withdrawableAt;
        }

        address[] memory provers = _provers();
        _groups[group].size = uint32(provers.length);
        for (uint256 i; i < provers.length; ++i) {
            if (provers[i] == account) return true;
        }
    }

    function _provers() private view returns (address[] memory) {
        IProvers verifier = IProvers(rollup.verifier());
        uint256 gasBefore = gasleft();
        try verifier.allProvers() returns (address[] memory provers) {
            return provers;
        } catch {
            // Otherwise a caller could starve the verifier, and so remove a prover.
            if (gasleft() < gasBefore / 32) revert TooLittleGas(gasBefore);
            return new address[](0);
        }
    }

    /// Wei of the new income for each worker of a group.
    function _newShare(uint8 group) private view returns (uint256) {
        Group storage known = _groups[group];
        if (known.count == 0) return 0;
        uint256 percent = group == VALIDATORS ? VALIDATORS_PERCENT : PROVERS_PERCENT;
        return ((address(this).balance - _counted) * percent) / (100 * _max(known.size, known.count));
    }
}
