// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Authority} from "./Authority.sol";
import {Links} from "./Links.sol";
import {Module} from "./Module.sol";
import {Parameters} from "./Parameters.sol";
import {Signatures} from "./Signatures.sol";
import {Stakes} from "./Stakes.sol";
import {Term} from "./Term.sol";

/// Validators, their stake, and the committee of each epoch.
contract ValidatorModule is Module, Stakes, Authority {
    error WrongStake(uint256 sent, uint256 required);
    error ZeroWithdrawer();
    error AlreadyRegistered(address validator);
    error NotWithdrawer(address caller, address withdrawer);
    error NotActive(address validator);
    error NotWithdrawable(address validator, uint256 withdrawableAt);
    error EpochAlreadySetUp(uint256 epoch);
    error NotAdmitted(address payer, address validator);
    error StaleRollCall(uint256 epoch, uint256 currentEpoch);
    error AlreadyReported(address validator, uint256 reportedAt);
    error AlreadyCounted(address witness, uint256 until);
    error NotReported(address validator);
    error MayStillAnswer(address validator, uint256 removableAt);
    error AtTheFloor(uint256 minCommittee);
    error ExitNotDue(address validator, uint256 until);
    error RegistrationReplayed(address validator);
    error TooManySeats(uint256 seats, uint256 left);

    event ValidatorRegistered(address indexed validator, address indexed withdrawer, uint256 stake);
    event ExitAnnounced(address indexed validator, uint256 noticeEnd);
    event StakeWithdrawn(address indexed validator, address indexed withdrawer, uint256 amount);
    event CommitteeDrawn(uint256 indexed epoch, bytes32 seed, bytes32 commitment, address[] members);
    event ReportCounted(address indexed validator, address indexed witness, uint256 count);
    event AbsenceReported(address indexed validator, address indexed witness, uint256 removableAt);
    event AbsenceAnswered(address indexed validator);
    event AbsentValidatorRemoved(address indexed validator);
    event SeatsChanged(address indexed payer, uint256 seats);
    event ValidatorEjected(address indexed validator);

    bytes32 private constant REGISTRATION_TYPE = keccak256("ValidatorRegistration(address withdrawer)");
    bytes32 private constant ROLL_CALL_TYPE = keccak256("RollCall(address validator,uint64 epoch)");

    bytes32 private immutable _registrationDomain;
    bytes32 private immutable _rollCallDomain;

    constructor(Parameters memory p, Links memory links) Module("ValidatorModule", p, links) {
        _registrationDomain = Signatures.domain("ValidatorRegistration", p.chainId, links.rollup);
        _rollCallDomain = Signatures.domain("RollCall", p.chainId, links.rollup);
    }

    /// Registers the validator whose key signed the withdrawer's address; the stake goes back to the withdrawer and to
    /// nobody else. Unless registration is open, the payer or the validator must be on the allow-list, or the payer
    /// must have a seat left. A key that has left is not paid for by strangers, because its old signature is public.
    function register(address withdrawer, bytes32 r, bytes32 vs) external payable onlyThroughRollup {
        if (msg.value != _terms[Term.Stake]) revert WrongStake(msg.value, _terms[Term.Stake]);
        if (withdrawer == address(0)) revert ZeroWithdrawer();
        bytes32 structHash = keccak256(abi.encode(REGISTRATION_TYPE, withdrawer));
        address validator = Signatures.recover(Signatures.digest(_registrationDomain, structHash), r, vs);
        if (validator == address(0)) revert Signatures.BadSignature();
        if (!mayRegister(msg.sender, validator)) revert NotAdmitted(msg.sender, validator);
        Validator storage v = _validators[validator];
        if (v.status != Status.None) revert AlreadyRegistered(validator);
        if (_retired[validator] && msg.sender != withdrawer && msg.sender != validator && !_admitted[msg.sender])
            revert RegistrationReplayed(validator);
        if (!_isAdmitted(msg.sender, validator)) --_seats[msg.sender];
        v.withdrawer = withdrawer;
        v.stake = uint96(msg.value);
        v.deposit = uint96(msg.value);
        v.status = Status.Queued;
        emit ValidatorRegistered(validator, withdrawer, msg.value);
        _change(validator, true);
    }

    /// Begins the exit of an active validator. From genesis on, at the floor it only gives notice, and a second call
    /// begins the exit after the governance delay. A notice lapses after as long again, so none is kept in reserve.
    function requestExit(address validator) external onlyThroughRollup {
        Validator storage v = _validators[validator];
        if (msg.sender != v.withdrawer) revert NotWithdrawer(msg.sender, v.withdrawer);
        if (v.status != Status.Active) revert NotActive(validator);
        if (_isAtFloor() && block.timestamp >= _genesisTime && _tips < CLOSED) {
            if (block.timestamp < v.noticeEnd) revert ExitNotDue(validator, v.noticeEnd);
            if (v.noticeEnd == 0 || block.timestamp > v.noticeEnd + _governanceDelay) {
                v.noticeEnd = uint40(block.timestamp + _governanceDelay);
                emit ExitAnnounced(validator, v.noticeEnd);
                return;
            }
        }

        _beginExit(validator, v);
    }

    /// Reports a validator absent, with the signature of another active validator, or answers, with the validator's own
    /// signature. Anyone may send it. The validator must answer once a third of the active ones have reported it, so
    /// faulty members alone remove nobody whom an outage keeps from L1.
    /// @param epoch The current one or the one before, so that an old signature shows nothing.
    function rollCall(address validator, uint64 epoch, bytes32 r, bytes32 vs) external onlyThroughRollup {
        uint256 current = _currentEpoch();
        if (epoch > current || current - epoch > 1) revert StaleRollCall(epoch, current);
        Validator storage v = _validators[validator];
        if (v.status != Status.Active) revert NotActive(validator);
        bytes32 structHash = keccak256(abi.encode(ROLL_CALL_TYPE, validator, epoch));
        address signer = Signatures.recover(Signatures.digest(_rollCallDomain, structHash), r, vs);
        if (signer == validator) {
            if (!v.isMissing) revert NotReported(validator);
            emit AbsenceAnswered(validator);
        } else {
            if (!_countReport(validator, signer)) return;
            emit AbsenceReported(validator, signer, block.timestamp + _terms[Term.AbsenceWindow]);
        }

        v.isMissing = signer != validator;
        v.rollCallAt = uint40(block.timestamp);
    }

    /// Begins the exit of a validator that has not answered a report, by anyone. It keeps its whole stake.
    function removeAbsent(address validator) external onlyThroughRollup {
        Validator storage v = _validators[validator];
        if (v.status != Status.Active) revert NotActive(validator);
        if (!v.isMissing) revert NotReported(validator);
        uint256 removableAt = v.rollCallAt + _terms[Term.AbsenceWindow];
        if (block.timestamp < removableAt) revert MayStillAnswer(validator, removableAt);
        _checkAboveFloor();
        emit AbsentValidatorRemoved(validator);
        _beginExit(validator, v);
    }

    /// Takes a validator off the allow-list, with its seats, and begins its exit. It keeps its stake. One that is
    /// leaving already is no error, or it could make a scheduled change fail that ejects several.
    function eject(address validator) external onlyThroughRollup staffs {
        _setSeats(validator, 0);
        Validator storage v = _validators[validator];
        if (v.status == Status.None || v.status == Status.Exiting) return;
        if (v.status == Status.Active) _checkAboveFloor();
        emit ValidatorEjected(validator);
        _beginExit(validator, v);
    }

    /// Lets a payer register so many more validators, and takes it off the allow-list, which has no limit.
    function setSeats(address payer, uint256 seats) external onlyThroughRollup staffs {
        _setSeats(payer, seats);
    }

    /// The same for the caller itself, and only downwards. It needs no delay, so a deployer's key need not stay able to
    /// register a third of the committee.
    function limitSeats(uint256 seats) external onlyThroughRollup {
        if (!_admitted[msg.sender] && seats >= _seats[msg.sender]) revert TooManySeats(seats, _seats[msg.sender]);
        _setSeats(msg.sender, seats);
    }

    /// Releases what is left of the stake once the exit delay is over.
    function withdrawStake(address validator) external onlyThroughRollup {
        Validator storage v = _validators[validator];
        uint256 withdrawableAt = v.withdrawableAt;
        if (withdrawableAt == 0 || block.timestamp < withdrawableAt) revert NotWithdrawable(validator, withdrawableAt);
        address withdrawer = v.withdrawer;
        uint256 amount = v.stake;
        delete _validators[validator];
        _retired[validator] = true;
        emit StakeWithdrawn(validator, withdrawer, amount);
        _send(withdrawer, amount);
    }

    /// Once in each epoch, by anyone: applies queued joins and exits, and draws the committee of the epoch that lies
    /// committeeLag ahead.
    /// Epochs before it that have none, after a pause or at the start, get theirs too.
    function setUpEpoch() external onlyThroughRollup {
        uint256 epoch = _currentEpoch();
        if (_epochsSetUp > epoch) revert EpochAlreadySetUp(epoch);
        _epochsSetUp = epoch + 1;
        _applyChanges(epoch);
        // The floor only holds the start back. Later the exit of one member would stop the chain.
        if (_set.length < (_tips == NOT_STARTED ? _terms[Term.MinCommittee] : 1)) return;
        for (uint256 drawn = epoch; drawn <= epoch + _committeeLag; ++drawn) {
            if (_committees[drawn] != 0) continue;
            _draw(drawn);
            if (drawn < epoch + 2) _drawnLate[drawn] = true;
        }
    }

    /// Proposer of a slot.
    /// @param seed Of the epoch's committee.
    /// @param members All of them in the order drawn.
    function proposerOf(uint256 slot, bytes32 seed, address[] calldata members) external view returns (address) {
        uint256 epoch = _epochOf(slot);
        _checkCommittee(epoch, seed, members);
        return members[_proposerIndex(epoch, slot, seed, members.length)];
    }

    /// A validator; zeros for others.
    function validators(
        address validator
    ) external view returns (address withdrawer, uint96 stake, uint32 position, uint64 withdrawableAt, Status status) {
        Validator storage v = _validators[validator];
        return (v.withdrawer, v.stake, v.position, v.withdrawableAt, v.status);
    }

    /// Whether a validator has yet to answer a report, and when it was last reported or answered.
    function absence(address validator) external view returns (bool isMissing, uint256 rollCallAt) {
        Validator storage v = _validators[validator];
        return (v.isMissing && v.status == Status.Active, v.rollCallAt);
    }

    /// From when a validator may exit at the floor, in seconds since 1970; zero without a notice that still counts.
    function noticeOf(address validator) external view returns (uint256) {
        Validator storage v = _validators[validator];
        return v.status == Status.Active && block.timestamp <= v.noticeEnd + _governanceDelay ? v.noticeEnd : 0;
    }

    function mayRegister(address payer, address validator) public view returns (bool) {
        return _isAdmitted(payer, validator) || _seats[payer] != 0;
    }

    /// How many more validators a payer may register without being on the allow-list.
    function seatsOf(address payer) external view returns (uint256) {
        return _seats[payer];
    }

    /// Validators in the set that have not begun to exit.
    function activeCount() external view returns (uint256) {
        return _activeCount;
    }

    function validatorCount() external view returns (uint256) {
        return _set.length;
    }

    function validatorAt(uint256 index) external view returns (address) {
        return _set[index];
    }

    /// Joins and exits that wait for a set-up.
    function pendingChanges() external view returns (uint256) {
        return _changes.length - _appliedChanges;
    }

    /// The commitment to an epoch's committee; zero where there is none.
    function committees(uint256 epoch) external view returns (bytes32) {
        return _committees[epoch];
    }

    function requiredStake() external view returns (uint256) {
        return _terms[Term.Stake];
    }

    function churnLimit() external view returns (uint256) {
        return _terms[Term.ChurnLimit];
    }

    function exitDelay() external view returns (uint256) {
        return _exitDelay;
    }

    function committeeSize() external view returns (uint256) {
        return _committeeSize;
    }

    function committeeLag() external view returns (uint256) {
        return _committeeLag;
    }

    /// Adds a report to those of one absence window. Older ones are forgotten, because the validator may have come
    /// back. After an answer nobody can report it for one window, which bounds its gas.
    /// @return Whether they are enough. Witnesses that exit after their report do not lower that number.
    function _countReport(address validator, address witness) private returns (bool) {
        if (_validators[witness].status != Status.Active) revert NotActive(witness);
        Validator storage v = _validators[validator];
        uint256 window = _terms[Term.AbsenceWindow];
        if (v.isMissing || (v.rollCallAt != 0 && block.timestamp < v.rollCallAt + window))
            revert AlreadyReported(validator, v.rollCallAt);
        Reports storage reports = _reports[validator];
        if (reports.count == 0 || block.timestamp >= reports.since + window)
            (reports.since, reports.count, reports.active) = (uint40(block.timestamp), 0, uint32(_activeCount));
        if (reports.witnesses[witness] == reports.since) revert AlreadyCounted(witness, reports.since + window);
        reports.witnesses[witness] = reports.since;
        emit ReportCounted(validator, witness, ++reports.count);
        return 3 * reports.count >= Math.max(reports.active, _activeCount);
    }

    /// Refuses to remove a validator against its will at the floor, so that a few cannot become the quorum.
    function _checkAboveFloor() private view {
        if (_isAtFloor()) revert AtTheFloor(_terms[Term.MinCommittee]);
    }

    function _setSeats(address payer, uint256 seats) private {
        delete _admitted[payer];
        _seats[payer] = seats;
        emit SeatsChanged(payer, seats);
    }

    function _isAdmitted(address payer, address validator) private view returns (bool) {
        return _terms[Term.OpenRegistration] != 0 || _admitted[payer] || _admitted[validator];
    }

    function _draw(uint256 epoch) private {
        bytes32 seed = keccak256(abi.encode(epoch, block.prevrandao));
        uint256 count = _set.length;
        uint256 size = count < _committeeSize ? count : _committeeSize;
        address[] memory members = new address[](size);
        // Fisher-Yates, only as far as needed. Zero stands for a place that was not touched and still holds its own
        // index.
        uint256[] memory moved = new uint256[](count);
        unchecked {
            for (uint256 i; i < size; ++i) {
                uint256 j = i + (uint256(keccak256(abi.encode(seed, i))) % (count - i));
                uint256 chosen = moved[j] == 0 ? j : moved[j] - 1;
                moved[j] = moved[i] == 0 ? i + 1 : moved[i];
                members[i] = _set[chosen];
            }
        }

        bytes32 commitment = _commit(seed, members);
        _committees[epoch] = commitment;
        emit CommitteeDrawn(epoch, seed, commitment, members);
    }
}
