// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {RollupStorage} from "../src/RollupStorage.sol";
import {Term} from "../src/Term.sol";
import {ValidatorModule} from "../src/ValidatorModule.sol";
import {Deployment} from "./Deployment.sol";
import {IVm, VM} from "./IVm.sol";

/// Validators join, leave and are drawn. The model knows each one's stake. All but one of them are honest.
abstract contract ValidatorActions is Deployment {
    struct Validator {
        address account;
        /// Wei that it registered with; zero while it is not registered.
        uint256 deposit;
        uint256 stake;
        /// Up to this epoch it answers for a committee that it was drawn for.
        uint256 liableUntil;
        /// When its withdrawer last gave notice; zero for never.
        uint256 noticeAt;
    }

    struct Committee {
        bytes32 seed;
        /// The validator at each place; empty where no committee was drawn.
        bytes members;
        /// Drawn so late that a reorganisation may have changed it under a proposer.
        bool isLate;
    }

    uint256 internal constant VALIDATORS = 6;
    uint256 internal constant DISHONEST = 0;

    Validator[VALIDATORS] internal _validators;
    mapping(uint256 => Committee) internal _committees;
    /// Bitmap of the validators that sign nothing now.
    uint256 internal _offline;
    uint256 internal _epochsSetUp;
    /// Whether the chain has ended.
    bool internal _isClosed;
    /// The floor, or what exits after a notice have left.
    uint256 private _fewestActive;
    /// What governance allows the stranger as a payer. The handler itself is on the allow-list.
    bool internal _isStrangerAdmitted;
    uint256 internal _strangerSeats = 1;
    /// Bitmap of the validators whose stake was ever withdrawn.
    uint256 private _retired;
    mapping(address => uint8) private _indexOf;
    /// For a validator and a witness: when its last report is too old to count.
    uint256[VALIDATORS][VALIDATORS] private _reportedUntil;
    /// Wei: stakes that came in, stakes and rewards that went out, and penalties that stay in the rollup.
    uint256 private _staked;
    uint256 private _released;
    uint256 private _burnt;

    constructor() {
        VM.deal(address(this), 1e9 ether);
        VM.deal(STRANGER, 1e6 ether);
        VM.prank(_governor, _governor);
        ValidatorModule(_rollup).setSeats(STRANGER, _strangerSeats);
        for (uint8 v; v < VALIDATORS; ++v) {
            _validators[v].account = VM.addr(VALIDATOR_KEYS + v);
            _indexOf[_validators[v].account] = v;
            if (v != VALIDATORS - 1) _register(v, address(this), _terms[Term.Stake]);
        }

        _fewestActive = FLOOR;
        VM.warp(GENESIS);
    }

    function register(bytes32 seed) external action(seed) {
        uint256 v = _roll(VALIDATORS);
        for (uint256 i; i < VALIDATORS && _validators[v].deposit != 0; ++i) v = (v + 1) % VALIDATORS;
        address payer = _oneIn(2) ? STRANGER : address(this);
        if (_register(v, payer, _terms[Term.Stake] - (_oneIn(8) ? 1 : 0))) _count("registrations");
    }

    function requestExit(bytes32 seed) external action(seed) {
        uint256 first = _roll(VALIDATORS);
        // Sometimes the withdrawer takes all validators out, and at the floor it insists.
        if (_oneIn(_activeCount() > FLOOR ? 30 : 2)) {
            for (uint256 i; i < VALIDATORS && (i == 0 || _activeCount() >= FLOOR); ++i) {
                _requestExit((first + i) % VALIDATORS, address(_payee));
            }
        } else if (_canSpareOne()) {
            _requestExit(first, _oneIn(4) ? STRANGER : address(_payee));
        }
    }

    function withdrawStake(bytes32 seed) external action(seed) {
        _withdrawStake(_roll(VALIDATORS));
    }

    /// Reports a validator, answers, or removes a validator that has not answered.
    function rollCall(bytes32 seed) external action(seed) {
        // Most calls are about the same validator, so that its reports and its removal meet.
        uint256 v = _oneIn(4) ? _roll(VALIDATORS) : (_epoch() / 16 + 1) % VALIDATORS;
        bytes memory removal = abi.encodeCall(ValidatorModule.removeAbsent, (_validators[v].account));
        if (_oneIn(2) && _canSpareOne()) {
            if (_try(_rollup, removal)) _count("absentees removed");
        } else {
            for (uint256 left = 1 + _roll(4); left != 0; --left) _signRollCall(v, _roll(VALIDATORS));
        }

        _checkStake(v);
    }

    /// The stranger gives up seats, or tries to take more.
    function limitSeats(bytes32 seed) external action(seed) {
        uint256 seats = _roll(4);
        if (!_oneIn(4) || !_tryAs(STRANGER, _rollup, 0, abi.encodeCall(ValidatorModule.limitSeats, (seats)))) return;
        _check(_isStrangerAdmitted || seats < _strangerSeats, "a payer gave itself seats");
        (_isStrangerAdmitted, _strangerSeats) = (false, seats);
        _count("seats given up");
    }

    function setUpEpoch(bytes32 seed) external action(seed) {
        _setUpEpoch();
    }

    function _requestExit(uint256 v, address sender) internal {
        Validator storage validator = _validators[v];
        uint256 before = _activeCount();
        if (!_tryAs(sender, _rollup, 0, abi.encodeCall(ValidatorModule.requestExit, (validator.account)))) return;
        _check(sender != STRANGER, "a stranger began a validator's exit");
        bool needsNotice = before <= FLOOR && !_isClosed;
        if (_activeCount() == before) {
            _check(needsNotice, "an exit had to wait that harms no chain");
            validator.noticeAt = block.timestamp;
            _count("notices");
            return;
        }

        if (needsNotice) {
            uint256 waited = validator.noticeAt == 0 ? 0 : block.timestamp - validator.noticeAt;
            _check(waited >= GOVERNANCE_DELAY, "an exit went below the floor faster than the governance delay");
            _check(waited <= 2 * GOVERNANCE_DELAY, "a notice was kept in reserve");
        }

        if (before <= FLOOR) _fewestActive = before - 1;
        _count(needsNotice ? bytes32("exits after a notice") : bytes32("exits"));
    }

    function _withdrawStake(uint256 v) internal {
        Validator storage validator = _validators[v];
        bytes memory data = abi.encodeCall(ValidatorModule.withdrawStake, (validator.account));
        (bool done, uint256 amount) = _collect(STRANGER, _rollup, data);
        if (!done) return;
        _check(validator.deposit != 0 && amount <= validator.stake, "a stake was paid twice");
        _check(amount == validator.stake, "a stake was not paid in full");
        _check(_epoch() > validator.liableUntil, "a stake was paid while its validator was still liable");
        _released += amount;
        (validator.deposit, validator.stake, validator.noticeAt) = (0, 0, 0);
        _retired |= 1 << v;
        _count("stakes paid");
    }

    function _setUpEpoch() internal {
        VM.prevrandao(bytes32(_roll(type(uint256).max)));
        VM.recordLogs();
        bool done = _try(_rollup, abi.encodeCall(ValidatorModule.setUpEpoch, ()));
        IVm.Log[] memory logs = VM.getRecordedLogs();
        if (!done) return;
        _epochsSetUp = _epoch() + 1;
        _checkFloor();
        _fewestActive = Math.min(FLOOR, _activeCount());
        for (uint256 i; i < logs.length; ++i) {
            if (logs[i].topics[0] == ValidatorModule.CommitteeDrawn.selector) _addCommittee(logs[i]);
        }
    }

    /// Takes a penalty from the model's stake.
    /// @param reward Wei that the reporter got.
    function _charge(uint256 v, Term penalty, uint256 reward) internal {
        _check(v == DISHONEST, "an honest validator was slashed");
        Validator storage validator = _validators[v];
        uint256 amount = (validator.deposit * _terms[penalty]) / 10_000;
        if (amount > validator.stake) amount = validator.stake;
        _check(reward == (amount * _terms[Term.ReporterReward]) / 10_000, "a reporter got a wrong reward");
        validator.stake -= amount;
        _released += reward;
        _burnt += amount - reward;
        if (penalty != Term.WithholdingPenalty && _isActive(v)) _count("slashes at the floor");
        _checkStake(v);
    }

    function _checkStake(uint256 v) internal view {
        (, uint256 stake, , , ) = ValidatorModule(_rollup).validators(_validators[v].account);
        _check(v == DISHONEST || stake >= _validators[v].deposit, "an honest validator's stake shrank");
        _check(stake == _validators[v].stake, "a stake is not the deposit less the penalties");
        _checkFloor();
    }

    function _activeCount() internal view returns (uint256) {
        return ValidatorModule(_rollup).activeCount();
    }

    function _isActive(uint256 v) internal view returns (bool) {
        (, , , , RollupStorage.Status status) = ValidatorModule(_rollup).validators(_validators[v].account);
        return status == RollupStorage.Status.Active;
    }

    function _checkStakes() internal view {
        uint256 locked = _burnt;
        for (uint256 v; v < VALIDATORS; ++v) {
            _checkStake(v);
            locked += _validators[v].stake;
        }

        _check(ValidatorModule(_rollup).seatsOf(STRANGER) == _strangerSeats, "a payer kept or lost a seat");
        _check(_staked == _released + _rollup.balance, "the rollup's ether in is not ether out plus ether held");
        _check(_rollup.balance == locked, "the rollup does not hold the stakes and the penalties");
    }

    function _committeeOf(uint256 slot) internal view returns (Committee storage) {
        return _committees[slot / EPOCH_SLOTS];
    }

    function _quorumOf(uint256 slot) internal view returns (uint256) {
        return (_committeeOf(slot).members.length * 2) / 3 + 1;
    }

    /// @param signers A bitmap.
    function _isQuorum(uint256 signers, uint256 slot) internal view returns (bool) {
        return _popCount(signers) >= _quorumOf(slot);
    }

    function _accountsOf(bytes memory members) internal view returns (address[] memory accounts) {
        accounts = new address[](members.length);
        for (uint256 i; i < members.length; ++i) accounts[i] = _validators[uint8(members[i])].account;
    }

    function _register(uint256 v, address payer, uint256 value) internal returns (bool) {
        (bytes32 r, bytes32 vs) = _sign(
            VALIDATOR_KEYS + v,
            _domain(keccak256("ValidatorRegistration")),
            abi.encode(keccak256("ValidatorRegistration(address withdrawer)"), _payee)
        );
        bytes memory data = abi.encodeCall(ValidatorModule.register, (address(_payee), r, vs));
        if (!_tryAs(payer, _rollup, value, data)) return false;
        if (payer == STRANGER && !_isStrangerAdmitted) _takeSeat(v);
        _check(_validators[v].deposit == 0, "a registration replaced a stake");
        _check(value == _terms[Term.Stake], "a validator registered with a wrong stake");
        (_validators[v].deposit, _validators[v].stake) = (value, value);
        _staked += value;
        return true;
    }

    function _signRollCall(uint256 v, uint256 signer) internal {
        address account = _validators[v].account;
        (bytes32 r, bytes32 vs) = _sign(
            VALIDATOR_KEYS + signer,
            _domain(keccak256("RollCall")),
            abi.encode(keccak256("RollCall(address validator,uint64 epoch)"), account, _epoch())
        );
        if (!_try(_rollup, abi.encodeCall(ValidatorModule.rollCall, (account, uint64(_epoch()), r, vs)))) return;
        _count("roll calls");
        if (signer == v) return;
        _reportedUntil[v][signer] = block.timestamp + _terms[Term.AbsenceWindow];
        uint256 witnesses;
        for (uint256 w; w < VALIDATORS; ++w) {
            if (block.timestamp < _reportedUntil[v][w]) ++witnesses;
        }

        (bool isMissing, ) = ValidatorModule(_rollup).absence(account);
        bool areEnough = 3 * witnesses >= _activeCount();
        _check(!isMissing || areEnough, "less than a third made a validator absent");
    }

    function _takeSeat(uint256 v) private {
        _check(!_has(_retired, v), "a stranger replayed a registration");
        if (_terms[Term.OpenRegistration] != 0) return;
        _check(_strangerSeats != 0, "a payer registered a validator without a seat");
        --_strangerSeats;
        _count("seats taken");
    }

    function _addCommittee(IVm.Log memory log) private {
        uint256 epoch = uint256(log.topics[1]);
        (bytes32 seed, , address[] memory accounts) = abi.decode(log.data, (bytes32, bytes32, address[]));
        _check(_committees[epoch].seed == 0, "a committee was drawn twice");
        uint256 count = ValidatorModule(_rollup).validatorCount();
        if (count < FLOOR) _count("draws below the floor");
        _check(accounts.length == (count < 4 ? count : 4), "a committee has a wrong size");
        bytes memory members = new bytes(accounts.length);
        for (uint256 i; i < accounts.length; ++i) {
            uint8 v = _indexOf[accounts[i]];
            members[i] = bytes1(v);
            _check(_validators[v].deposit != 0, "a member has no deposit");
            _validators[v].liableUntil = epoch + _proofWindow;
        }

        _committees[epoch] = Committee(seed, members, epoch < _epoch() + 2);
    }

    /// Most runs keep a committee, so that they get far.
    function _canSpareOne() private returns (bool) {
        return _activeCount() > 4 || _oneIn(12);
    }

    function _checkFloor() private view {
        _check(_activeCount() >= _fewestActive, "the active set went below the floor without notice");
    }
}
