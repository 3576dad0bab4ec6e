// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {GovernanceModule} from "../src/GovernanceModule.sol";
import {Links} from "../src/Links.sol";
import {Modules} from "../src/Modules.sol";
import {Parameters} from "../src/Parameters.sol";
import {RollupFactory} from "../src/RollupFactory.sol";
import {Campaign} from "./Campaign.sol";
import {VM} from "./IVm.sol";

/// Deploys a rollup from the bytecode in the artifacts, in the order of `cloud deploy`, and signs messages for it.
abstract contract Deployer is Campaign {
    uint64 internal constant CHAIN_ID = 4242;
    /// In seconds since 1970.
    uint64 internal constant GENESIS = 1_000_000;
    uint256 internal constant VALIDATOR_KEYS = 100;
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
    address internal _factory;

    constructor() {
        VM.warp(GENESIS - 1);
        // A deposit burns gas in a loop, and less of it at a high base fee.
        VM.fee(1000 gwei);
    }

    function _deployRollup(Parameters memory p) internal returns (address coreCode, address portalCode) {
        _factory = _deploy("RollupFactory", "");
        _rollup = RollupFactory(_factory).rollup();
        portalCode = _deploy("Portal", abi.encode(_rollup, p.withdrawalDelay));
        _portal = _deploy("UpgradeableProxy", abi.encode(portalCode, abi.encodeWithSignature("rollup()")));
        _governor = _deploy("Governor", abi.encode(p.owner, p.governanceDelay, address(0)));
        coreCode = _deployCore(p);
        bytes memory firstCall = abi.encodeCall(GovernanceModule.initialize, (p));
        bytes memory proxy = _code(_pathOf("UpgradeableProxy"));
        RollupFactory(_factory).create(bytes.concat(proxy, abi.encode(coreCode, firstCall)));
    }

    function _deployCore(Parameters memory p) internal returns (address) {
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

    function _deploy(string memory name, bytes memory arguments) internal returns (address) {
        return _create(_pathOf(name), arguments);
    }

    function _create(string memory path, bytes memory arguments) internal returns (address created) {
        bytes memory code = bytes.concat(_code(path), arguments);
        assembly ("memory-safe") {
            created := create(0, add(code, 32), mload(code))
        }

        _check(created != address(0), string.concat(path, " refuses the parameters of the test"));
    }

    function _pathOf(string memory name) internal view returns (string memory) {
        return string.concat(VM.envString("INVARIANTS_ARTIFACTS"), "/", name, ".json");
    }

    function _code(string memory path) internal view returns (bytes memory) {
        return VM.parseJsonBytes(VM.readFile(path), ".bytecode");
    }

    /// A compact signature (EIP-2098) of typed data. It is ECDSA with the nonce 1, which gives the key away and needs
    /// no curve arithmetic. Forge's `sign` would take a quarter of a campaign's time.
    function _sign(uint256 key, bytes32 domain, bytes memory fields) internal pure returns (bytes32 r, bytes32 vs) {
        uint256 digest = uint256(keccak256(abi.encodePacked(hex"1901", domain, keccak256(fields))));
        uint256 s = addmod(digest, mulmod(GENERATOR_X, key, CURVE_ORDER), CURVE_ORDER);
        return (bytes32(GENERATOR_X), bytes32(s <= CURVE_ORDER / 2 ? s : (CURVE_ORDER - s) | (1 << 255)));
    }

    function _append(
        bytes memory signatures,
        uint256 key,
        bytes32 domain,
        bytes memory fields
    ) internal pure returns (bytes memory) {
        (bytes32 r, bytes32 vs) = _sign(key, domain, fields);
        return abi.encodePacked(signatures, r, vs);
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
}
