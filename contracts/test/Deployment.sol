// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Create2} from "@openzeppelin/contracts/utils/Create2.sol";
import {GovernanceModule} from "../src/GovernanceModule.sol";
import {IProofVerifier} from "../src/IProofVerifier.sol";
import {Links} from "../src/Links.sol";
import {Modules} from "../src/Modules.sol";
import {Parameters} from "../src/Parameters.sol";
import {RollupFactory} from "../src/RollupFactory.sol";
import {Term} from "../src/Term.sol";
import {Campaign} from "./Campaign.sol";
import {VM} from "./IVm.sol";

/// Deploys a rollup from the bytecode in the artifacts, in the order of `cloud deploy`. Its periods are a few slots,
/// so that one run passes each of them.
abstract contract Deployment is Campaign {
    uint64 internal constant CHAIN_ID = 4242;
    uint32 internal constant FLOOR = 3;
    /// Times and periods are seconds; windows are slots, except for the proof window's epochs.
    uint64 internal constant GENESIS = 1_000_000;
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
    uint256 internal constant THRESHOLD = 2;
    /// In the place of a verifier's index.
    uint256 internal constant NO_VERIFIER = 3;
    uint256 internal constant PROVER_KEYS = 200;
    address internal constant OWNER = address(0xa001);
    address internal constant GUARDIAN = address(0xa002);
    address internal constant STRANGER = address(0xa003);
    address internal constant COUNCIL = address(0xa004);
    /// Of secp256k1. The generator's y is even.
    uint256 private constant GENERATOR_X = 0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798;
    uint256 private constant CURVE_ORDER = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141;

    address internal _rollup;
    address internal _portal;
    address internal _governor;
    address internal _factory;
    address internal _creator;
    /// The first code, and two with a ring twice as large. The last one has a proof window of one epoch more.
    address[3] internal _coreCodes;
    /// This release's code, and that of version 3. They must read each other's storage.
    address[2] internal _portalCodes;
    /// Their provers are 0, 1 and 2; 3, 1 and 2; 4, 5 and 2. The last one begins as the standby.
    address[NO_VERIFIER + 1] internal _verifiers;
    address[6] internal _provers;
    /// In epochs, of the code that runs now.
    uint256 internal _proofWindow = PROOF_WINDOW;
    /// What the terms must be now.
    mapping(Term => uint256) internal _terms;

    constructor() {
        VM.warp(GENESIS - 1);
        // A deposit burns gas in a loop, and less of it at a high base fee.
        VM.fee(1000 gwei);
        for (uint256 i; i < _provers.length; ++i) _provers[i] = VM.addr(PROVER_KEYS + i);
        for (uint256 i; i < NO_VERIFIER; ++i) _verifiers[i] = _deployVerifier(i);
        Parameters memory p = _parameters();
        _factory = _deploy("RollupFactory", "");
        _creator = Create2.computeAddress(bytes32(block.chainid), keccak256(_code(_pathOf("RollupCreator"))), _factory);
        _rollup = RollupFactory(_factory).rollup();
        _portalCodes[0] = _deploy("Portal", abi.encode(_rollup, WITHDRAWAL_DELAY));
        _portalCodes[1] = _create("released/Portal.3.json", abi.encode(_rollup, WITHDRAWAL_DELAY));
        _portal = _deploy("UpgradeableProxy", abi.encode(_portalCodes[0], abi.encodeWithSignature("rollup()")));
        _governor = _deploy("Governor", abi.encode(OWNER, GOVERNANCE_DELAY, address(0)));
        _coreCodes[0] = _deployCore(p);
        bytes memory firstCall = abi.encodeCall(GovernanceModule.initialize, (p));
        bytes memory proxy = _code(_pathOf("UpgradeableProxy"));
        RollupFactory(_factory).create(bytes.concat(proxy, abi.encode(_coreCodes[0], firstCall)));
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

    function _deploy(string memory name, bytes memory arguments) internal returns (address) {
        return _create(_pathOf(name), arguments);
    }

    /// The number of the prover at a place of a verifier.
    function _proverAt(uint256 verifier, uint256 place) internal pure returns (uint256) {
        if (place == 2) return 2;
        if (verifier == 2) return 4 + place;
        return verifier == 1 && place == 0 ? 3 : place;
    }

    function _slot() internal view returns (uint256) {
        return (block.timestamp - GENESIS) / SLOT;
    }

    function _epoch() internal view returns (uint256) {
        return _slot() / EPOCH_SLOTS;
    }

    /// A compact signature (EIP-2098) of typed data. It is ECDSA with the nonce 1, which gives the key away and needs
    /// no curve arithmetic. Forge's `sign` would take a quarter of a campaign's time.
    function _sign(uint256 key, bytes32 domain, bytes memory fields) internal pure returns (bytes32 r, bytes32 vs) {
        uint256 digest = uint256(keccak256(abi.encodePacked(hex"1901", domain, keccak256(fields))));
        uint256 s = addmod(digest, mulmod(GENERATOR_X, key, CURVE_ORDER), CURVE_ORDER);
        return (bytes32(GENERATOR_X), bytes32(s <= CURVE_ORDER / 2 ? s : (CURVE_ORDER - s) | (1 << 255)));
    }

    /// @param kind The hash of the name of a kind of message.
    function _domain(bytes32 kind) internal view returns (bytes32) {
        return _domain(kind, CHAIN_ID, _rollup);
    }

    function _domain(bytes32 kind, uint256 chainId, address verifier) internal pure returns (bytes32) {
        bytes32 domainType = keccak256(
            "EIP712Domain(string name,string version,uint256 chainId,address verifyingContract,bytes32 salt)"
        );
        return keccak256(abi.encode(domainType, keccak256("Preconf Cloud"), keccak256("1"), chainId, verifier, kind));
    }

    function _deployCore(Parameters memory p) private returns (address) {
        Links memory links = Links({
            rollup: _rollup,
            portal: _portal,
            attestationJudge: _deploy("AttestationJudge", abi.encode(CHAIN_ID, _rollup)),
            faultJudge: _deploy("FaultJudge", abi.encode(CHAIN_ID)),
            governor: _governor
        });
        bytes memory arguments = abi.encode(p, links);
        Modules memory modules = Modules({
            validatorModule: _deploy("ValidatorModule", arguments),
            inboxModule: _deploy("InboxModule", arguments),
            proofModule: _deploy("ProofModule", arguments),
            evidenceModule: _deploy("EvidenceModule", arguments),
            governanceModule: _deploy("GovernanceModule", arguments)
        });
        return _deploy("Rollup", bytes.concat(arguments, abi.encode(modules)));
    }

    function _deployVerifier(uint256 verifier) private returns (address) {
        address[] memory provers = new address[](3);
        for (uint256 place; place < 3; ++place) provers[place] = _provers[_proverAt(verifier, place)];
        return _deploy("AttestedVerifier", abi.encode(provers, THRESHOLD, 0, 0));
    }

    function _create(string memory path, bytes memory arguments) private returns (address created) {
        bytes memory code = bytes.concat(_code(path), arguments);
        assembly ("memory-safe") {
            created := create(0, add(code, 32), mload(code))
        }

        _check(created != address(0), string.concat(path, " refuses the parameters in Deployment.sol"));
    }

    function _pathOf(string memory name) internal view returns (string memory) {
        return string.concat(VM.envString("INVARIANTS_ARTIFACTS"), "/", name, ".json");
    }

    function _code(string memory path) internal view returns (bytes memory) {
        return VM.parseJsonBytes(VM.readFile(path), ".bytecode");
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
    }
}
