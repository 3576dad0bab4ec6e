// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Create2} from "@openzeppelin/contracts/utils/Create2.sol";
import {IProofVerifier} from "../src/IProofVerifier.sol";
import {Parameters} from "../src/Parameters.sol";
import {Term} from "../src/Term.sol";
import {Deployer} from "./Deployer.sol";
import {VM} from "./IVm.sol";

/// The rollup of a campaign. Its periods are a few slots, so that one run passes each of them.
abstract contract Deployment is Deployer {
    uint32 internal constant FLOOR = 3;
    /// Times and periods are seconds; windows are slots, except for the proof window's epochs.
    uint32 internal constant SLOT = 12;
    uint32 internal constant EPOCH_SLOTS = 4;
    uint32 internal constant PROOF_WINDOW = 5;
    uint32 internal constant RING_SIZE = 32;
    uint32 internal constant FORCED_AFTER = 4;
    uint32 internal constant CALL_WINDOW = 2;
    uint64 internal constant WITHDRAWAL_DELAY = 1 * SLOT;
    uint64 internal constant MAX_PAUSE = 5 * SLOT;
    uint64 internal constant GOVERNANCE_DELAY = 36 * SLOT;
    uint64 internal constant CLOSE_DELAY = 48 * SLOT;
    uint64 internal constant PROVING_TIME = 16 * SLOT;
    uint32 internal constant L1_BLOCK_TIME = 4;
    /// Indexes of verifiers: the one without second provers, the one that only a recovery names, and none.
    uint256 internal constant ONE_GROUP = 1;
    uint256 internal constant SPARE = 3;
    uint256 internal constant NO_VERIFIER = 4;
    uint256 internal constant PROVERS = 10;
    address internal constant COUNCIL = address(0xa004);

    address internal _creator;
    /// The first code, and two with a ring twice as large. The last one has a proof window of one epoch more.
    address[3] internal _coreCodes;
    /// This release's code, and that of version 3. They must read each other's storage.
    address[2] internal _portalCodes;
    /// Their provers are 0, 1 and 2; 3, 1 and 2; 4, 5 and 6; 7, 8 and 9. The third one begins as the standby.
    /// A proof needs the first prover and one of the two second provers; or two of the three where they are one group.
    address[NO_VERIFIER + 1] internal _verifiers;
    address[PROVERS] internal _provers;
    /// In epochs, of the code that runs now.
    uint256 internal _proofWindow = PROOF_WINDOW;
    /// What the terms must be now.
    mapping(Term => uint256) internal _terms;

    constructor() {
        for (uint256 i; i < _provers.length; ++i) _provers[i] = VM.addr(PROVER_KEYS + i);
        for (uint256 i; i < NO_VERIFIER; ++i) _verifiers[i] = _deployVerifier(i);
        Parameters memory p = _parameters();
        (_coreCodes[0], _portalCodes[0]) = _deployRollup(p);
        _portalCodes[1] = _create("released/Portal.3.json", abi.encode(_rollup, WITHDRAWAL_DELAY));
        _creator = Create2.computeAddress(bytes32(block.chainid), keccak256(_code(_pathOf("RollupCreator"))), _factory);
        _terms[Term.Stake] = p.stake;
        _terms[Term.AbsenceWindow] = p.absenceWindow;
        _terms[Term.EquivocationPenalty] = p.equivocationPenalty;
        _terms[Term.PublicationPenalty] = p.publicationPenalty;
        _terms[Term.WithholdingPenalty] = p.withholdingPenalty;
        _terms[Term.ReporterReward] = p.reporterReward;
        _terms[Term.ChallengePeriod] = p.challengePeriod;
        _terms[Term.ShortChallengePeriod] = p.shortChallengePeriod;
        _terms[Term.StandbyDelay] = p.standbyDelay;
        p.ringSize *= 2;
        _coreCodes[1] = _deployCore(p);
        p.proofWindow += 1;
        p.exitDelay += EPOCH_SLOTS * SLOT;
        _coreCodes[2] = _deployCore(p);
    }

    /// The number of the prover at a place of a verifier.
    function _proverAt(uint256 verifier, uint256 place) internal pure returns (uint256) {
        if (verifier > ONE_GROUP) return 3 * verifier - 2 + place;
        return verifier == ONE_GROUP && place == 0 ? 3 : place;
    }

    function _slot() internal view returns (uint256) {
        return (block.timestamp - GENESIS) / SLOT;
    }

    function _epoch() internal view returns (uint256) {
        return _slot() / EPOCH_SLOTS;
    }

    function _deployVerifier(uint256 verifier) private returns (address) {
        address[] memory provers = new address[](3);
        for (uint256 place; place < 3; ++place) provers[place] = _provers[_proverAt(verifier, place)];
        uint256 needed = verifier == ONE_GROUP ? 0 : 1;
        return _deploy("AttestedVerifier", abi.encode(provers, 2, 2 * needed, needed));
    }

    function _parameters() private view returns (Parameters memory p) {
        p.chainId = CHAIN_ID;
        p.genesisTime = GENESIS;
        p.slotDuration = SLOT;
        p.epochSlots = EPOCH_SLOTS;
        p.committeeSize = 4;
        p.minCommittee = FLOOR;
        p.committeeLag = 2;
        p.churnLimit = 2;
        p.inclusionWindow = 2;
        p.proofWindow = PROOF_WINDOW;
        p.callWindow = CALL_WINDOW;
        p.ringSize = RING_SIZE;
        p.maxChunks = 2;
        p.forcedAfter = FORCED_AFTER;
        p.stake = 1 ether;
        p.equivocationPenalty = 3000;
        p.publicationPenalty = 1700;
        p.withholdingPenalty = 1000;
        p.reporterReward = 1000;
        p.exitDelay = (p.committeeLag + PROOF_WINDOW + 2) * EPOCH_SLOTS * SLOT;
        p.absenceWindow = 3 * SLOT;
        p.verifier = IProofVerifier(_verifiers[0]);
        p.challengePeriod = 6 * SLOT;
        p.shortChallengePeriod = 2 * SLOT;
        p.withdrawalDelay = WITHDRAWAL_DELAY;
        p.closeDelay = CLOSE_DELAY;
        p.registrar = address(this);
        p.owner = OWNER;
        p.governanceDelay = GOVERNANCE_DELAY;
        p.guardian = GUARDIAN;
        p.maxPause = MAX_PAUSE;
        p.standby = IProofVerifier(_verifiers[2]);
        p.standbyDelay = PROVING_TIME + SLOT;
        p.council = COUNCIL;
        p.l1BlockTime = L1_BLOCK_TIME;
    }
}
