// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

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
    /// Times and periods are seconds; windows are slots, except for the proof window's epochs.
    uint64 internal constant GENESIS = 1_000_000;
    uint32 internal constant SLOT = 12;
    uint32 internal constant EPOCH_SLOTS = 4;
    uint32 internal constant PROOF_WINDOW = 3;
    uint32 internal constant CALL_WINDOW = 2;
    uint64 internal constant WITHDRAWAL_DELAY = 1 * SLOT;
    uint64 internal constant MAX_PAUSE = 5 * SLOT;
    uint64 internal constant GOVERNANCE_DELAY = 36 * SLOT;
    uint64 internal constant CLOSE_DELAY = 48 * SLOT;
    uint256 internal constant THRESHOLD = 2;
    uint256 internal constant PROVER_KEYS = 200;
    address internal constant OWNER = address(0xa001);
    address internal constant GUARDIAN = address(0xa002);
    address internal constant STRANGER = address(0xa003);
    /// Of secp256k1. The generator's y is even.
    uint256 private constant GENERATOR_X = 0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798;
    uint256 private constant CURVE_ORDER = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141;

    address internal _rollup;
    address internal _portal;
    address internal _governor;
    address internal _coreCode;
    address internal _portalCode;
    /// The first verifier has the provers 0, 1 and 2. The second has prover 3 in place of prover 0.
    address[2] internal _verifiers;
    address[4] internal _provers;
    /// What the terms must be now.
    mapping(Term => uint256) internal _terms;

    constructor() {
        VM.warp(GENESIS - 1);
        // A deposit burns gas in a loop, and less of it at a high base fee.
        VM.fee(1000 gwei);
        for (uint256 i; i < _provers.length; ++i) _provers[i] = VM.addr(PROVER_KEYS + i);
        _verifiers = [_deployVerifier(0), _deployVerifier(3)];
        Parameters memory p = _parameters();
        RollupFactory factory = RollupFactory(_deploy("RollupFactory", ""));
        _rollup = factory.rollup();
        _portalCode = _deploy("Portal", abi.encode(_rollup, WITHDRAWAL_DELAY));
        _portal = _deploy("UpgradeableProxy", abi.encode(_portalCode, abi.encodeWithSignature("rollup()")));
        _governor = _deploy("Governor", abi.encode(OWNER, GOVERNANCE_DELAY, address(0)));
        _coreCode = _deployCore(p);
        bytes memory firstCall = abi.encodeCall(GovernanceModule.initialize, (p));
        factory.create(bytes.concat(_code("UpgradeableProxy"), abi.encode(_coreCode, firstCall)));
        _terms[Term.Stake] = p.stake;
        _terms[Term.EquivocationPenalty] = p.equivocationPenalty;
        _terms[Term.PublicationPenalty] = p.publicationPenalty;
        _terms[Term.WithholdingPenalty] = p.withholdingPenalty;
        _terms[Term.ReporterReward] = p.reporterReward;
        _terms[Term.ChallengePeriod] = p.challengePeriod;
        _terms[Term.ShortChallengePeriod] = p.shortChallengePeriod;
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

    function _deployVerifier(uint256 first) private returns (address) {
        address[] memory provers = new address[](3);
        (provers[0], provers[1], provers[2]) = (_provers[first], _provers[1], _provers[2]);
        return _deploy("AttestedVerifier", abi.encode(provers, THRESHOLD));
    }

    function _deploy(string memory name, bytes memory arguments) private returns (address created) {
        bytes memory code = bytes.concat(_code(name), arguments);
        assembly ("memory-safe") {
            created := create(0, add(code, 32), mload(code))
        }

        _check(created != address(0), string.concat(name, " refuses the parameters in Deployment.sol"));
    }

    function _code(string memory name) private view returns (bytes memory) {
        string memory path = string.concat(VM.envString("INVARIANTS_ARTIFACTS"), "/", name, ".json");
        return VM.parseJsonBytes(VM.readFile(path), ".bytecode");
    }

    function _parameters() private view returns (Parameters memory p) {
        p.chainId = CHAIN_ID;
        p.genesisTime = GENESIS;
        p.slotDuration = SLOT;
        p.epochSlots = EPOCH_SLOTS;
        p.committeeSize = 4;
        p.minCommittee = 3;
        p.committeeLag = 2;
        p.churnLimit = 2;
        p.inclusionWindow = 2;
        p.proofWindow = PROOF_WINDOW;
        p.callWindow = CALL_WINDOW;
        p.ringSize = 32;
        p.maxChunks = 2;
        p.forcedAfter = 4;
        p.stake = 1 ether;
        p.equivocationPenalty = 3000;
        p.publicationPenalty = 1700;
        p.withholdingPenalty = 1000;
        p.reporterReward = 1000;
        p.exitDelay = (p.committeeLag + PROOF_WINDOW + 2) * EPOCH_SLOTS * SLOT;
        p.openRegistration = true;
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
    }
}
