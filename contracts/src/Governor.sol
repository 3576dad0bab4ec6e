// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {TimelockController} from "@openzeppelin/contracts/governance/TimelockController.sol";

/// The only caller of a rollup's governed functions. Its owner schedules and cancels a change, and anyone executes it
/// after the delay. All scheduled changes stand in one list, so that a user needs no event history to see them.
contract Governor is TimelockController {
    struct Change {
        address target;
        /// When it can be executed, in seconds since 1970.
        uint64 readyAt;
        bytes32 salt;
        bytes data;
    }

    error OnlyPlainChanges();
    error OtherChangesScheduled();
    error TooManyChanges(uint256 limit);
    error ChangeTooLong(uint256 length, uint256 limit);
    error ChangeExpired(bytes32 id, uint256 expiredAt);

    event OwnerChanged(address indexed owner);

    /// Seconds for which a ready change can be executed. Without a limit an owner could keep one in reserve.
    uint256 public constant GRACE = 14 days;
    uint256 private constant MAX_CHANGES = 16;
    uint256 private constant MAX_DATA = 4096;

    /// The rollup's treasury, which this contract governs too; zero for none. It is named here to be found.
    address public immutable treasury;
    /// Zero once governance is renounced.
    address public owner;
    bytes32[] private _ids;
    mapping(bytes32 => Change) private _changes;

    /// @param delay In seconds. It is fixed, because the rollup checks its other periods against it.
    constructor(
        address owner_,
        uint256 delay,
        address treasury_
    ) TimelockController(delay, new address[](0), new address[](1), address(0)) {
        treasury = treasury_;
        _setOwner(owner_);
    }

    /// Hands governance over, or renounces it with zero. It must be the only scheduled change: one that is left
    /// would run in the name of an owner who never wanted it, or with nobody to cancel it.
    function setOwner(address owner_) external {
        if (msg.sender != address(this)) revert TimelockUnauthorizedCaller(msg.sender);
        if (_ids.length != 1) revert OtherChangesScheduled();
        _setOwner(owner_);
    }

    /// The changes that are scheduled, expired ones too until the owner cancels them.
    function scheduled() external view returns (bytes32[] memory ids, Change[] memory changes) {
        ids = _ids;
        changes = new Change[](ids.length);
        for (uint256 i; i < ids.length; ++i) {
            changes[i] = _changes[ids[i]];
        }
    }

    /// A change sends no ether and waits for no other. The rollup's `multicall` joins several into one.
    function schedule(
        address target,
        uint256 value,
        bytes calldata data,
        bytes32 predecessor,
        bytes32 salt,
        uint256 delay
    ) public override {
        super.schedule(target, value, data, predecessor, salt, delay);
        if (value != 0 || predecessor != 0 || delay > type(uint32).max) revert OnlyPlainChanges();
        if (data.length > MAX_DATA) revert ChangeTooLong(data.length, MAX_DATA);
        if (_ids.length == MAX_CHANGES) revert TooManyChanges(MAX_CHANGES);
        bytes32 id = hashOperation(target, value, data, predecessor, salt);
        _ids.push(id);
        _changes[id] = Change(target, uint64(block.timestamp + delay), salt, data);
    }

    function cancel(bytes32 id) public override {
        super.cancel(id);
        _forget(id);
    }

    function execute(
        address target,
        uint256 value,
        bytes calldata payload,
        bytes32 predecessor,
        bytes32 salt
    ) public payable override {
        bytes32 id = hashOperation(target, value, payload, predecessor, salt);
        uint256 expiredAt = getTimestamp(id) + GRACE;
        if (isOperationReady(id) && block.timestamp >= expiredAt) revert ChangeExpired(id, expiredAt);
        super.execute(target, value, payload, predecessor, salt);
        _forget(id);
    }

    /// A batch would be missing from the list.
    function scheduleBatch(
        address[] calldata,
        uint256[] calldata,
        bytes[] calldata,
        bytes32,
        bytes32,
        uint256
    ) public pure override {
        revert OnlyPlainChanges();
    }

    function executeBatch(
        address[] calldata,
        uint256[] calldata,
        bytes[] calldata,
        bytes32,
        bytes32
    ) public payable override {
        revert OnlyPlainChanges();
    }

    function updateDelay(uint256) public pure override {
        revert OnlyPlainChanges();
    }

    /// A second proposer would be missing from `owner`.
    function grantRole(bytes32, address) public pure override {
        revert OnlyPlainChanges();
    }

    function _setOwner(address owner_) private {
        _revokeRole(PROPOSER_ROLE, owner);
        _revokeRole(CANCELLER_ROLE, owner);
        if (owner_ != address(0)) {
            _grantRole(PROPOSER_ROLE, owner_);
            _grantRole(CANCELLER_ROLE, owner_);
        }

        owner = owner_;
        emit OwnerChanged(owner_);
    }

    function _forget(bytes32 id) private {
        uint256 place;
        while (_ids[place] != id) ++place;
        _ids[place] = _ids[_ids.length - 1];
        _ids.pop();
        delete _changes[id];
    }
}
