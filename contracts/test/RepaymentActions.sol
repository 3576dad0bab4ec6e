// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Repayments} from "../src/Repayments.sol";
import {VM} from "./IVm.sol";
import {RepairActions} from "./RepairActions.sol";

/// Validators and provers enrol with the treasury, lose any part of their ether, and ask for it back.
abstract contract RepaymentActions is RepairActions {
    address internal _treasury;
    /// Wei that the treasury has got.
    uint256 internal _income;
    /// Wei that provers (true) and validators were repaid.
    mapping(bool => uint256) private _repaid;
    mapping(address => bool) private _hasEnrolled;

    function _useRepayments() internal {
        uint256 v = _roll(VALIDATORS);
        uint256 prover = _roll(_provers.length);
        _repay(_validators[v].account, _payerOf(v));
        _repay(_provers[prover], _provers[prover]);
        _enrolValidator(v);
        if (!_try(_treasury, abi.encodeCall(Repayments.enrolProver, (_provers[prover])))) return;
        _check(_isProverOf(_verifier, prover), "a stranger was enrolled as a prover");
        _hasEnrolled[_provers[prover]] = true;
    }

    /// @return own Wei that are set aside for a worker.
    /// @return all Those of all workers.
    function _shares(address worker) internal view returns (uint256 own, uint256 all) {
        (Repayments.WorkerStatus[] memory workers, ) = Repayments(_treasury).workers();
        for (uint256 i; i < workers.length; ++i) {
            if (workers[i].account == worker) own = workers[i].share;
            all += workers[i].share;
        }
    }

    function _enrolValidator(uint256 v) private {
        address account = _validators[v].account;
        uint256 signer = _oneIn(4) ? _roll(VALIDATORS) : v;
        address[] memory keys = new address[](1);
        keys[0] = _payerOf(v);
        bytes memory fields = abi.encode(
            keccak256("Enrolment(address[] keys,uint256 nonce)"),
            keccak256(abi.encodePacked(keys)),
            Repayments(_treasury).nonces(account)
        );
        bytes32 domain = _domain(keccak256("Enrolment"), block.chainid, _treasury);
        (bytes32 r, bytes32 vs) = _sign(VALIDATOR_KEYS + signer, domain, fields);
        if (!_try(_treasury, abi.encodeCall(Repayments.enrolValidator, (account, keys, r, vs)))) return;
        _check(signer == v && _validators[v].deposit != 0, "a stranger has named a validator's keys");
        _hasEnrolled[account] = true;
    }

    function _repay(address worker, address key) private {
        uint256 before = _roll(1 ether);
        VM.deal(key, before);
        uint256 funds = _treasury.balance;
        if (!_try(_treasury, abi.encodeCall(Repayments.repay, (worker)))) return;
        uint256 amount = key.balance - before;
        _check(_hasEnrolled[worker] && funds - amount == _treasury.balance, "the treasury repaid somebody else");
        _check(key.balance <= 1 ether, "a key was repaid more than it ever had");
        bool isProver = worker == key;
        _repaid[isProver] += amount;
        _check(_repaid[isProver] * 100 <= _income * (isProver ? 15 : 50), "workers got more than their shares");
        (uint256 own, uint256 all) = _shares(worker);
        _check(own == 0 && all <= _treasury.balance, "a share can be paid twice");
        if (amount != 0) _count(isProver ? bytes32("provers repaid") : bytes32("validators repaid"));
    }

    function _payerOf(uint256 v) private pure returns (address) {
        return address(uint160(0xc200 + v));
    }
}
