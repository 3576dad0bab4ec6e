// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {CommitteeChecks} from "./CommitteeChecks.sol";
import {Links} from "./Links.sol";
import {Module} from "./Module.sol";
import {Parameters} from "./Parameters.sol";
import {Signatures} from "./Signatures.sol";
import {Stakes} from "./Stakes.sol";

/// Validators, their stake, and the committee of each epoch.
contract ValidatorModule is Module, Stakes, CommitteeChecks {
    error WrongStake(uint256 sent, uint256 required);
    error ZeroWithdrawer();
    error AlreadyRegistered(address validator);
    error NotWithdrawer(address caller, address withdrawer);
    error NotActive(address validator);
    error NotWithdrawable(address validator, uint256 withdrawableAt);
    error EpochAlreadySetUp(uint256 epoch);

    event ValidatorRegistered(address indexed validator, address indexed withdrawer, uint256 stake);
    event StakeWithdrawn(address indexed validator, address indexed withdrawer, uint256 amount);
    event CommitteeDrawn(uint256 indexed epoch, bytes32 seed, bytes32 commitment, address[] members);

    bytes32 private constant REGISTRATION_TYPE = keccak256("ValidatorRegistration(address withdrawer)");

    bytes32 private immutable _registrationDomain;

    constructor(Parameters memory p, Links memory links) Module("ValidatorModule", p, links) {
        _registrationDomain = Signatures.domain("ValidatorRegistration", p.chainId, links.rollup);
    }

    /// Registers the validator whose key signed the withdrawer's address; the stake goes back to the withdrawer and to
    /// nobody else.
    function register(address withdrawer, bytes32 r, bytes32 vs) external payable onlyThroughRollup {
        if (msg.value != _requiredStake) revert WrongStake(msg.value, _requiredStake);
        if (withdrawer == address(0)) revert ZeroWithdrawer();
        bytes32 structHash = keccak256(abi.encode(REGISTRATION_TYPE, withdrawer));
        address validator = Signatures.recover(Signatures.digest(_registrationDomain, structHash), r, vs);
        if (validator == address(0)) revert Signatures.BadSignature();
        Validator storage v = _validators[validator];
        if (v.status != Status.None) revert AlreadyRegistered(validator);
        v.withdrawer = withdrawer;
        v.stake = uint96(msg.value);
        v.status = Status.Queued;
        emit ValidatorRegistered(validator, withdrawer, msg.value);
        _change(validator, true);
    }

    /// Begins the exit of an active validator.
    function requestExit(address validator) external onlyThroughRollup {
        Validator storage v = _validators[validator];
        if (msg.sender != v.withdrawer) revert NotWithdrawer(msg.sender, v.withdrawer);
        if (v.status != Status.Active) revert NotActive(validator);
        _beginExit(validator, v);
    }

    /// Releases what is left of the stake once the exit delay is over.
    function withdrawStake(address validator) external onlyThroughRollup {
        Validator storage v = _validators[validator];
        uint256 withdrawableAt = v.withdrawableAt;
        if (withdrawableAt == 0 || block.timestamp < withdrawableAt) revert NotWithdrawable(validator, withdrawableAt);
        address withdrawer = v.withdrawer;
        uint256 amount = v.stake;
        delete _validators[validator];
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
        if (_set.length < _committeeSize) return;
        for (uint256 drawn = epoch; drawn <= epoch + _committeeLag; ++drawn) {
            if (_committees[drawn] == 0) _draw(drawn);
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
        return _requiredStake;
    }

    function churnLimit() external view returns (uint256) {
        return _churnLimit;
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

    function _draw(uint256 epoch) private {
        bytes32 seed = keccak256(abi.encode(epoch, block.prevrandao));
        uint256 count = _set.length;
        uint256 size = _committeeSize;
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
