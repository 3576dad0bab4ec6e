// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {EvidenceModule} from "./EvidenceModule.sol";
import {GovernanceModule} from "./GovernanceModule.sol";
import {IPart} from "./IPart.sol";
import {IRouter} from "./IRouter.sol";
import {InboxModule} from "./InboxModule.sol";
import {Links} from "./Links.sol";
import {Modules} from "./Modules.sol";
import {Parameters} from "./Parameters.sol";
import {ProofModule} from "./ProofModule.sol";
import {RollupConfig} from "./RollupConfig.sol";
import {ValidatorModule} from "./ValidatorModule.sol";

/// Sends each call that the core does not answer to the module that has the function. A core's modules are fixed.
abstract contract Router is IRouter, RollupConfig {
    error WrongPart(string name);

    address private immutable _validatorModule;
    address private immutable _inboxModule;
    address private immutable _proofModule;
    address private immutable _evidenceModule;
    address private immutable _governanceModule;

    /// The checks catch a deployment that mixes parts up. They cannot show that a part has the published code: compare
    /// the code at the addresses that `parts` gives.
    constructor(Parameters memory p, Links memory links, Modules memory modules) RollupConfig(p, links) {
        if (
            _ask(links.portal, abi.encodeCall(_portal.rollup, ())) != bytes32(uint256(uint160(links.rollup))) ||
            _portal.FINALIZATION_PERIOD_SECONDS() != p.withdrawalDelay
        ) revert WrongPart("Portal");
        if (_ask(links.governor, abi.encodeWithSignature("getMinDelay()")) != bytes32(uint256(p.governanceDelay)))
            revert WrongPart("Governor");
        _checkPart(links.attestationJudge, "AttestationJudge", abi.encode("AttestationJudge", p.chainId, links.rollup));
        _checkPart(links.faultJudge, "FaultJudge", abi.encode("FaultJudge 5", p.chainId));
        _checkPart(modules.validatorModule, "ValidatorModule", abi.encode("ValidatorModule", p, links));
        _checkPart(modules.inboxModule, "InboxModule", abi.encode("InboxModule", p, links));
        _checkPart(modules.proofModule, "ProofModule", abi.encode("ProofModule", p, links));
        _checkPart(modules.evidenceModule, "EvidenceModule", abi.encode("EvidenceModule", p, links));
        _checkPart(modules.governanceModule, "GovernanceModule", abi.encode("GovernanceModule", p, links));
        _validatorModule = modules.validatorModule;
        _inboxModule = modules.inboxModule;
        _proofModule = modules.proofModule;
        _evidenceModule = modules.evidenceModule;
        _governanceModule = modules.governanceModule;
    }

    /// Ether without a call would belong to nobody.
    receive() external payable {
        _refuse();
    }

    /// Payable, since some functions of the modules are; the others refuse ether themselves.
    // solhint-disable-next-line no-complex-fallback
    fallback() external payable {
        address module = _moduleOf(msg.sig);
        if (module == address(0)) _refuse();
        assembly ("memory-safe") {
            let free := mload(0x40)
            calldatacopy(free, 0, calldatasize())
            let done := delegatecall(gas(), module, free, calldatasize(), 0, 0)
            returndatacopy(free, 0, returndatasize())
            if iszero(done) {
                revert(free, returndatasize())
            }
            return(free, returndatasize())
        }
    }

    /// @inheritdoc IRouter
    function parts() external view returns (Links memory links, Modules memory modules) {
        links = Links(_rollup, address(_portal), address(_attestationJudge), _faultJudge, _governor);
        modules = Modules(_validatorModule, _inboxModule, _proofModule, _evidenceModule, _governanceModule);
    }

    /// Zero for a selector that no module has.
    function _moduleOf(bytes4 selector) private view returns (address) {
        if (
            selector == InboxModule.deposit.selector ||
            selector == InboxModule.depositTransaction.selector ||
            selector == InboxModule.depositFrom.selector ||
            selector == InboxModule.inHashOf.selector ||
            selector == InboxModule.depositCount.selector ||
            selector == InboxModule.forcedAfter.selector ||
            selector == InboxModule.maxBacklog.selector ||
            selector == InboxModule.portal.selector ||
            selector == bytes4(keccak256("MAX_DEPOSIT_GAS()")) ||
            selector == bytes4(keccak256("MAX_DEPOSIT_DATA()")) ||
            selector == bytes4(keccak256("MAX_SLOT_MESSAGES()")) ||
            selector == bytes4(keccak256("MAX_SLOT_GAS()"))
        ) return _inboxModule;
        if (
            selector == ProofModule.submitProof.selector ||
            selector == ProofModule.confirmProof.selector ||
            selector == ProofModule.veto.selector ||
            selector == ProofModule.vetoAt.selector ||
            selector == ProofModule.liftVeto.selector ||
            selector == ProofModule.liftVetoAt.selector ||
            selector == ProofModule.releasePayouts.selector ||
            selector == ProofModule.proofOf.selector ||
            selector == ProofModule.payoutOf.selector ||
            selector == ProofModule.vetoes.selector ||
            selector == ProofModule.revokeProofs.selector ||
            selector == ProofModule.revocations.selector ||
            selector == ProofModule.judgeProof.selector ||
            selector == ProofModule.close.selector ||
            selector == ProofModule.prune.selector ||
            selector == ProofModule.warmRing.selector ||
            selector == ProofModule.proofStatement.selector ||
            selector == ProofModule.tips.selector ||
            selector == ProofModule.checkpointHash.selector ||
            selector == ProofModule.provenHash.selector ||
            selector == ProofModule.ended.selector ||
            selector == ProofModule.latePublishers.selector ||
            selector == ProofModule.currentSlot.selector ||
            selector == ProofModule.currentEpoch.selector ||
            selector == ProofModule.genesisHash.selector ||
            selector == ProofModule.genesisTime.selector ||
            selector == ProofModule.slotDuration.selector ||
            selector == ProofModule.epochSlots.selector ||
            selector == ProofModule.inclusionWindow.selector ||
            selector == ProofModule.maxChunks.selector ||
            selector == ProofModule.proofWindow.selector ||
            selector == ProofModule.ringSize.selector ||
            selector == ProofModule.closeDelay.selector ||
            selector == ProofModule.standby.selector ||
            selector == ProofModule.verifier.selector
        ) return _proofModule;
        if (
            selector == ValidatorModule.register.selector ||
            selector == ValidatorModule.requestExit.selector ||
            selector == ValidatorModule.rollCall.selector ||
            selector == ValidatorModule.removeAbsent.selector ||
            selector == ValidatorModule.absence.selector ||
            selector == ValidatorModule.noticeOf.selector ||
            selector == ValidatorModule.mayRegister.selector ||
            selector == ValidatorModule.seatsOf.selector ||
            selector == ValidatorModule.setSeats.selector ||
            selector == ValidatorModule.limitSeats.selector ||
            selector == ValidatorModule.eject.selector ||
            selector == ValidatorModule.activeCount.selector ||
            selector == ValidatorModule.withdrawStake.selector ||
            selector == ValidatorModule.setUpEpoch.selector ||
            selector == ValidatorModule.proposerOf.selector ||
            selector == ValidatorModule.validators.selector ||
            selector == ValidatorModule.validatorCount.selector ||
            selector == ValidatorModule.validatorAt.selector ||
            selector == ValidatorModule.pendingChanges.selector ||
            selector == ValidatorModule.committees.selector ||
            selector == ValidatorModule.requiredStake.selector ||
            selector == ValidatorModule.churnLimit.selector ||
            selector == ValidatorModule.exitDelay.selector ||
            selector == ValidatorModule.committeeSize.selector ||
            selector == ValidatorModule.committeeLag.selector
        ) return _validatorModule;
        if (
            selector == EvidenceModule.slashEquivocation.selector ||
            selector == EvidenceModule.slash.selector ||
            selector == EvidenceModule.invalidate.selector ||
            selector == EvidenceModule.drop.selector ||
            selector == EvidenceModule.rollBack.selector ||
            selector == EvidenceModule.rollBackVotes.selector ||
            selector == EvidenceModule.dropStatement.selector ||
            selector == EvidenceModule.callForCheckpoint.selector ||
            selector == EvidenceModule.slashWithholding.selector ||
            selector == EvidenceModule.callOf.selector ||
            selector == EvidenceModule.calledCheckpoint.selector ||
            selector == EvidenceModule.equivocationPenalty.selector ||
            selector == EvidenceModule.publicationPenalty.selector ||
            selector == EvidenceModule.withholdingPenalty.selector ||
            selector == EvidenceModule.reporterReward.selector ||
            selector == EvidenceModule.callWindow.selector
        ) return _evidenceModule;
        if (
            selector == GovernanceModule.initialize.selector ||
            selector == GovernanceModule.publishGenesis.selector ||
            selector == GovernanceModule.genesisFile.selector ||
            selector == GovernanceModule.registrar.selector ||
            selector == GovernanceModule.setTerm.selector ||
            selector == GovernanceModule.setVerifier.selector ||
            selector == GovernanceModule.setAdmitted.selector ||
            selector == GovernanceModule.setGuardian.selector ||
            selector == GovernanceModule.setStandby.selector ||
            selector == GovernanceModule.setCouncil.selector ||
            selector == GovernanceModule.growRing.selector ||
            selector == GovernanceModule.council.selector ||
            selector == GovernanceModule.setFork.selector ||
            selector == GovernanceModule.upgradeCore.selector ||
            selector == GovernanceModule.upgradePortal.selector ||
            selector == GovernanceModule.pause.selector ||
            selector == GovernanceModule.unpause.selector ||
            selector == GovernanceModule.term.selector ||
            selector == GovernanceModule.governance.selector ||
            selector == GovernanceModule.forks.selector ||
            selector == GovernanceModule.usersCanLeave.selector ||
            selector == GovernanceModule.unbackedEther.selector ||
            selector == GovernanceModule.exitTime.selector
        ) return _governanceModule;
        return address(0);
    }

    function _checkPart(address part, string memory name, bytes memory identity) private view {
        if (_ask(part, abi.encodeCall(IPart.partId, ())) != keccak256(identity)) revert WrongPart(name);
    }

    /// The word that a view returns; zero where the address has no such view.
    function _ask(address part, bytes memory call) private view returns (bytes32) {
        (bool done, bytes memory answer) = part.staticcall(call);
        return done && answer.length == 32 ? bytes32(answer) : bytes32(0);
    }

    /// Reverts without data, as a contract does that lacks a function.
    function _refuse() private pure {
        assembly ("memory-safe") {
            revert(0, 0)
        }
    }
}
