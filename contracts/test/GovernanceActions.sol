// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IAccessControl} from "@openzeppelin/contracts/access/IAccessControl.sol";
import {IERC1155Receiver} from "@openzeppelin/contracts/token/ERC1155/IERC1155Receiver.sol";
import {IERC721Receiver} from "@openzeppelin/contracts/token/ERC721/IERC721Receiver.sol";
import {GovernanceModule} from "../src/GovernanceModule.sol";
import {Governor} from "../src/Governor.sol";
import {IProofVerifier} from "../src/IProofVerifier.sol";
import {Parameters} from "../src/Parameters.sol";
import {Portal} from "../src/Portal.sol";
import {ProofModule} from "../src/ProofModule.sol";
import {Rollup} from "../src/Rollup.sol";
import {RollupCreator} from "../src/RollupCreator.sol";
import {RollupFactory} from "../src/RollupFactory.sol";
import {Term} from "../src/Term.sol";
import {Changes} from "./Changes.sol";

/// Changes are scheduled, cancelled and executed, made by the council, and tried by those who may not.
abstract contract GovernanceActions is Changes {
    /// The index of a change is its salt.
    Change[] private _changes;
    /// When the council last replaced code or provers.
    uint256 private _mendedAt;

    function schedule(bytes32 seed) external action(seed) {
        Kind kind = _oneIn(5) ? Kind.SetTerm : _anyKind();
        uint256 delay = _oneIn(4) ? _roll(GOVERNANCE_DELAY) : GOVERNANCE_DELAY;
        _schedule(_changeOf(kind), _oneIn(8) ? STRANGER : OWNER, delay);
    }

    function cancel(bytes32 seed) external action(seed) {
        if (_changes.length != 0) _cancel(_roll(_changes.length), _oneIn(2) ? STRANGER : OWNER);
    }

    function execute(bytes32 seed) external action(seed) {
        if (_changes.length == 0) return;
        uint256 index = _roll(_changes.length);
        if (_oneIn(2)) index = _roll(index + 1);
        _executeChange(index);
    }

    /// The council, or one that was replaced, tries changes at any time.
    function mendByCouncil(bytes32 seed) external action(seed) {
        for (uint256 left = _mayCouncilAct() ? 3 : 1; left != 0; --left) {
            Kind kind = _oneIn(4) ? _anyKind() : Kind(_roll(uint256(Kind.UpgradePortal) + 1));
            _changeAsCouncil(_changeOf(kind), _oneIn(8) ? COUNCIL : _council);
        }
    }

    function bypassGovernor(bytes32 seed) external action(seed) {
        address sender = [OWNER, OWNER, GUARDIAN, STRANGER][_roll(4)];
        Change memory change = _changeOf(_anyKind());
        bytes[] memory calls = new bytes[](1);
        calls[0] = _callOf(change);
        bytes memory data = _oneIn(3) ? abi.encodeCall(Rollup.multicall, (calls)) : calls[0];
        _check(!_tryAs(sender, _targetOf(change), 0, data), "a change took effect without its delay");
    }

    /// Calls a function that only another contract may call, or nobody.
    function intrude(bytes32 seed) external action(seed) {
        (address to, bytes memory data) = _intrusion(_roll(13));
        _check(!_tryAs(_oneIn(2) ? STRANGER : GUARDIAN, to, 0, data), "a function of the contracts' own was called");
        // The governor accepts these from anybody. The checks after each action find what one has changed.
        _tryAs(STRANGER, _governor, 0, _tokenHook(_roll(3)));
    }

    /// The owner cancels all changes, and schedules these.
    /// @return first The index of the first one.
    function _scheduleAnew(Change[] memory changes) internal returns (uint256 first) {
        first = _changes.length;
        for (uint256 i; i < first; ++i) {
            if (_changes[i].isOpen) _cancel(i, OWNER);
        }

        for (uint256 i; i < changes.length; ++i) {
            _check(_schedule(changes[i], OWNER, GOVERNANCE_DELAY), "the owner cannot schedule a change");
        }
    }

    /// The owner schedules other code or provers, and then the council mends the chain.
    function _mendAfterSchedule() internal {
        Kind kind = [Kind.SetVerifier, Kind.SetStandby, Kind.UpgradeCore, Kind.UpgradePortal][_roll(4)];
        Change memory upgrade;
        upgrade.kind = Kind.UpgradePortal;
        if (_schedule(_changeOf(kind), OWNER, GOVERNANCE_DELAY)) _changeAsCouncil(upgrade, _council);
    }

    /// Anybody tries the changes from before the council's mend, once users have had the time to leave.
    function _tryUndoingMend() internal {
        _warp(block.timestamp + GOVERNANCE_DELAY);
        for (uint256 i; i < _changes.length; ++i) {
            if (_replaces(_changes[i].kind) && _changes[i].scheduledAt <= _mendedAt) _executeChange(i);
        }
    }

    function _changeAsCouncil(Change memory change, address sender) internal returns (bool) {
        if (_sharesKeys(change) || !_tryChange(sender, _targetOf(change), _callOf(change))) return false;
        _check(sender == _council, "a council acted that was replaced");
        _check(_mayCouncilAct(), "the council acted on a chain without trouble");
        _check(change.kind <= Kind.UpgradePortal, "the council made a change that mends nothing");
        if (_replaces(change.kind)) _mendedAt = block.timestamp;
        _apply(change);
        _count("changes of the council");
        return true;
    }

    function _checkGoverned() internal view {
        _checkTerm(Term.Stake);
        for (uint8 term = uint8(Term.EquivocationPenalty); term <= uint8(Term.StandbyDelay); ++term) {
            _checkTerm(Term(term));
        }

        _check(address(ProofModule(_rollup).verifier()) == _verifiers[_verifier], "the verifier changed by itself");
        (IProofVerifier standby, , , ) = ProofModule(_rollup).standby();
        _check(address(standby) == _verifiers[_standby], "the standby changed by itself");
        bool canLeave = GovernanceModule(_rollup).usersCanLeave();
        bool mayWait = !canLeave && block.timestamp <= _manyDroppedAt + _timeToLeave();
        _check(canLeave == _canUsersLeave() || mayWait, "the exit window is not the model's");
        _checkVetoes();
    }

    function _schedule(Change memory change, address sender, uint256 delay) private returns (bool) {
        bytes memory data = _callOf(change);
        data = abi.encodeCall(Governor.schedule, (_targetOf(change), 0, data, 0, bytes32(_changes.length), delay));
        if (!_tryAs(sender, _governor, 0, data)) return false;
        _check(sender == OWNER, "a stranger scheduled a change");
        _changes.push(change);
        return true;
    }

    function _cancel(uint256 index, address sender) private returns (bool) {
        bytes32 id = keccak256(abi.encode(_targetOf(_changes[index]), 0, _callOf(_changes[index]), 0, index));
        if (!_tryAs(sender, _governor, 0, abi.encodeCall(Governor.cancel, (id)))) return false;
        _check(sender == OWNER, "a stranger cancelled a change");
        _changes[index].isOpen = false;
        _count("changes cancelled");
        return true;
    }

    function _executeChange(uint256 index) internal returns (bool) {
        Change memory change = _changes[index];
        bytes memory data = _callOf(change);
        data = abi.encodeCall(Governor.execute, (_targetOf(change), 0, data, 0, bytes32(index)));
        if (_sharesKeys(change) || !_tryChange(STRANGER, _governor, data)) return false;
        _check(change.isOpen, "a change ran twice, or after it was cancelled");
        _check(block.timestamp >= change.scheduledAt + GOVERNANCE_DELAY, "a change took effect before its delay");
        _check(!_isClosed || change.kind >= Kind.SetPayee, "a change took effect after the end of the chain");
        if (change.kind > Kind.Eject && change.kind < Kind.SetPayee) _checkExitWindow(change.scheduledAt);
        _check(!_replaces(change.kind) || change.scheduledAt > _mendedAt, "an older change undid a mend");
        _changes[index].isOpen = false;
        _apply(change);
        _count("changes executed");
        return true;
    }

    function _checkExitWindow(uint256 scheduledAt) private view {
        _check(!_isVetoed(), "a change took effect while a veto kept users from leaving");
        uint256 unproven = _proposalAt(_proven).state.deposits;
        _check(
            unproven == _deposits.length || _deposits[unproven].queuedAt > scheduledAt,
            "a change overtook a message that was queued before it"
        );
        _check(_canUsersLeave(), "a change took effect before the exit window was over");
    }

    function _canUsersLeave() private view returns (bool) {
        if (block.timestamp <= _revokedAt() + GOVERNANCE_DELAY) return false;
        return !_isVetoed() && !_isStalled() && block.timestamp > _exitsResumedAt + _timeToLeave();
    }

    function _replaces(Kind kind) private pure returns (bool) {
        return (kind > Kind.Eject && kind <= Kind.UpgradePortal) || kind == Kind.SetStandby;
    }

    function _checkTerm(Term term) private view {
        _check(GovernanceModule(_rollup).term(term) == _terms[term], "a term changed by itself");
    }

    function _intrusion(uint256 choice) private view returns (address, bytes memory) {
        Parameters memory none;
        bytes32 role = keccak256("PROPOSER_ROLE");
        if (choice == 0) return (_rollup, abi.encodeCall(GovernanceModule.initialize, (none)));
        if (choice == 1) return (_rollup, abi.encodeCall(GovernanceModule.growRing, (RING_SIZE)));
        if (choice == 2) return (_rollup, _mintCall());
        if (choice == 3) return (_portal, abi.encodeCall(Portal.upgradeTo, (_portalCodes[0], "")));
        if (choice == 4) return (_portal, abi.encodeCall(Portal.recordDeposit, (STRANGER, STRANGER, 1, 1, 1, "")));
        if (choice == 5) return (_factory, abi.encodeCall(RollupFactory.create, (hex"00")));
        if (choice == 6) return (_governor, abi.encodeCall(Governor.setOwner, (STRANGER)));
        if (choice == 7) return (_governor, abi.encodeCall(IAccessControl.revokeRole, (role, OWNER)));
        if (choice == 8) return (_governor, abi.encodeCall(IAccessControl.renounceRole, (role, OWNER)));
        if (choice == 9) return (_rollup, abi.encodeCall(GovernanceModule.publishGenesis, (role, "")));
        if (choice == 10) return (_portal, abi.encodeCall(Portal.deleteVetoedOutputs, ()));
        if (choice == 11) return (_creator, abi.encodeCall(RollupCreator.create, (hex"00")));
        return (
            _governor,
            abi.encodeCall(Governor.executeBatch, (new address[](0), new uint256[](0), new bytes[](0), 0, 0))
        );
    }

    function _tokenHook(uint256 choice) private pure returns (bytes memory) {
        uint256[] memory one = new uint256[](1);
        if (choice == 0) return abi.encodeCall(IERC721Receiver.onERC721Received, (STRANGER, OWNER, 1, ""));
        if (choice == 1) return abi.encodeCall(IERC1155Receiver.onERC1155Received, (STRANGER, OWNER, 1, 1, ""));
        return abi.encodeCall(IERC1155Receiver.onERC1155BatchReceived, (STRANGER, OWNER, one, one, ""));
    }
}
