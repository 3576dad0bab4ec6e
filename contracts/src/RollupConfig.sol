// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {AttestationJudge} from "./AttestationJudge.sol";
import {Links} from "./Links.sol";
import {Parameters} from "./Parameters.sol";
import {Portal} from "./Portal.sol";

/// The fixed parameters as immutables, which cost no storage read. Parameters.sol describes them. The core and each
/// module have their own copy, and the core's constructor checks that the copies are equal.
abstract contract RollupConfig {
    error BadParameter(string name);

    uint256 internal constant BASIS_POINTS = 10_000;
    uint256 internal constant MAX_COMMITTEE = 128;
    /// The least price of L2 gas that is bought on L1.
    uint256 internal constant MIN_PRICE = 1 gwei;
    uint256 private constant LONGEST_PAUSE = 14 days;

    uint256 internal immutable _genesisTime;
    uint256 internal immutable _slotDuration;
    uint256 internal immutable _epochSlots;
    uint256 internal immutable _committeeSize;
    uint256 internal immutable _committeeLag;
    uint256 internal immutable _exitDelay;
    uint256 internal immutable _forcedAfter;
    uint256 internal immutable _maxBacklog;
    uint256 internal immutable _callWindow;
    uint256 internal immutable _inclusionWindow;
    uint256 internal immutable _proofWindow;
    uint256 internal immutable _ringSize;
    bytes32 internal immutable _genesisHash;
    uint256 internal immutable _closeDelay;
    uint256 internal immutable _maxChunks;
    uint256 internal immutable _withdrawalDelay;
    uint256 internal immutable _governanceDelay;
    uint256 internal immutable _maxPause;
    uint256 internal immutable _l1BlockTime;
    /// Seconds from a message on L1 to the proof that covers it, while all goes well.
    uint256 internal immutable _provingTime;
    address internal immutable _rollup;
    Portal internal immutable _portal;
    AttestationJudge internal immutable _attestationJudge;
    address internal immutable _faultJudge;
    address internal immutable _governor;

    constructor(Parameters memory p, Links memory links) {
        _checkFixed(p);
        _checkTerms(p);
        _genesisTime = p.genesisTime;
        _slotDuration = p.slotDuration;
        _epochSlots = p.epochSlots;
        _committeeSize = p.committeeSize;
        _committeeLag = p.committeeLag;
        _exitDelay = p.exitDelay;
        _forcedAfter = p.forcedAfter;
        _maxBacklog = p.maxBacklog;
        _callWindow = p.callWindow;
        _inclusionWindow = p.inclusionWindow;
        _proofWindow = p.proofWindow;
        _ringSize = p.ringSize;
        _genesisHash = p.genesisHash;
        _closeDelay = p.closeDelay;
        _maxChunks = p.maxChunks;
        _withdrawalDelay = p.withdrawalDelay;
        _governanceDelay = p.governanceDelay;
        _maxPause = p.maxPause;
        _l1BlockTime = p.l1BlockTime;
        _provingTime = _provingTimeOf(p);
        _rollup = links.rollup;
        _portal = Portal(payable(links.portal));
        _attestationJudge = AttestationJudge(links.attestationJudge);
        _faultJudge = links.faultJudge;
        _governor = links.governor;
    }

    /// The rules for the values that governance can change. They hold at the deployment and after each change.
    function _checkTerms(Parameters memory p) internal pure {
        if (p.stake == 0) revert BadParameter("stake");
        if (p.minCommittee == 0 || p.minCommittee > p.committeeSize) revert BadParameter("minCommittee");
        if (p.churnLimit == 0) revert BadParameter("churnLimit");
        if (p.absenceWindow == 0) revert BadParameter("absenceWindow");
        if (p.equivocationPenalty > BASIS_POINTS) revert BadParameter("equivocationPenalty");
        if (p.publicationPenalty > BASIS_POINTS) revert BadParameter("publicationPenalty");
        if (p.withholdingPenalty > BASIS_POINTS) revert BadParameter("withholdingPenalty");
        if (p.reporterReward > BASIS_POINTS / 2) revert BadParameter("reporterReward");
        if (p.challengePeriod > p.closeDelay) revert BadParameter("challengePeriod");
        if (p.shortChallengePeriod > p.challengePeriod) revert BadParameter("shortChallengePeriod");
        if (p.governanceDelay <= _provingTimeOf(p) + p.challengePeriod + p.withdrawalDelay + p.maxPause)
            revert BadParameter("governanceDelay");
        if (address(p.standby) == address(0)) return;
        if (address(p.standby) == address(p.verifier)) revert BadParameter("standby");
        uint256 window = uint256(p.proofWindow) * p.epochSlots * p.slotDuration;
        if (p.standbyDelay <= _provingTimeOf(p) || p.standbyDelay >= window) revert BadParameter("standbyDelay");
    }

    /// The message becomes mandatory, its checkpoint is posted, and its epoch ends and is proven in the next one.
    function _provingTimeOf(Parameters memory p) private pure returns (uint256) {
        uint256 posted = uint256(p.forcedAfter) + 2 + p.inclusionWindow + p.maxBacklog;
        return (posted + 2 * uint256(p.epochSlots)) * p.slotDuration;
    }

    function _checkFixed(Parameters memory p) private view {
        if (p.slotDuration == 0) revert BadParameter("slotDuration");
        if (p.epochSlots == 0) revert BadParameter("epochSlots");
        uint256 duties = (uint256(p.committeeLag) + p.proofWindow + 2) * p.epochSlots * p.slotDuration;
        if (p.exitDelay < duties) revert BadParameter("exitDelay");
        if (p.committeeSize == 0 || p.committeeSize > MAX_COMMITTEE) revert BadParameter("committeeSize");
        if (p.committeeLag == 0 || p.committeeLag > 8) revert BadParameter("committeeLag");
        if (p.callWindow == 0) revert BadParameter("callWindow");
        if (p.forcedAfter == 0) revert BadParameter("forcedAfter");
        if (p.inclusionWindow == 0) revert BadParameter("inclusionWindow");
        if (p.proofWindow == 0) revert BadParameter("proofWindow");
        uint256 size = p.ringSize;
        if (size & (size - 1) != 0 || size <= uint256(p.epochSlots) * (uint256(p.proofWindow) + 2))
            revert BadParameter("ringSize");
        if (p.closeDelay < (uint256(p.proofWindow) + 1) * p.epochSlots * p.slotDuration)
            revert BadParameter("closeDelay");
        if (p.callWindow > uint256(p.proofWindow) * p.epochSlots) revert BadParameter("callWindow");
        uint256 ahead = p.maxBacklog == 0 ? 0 : uint256(p.maxBacklog) + 2;
        if (
            ahead > p.forcedAfter ||
            ahead > uint256(p.committeeLag) * p.epochSlots ||
            p.maxBacklog > uint256(p.proofWindow) * p.epochSlots
        ) revert BadParameter("maxBacklog");
        if (p.maxChunks == 0) revert BadParameter("maxChunks");
        if (p.maxPause > LONGEST_PAUSE) revert BadParameter("maxPause");
        if (address(p.verifier).code.length == 0) revert BadParameter("verifier");
        if (address(p.standby) != address(0) && address(p.standby).code.length == 0) revert BadParameter("standby");
    }
}
