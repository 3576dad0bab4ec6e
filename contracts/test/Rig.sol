// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Attestations} from "../src/Attestations.sol";
import {Checkpoint} from "../src/Checkpoint.sol";
import {Governor} from "../src/Governor.sol";
import {InboxModule} from "../src/InboxModule.sol";
import {IProofVerifier} from "../src/IProofVerifier.sol";
import {Parameters} from "../src/Parameters.sol";
import {Portal} from "../src/Portal.sol";
import {ProofModule} from "../src/ProofModule.sol";
import {Rollup} from "../src/Rollup.sol";
import {ValidatorModule} from "../src/ValidatorModule.sol";
import {Deployer} from "./Deployer.sol";
import {IVm, VM} from "./IVm.sol";
import {Tries} from "./Tries.sol";

/// A rollup with four validators, a standby, and the periods that `cloud deploy` gives it on a public L1.
abstract contract Rig is Deployer {
    /// A verifier whose provers have consecutive keys.
    struct Provers {
        address verifier;
        uint256 firstKey;
    }

    struct Built {
        Checkpoint record;
        bytes32 stateRoot;
        bytes header;
    }

    uint32 internal constant SLOT = 72;
    uint32 internal constant EPOCH_SLOTS = 50;
    uint8 internal constant EXECUTED = 2;
    address internal constant USER = address(0xa005);
    address internal constant WITHDRAWER = address(0xa006);
    address private constant PASSER = 0x4200000000000000000000000000000000000016;

    Provers internal _provers;
    /// One prover of each implementation.
    Provers internal _standby;
    mapping(address => uint256) internal _keyOf;
    mapping(uint256 => Built) internal _chain;
    uint256 internal _tip;
    mapping(uint256 => bytes32) private _seeds;
    mapping(uint256 => address[]) private _committees;
    uint256 private _nonce;

    /// Deploys with 100 ether in the portal. This contract is the payer.
    /// @param first The number of first provers, of whom a proof needs more than half.
    /// @param second 0 or 1 second prover, at the last place.
    function _start(uint256 first, uint256 second) internal {
        VM.deal(address(this), 1000 ether);
        _provers = _newProvers(PROVER_KEYS, first, second);
        _standby = _newProvers(PROVER_KEYS + 10, 1, 1);
        Parameters memory p;
        (p.chainId, p.genesisTime, p.slotDuration, p.epochSlots) = (CHAIN_ID, GENESIS, SLOT, EPOCH_SLOTS);
        (p.committeeSize, p.minCommittee, p.committeeLag, p.churnLimit) = (4, 2, 2, 8);
        (p.inclusionWindow, p.proofWindow, p.ringSize, p.maxChunks) = (2, 168, 16_384, 12);
        (p.stake, p.equivocationPenalty, p.publicationPenalty, p.reporterReward) = (1 ether, 1700, 100, 1000);
        (p.exitDelay, p.forcedAfter, p.maxBacklog, p.callWindow) = (172 hours, 58, 50, 200);
        (p.withdrawalDelay, p.closeDelay, p.absenceWindow, p.standbyDelay) = (1 hours, 30 days, 4 days, 2 days);
        (p.challengePeriod, p.shortChallengePeriod, p.governanceDelay, p.maxPause) = (3 days, 1 hours, 16 days, 3 days);
        (p.verifier, p.standby) = (IProofVerifier(_provers.verifier), IProofVerifier(_standby.verifier));
        (p.registrar, p.owner, p.guardian, p.l1BlockTime) = (address(this), OWNER, GUARDIAN, 12);
        _deployRollup(p);
        for (uint256 i; i < 4; ++i) _register(address(this), VALIDATOR_KEYS + i);
        _pass(1);
        _deposit(USER, 100 ether);
    }

    function _newProvers(uint256 firstKey, uint256 first, uint256 second) internal returns (Provers memory) {
        address[] memory list = new address[](first + second);
        for (uint256 i; i < list.length; ++i) list[i] = VM.addr(firstKey + i);
        return Provers(_deploy("AttestedVerifier", abi.encode(list, first / 2 + 1 + second, second, second)), firstKey);
    }

    function _register(address payer, uint256 key) internal {
        _keyOf[VM.addr(key)] = key;
        bytes memory fields = abi.encode(keccak256("ValidatorRegistration(address withdrawer)"), WITHDRAWER);
        (bytes32 r, bytes32 vs) = _sign(key, _domain(keccak256("ValidatorRegistration")), fields);
        VM.deal(payer, 1 ether);
        VM.prank(payer, payer);
        ValidatorModule(_rollup).register{value: 1 ether}(WITHDRAWER, r, vs);
    }

    function _deposit(address from, uint256 value) internal {
        VM.deal(from, value);
        VM.prank(from, from);
        InboxModule(_rollup).deposit{value: value}(from, 100_000, "");
    }

    /// Lets time and blocks pass, and sets the epoch up as a keeper would.
    function _pass(uint256 time) internal {
        VM.warp(block.timestamp + time);
        VM.roll(block.number + time / 12);
        VM.prevrandao(bytes32(block.timestamp));
        VM.recordLogs();
        _try(_rollup, abi.encodeCall(ValidatorModule.setUpEpoch, ()));
        IVm.Log[] memory logs = VM.getRecordedLogs();
        for (uint256 i; i < logs.length; ++i) {
            if (logs[i].topics[0] != ValidatorModule.CommitteeDrawn.selector) continue;
            uint256 epoch = uint256(logs[i].topics[1]);
            (_seeds[epoch], , _committees[epoch]) = abi.decode(logs[i].data, (bytes32, bytes32, address[]));
        }
    }

    /// Posts a checkpoint in the next slot, with its lock.
    function _post(bytes32 stateRoot) internal {
        _pass(SLOT);
        Built memory c = _build(stateRoot);
        _check(_members(c).length != 0, "the chain has no committee");
        Attestations.Lock memory lock;
        lock.committee = _members(c);
        bytes32 typeHash = keccak256("LockedData(uint64 slot,bytes32 payloadHash,bytes32 blobsHash)");
        bytes memory fields = abi.encode(typeHash, c.record.slot, c.record.payloadHash, c.record.blobsHash);
        (lock.signers, lock.signatures) = _votes(c, keccak256("LockedData"), fields);
        typeHash = keccak256("CheckpointPublication(uint64 slot,bytes32 payloadHash,bytes32 blobsHash)");
        fields = abi.encode(typeHash, c.record.slot, c.record.payloadHash, c.record.blobsHash);
        (bytes32 r, bytes32 vs) = _sign(VALIDATOR_KEYS, _domain(keccak256("CheckpointPublication")), fields);
        bytes32[] memory blobs = new bytes32[](1);
        blobs[0] = _blobOf(c.record.payloadHash);
        VM.blobhashes(blobs);
        Rollup(payable(_rollup)).proposeWith(_chain[_tip].record.blobsHash, r, vs, _data(c), new bytes[](0), lock);
        _chain[++_tip] = c;
    }

    /// @param signers Bitmap of the provers' places.
    function _prove(Provers memory provers, uint256 signers) internal {
        _accept(STRANGER, _rollup, _proofCall(provers, signers, EXECUTED));
    }

    /// The standby's verdict on the proof that ends with a checkpoint.
    function _judge(uint256 number, bool isTrue) internal {
        bytes32 kind = isTrue ? keccak256("uphold") : keccak256("refute");
        bytes32 kept = keccak256(abi.encode(_chain[number].record));
        bytes32 statement = keccak256(abi.encode(kind, block.chainid, _rollup, number, kept));
        ProofModule(_rollup).judgeProof(number, isTrue, _endorse(_standby, 3, statement));
    }

    /// Posts and proves a state with a withdrawal, and proves the withdrawal.
    /// @return payment The call of the portal that pays it.
    function _withdraw(
        address to,
        uint256 value,
        Provers memory provers,
        uint256 signers
    ) internal returns (bytes memory payment) {
        Portal.WithdrawalTransaction memory w = Portal.WithdrawalTransaction(++_nonce, to, to, value, 50_000, "");
        bytes32 key = Tries.withdrawalKey(Portal(payable(_portal)).hashOf(w));
        bytes[] memory stored = Tries.single(key, Tries.flagLeaf(key));
        key = Tries.accountKey(PASSER);
        bytes[] memory account = Tries.single(key, Tries.accountLeaf(PASSER, 0, keccak256(stored[0])));
        _post(keccak256(account[0]));
        _prove(provers, signers);
        _proveWithdrawal(w, account, stored);
        return abi.encodeCall(Portal.finalizeWithdrawalTransaction, (w));
    }

    /// @return execution The call of the governor that executes the change.
    function _schedule(bytes memory change) internal returns (bytes memory execution) {
        VM.prank(OWNER, OWNER);
        Governor(payable(_governor)).schedule(_rollup, 0, change, 0, bytes32(++_nonce), 16 days);
        return abi.encodeCall(Governor.execute, (_rollup, 0, change, 0, bytes32(_nonce)));
    }

    function _accept(address sender, address to, bytes memory data) internal {
        (bool done, bytes memory reason) = _call(sender, to, data);
        _check(done, string.concat("refused with ", VM.toString(reason)));
    }

    /// @param expected The selector of the error.
    function _refuse(address sender, address to, bytes memory data, bytes4 expected) internal {
        (bool done, bytes memory reason) = _call(sender, to, data);
        _check(!done, string.concat("accepted ", VM.toString(abi.encodePacked(bytes4(data)))));
        _check(bytes4(reason) == expected, string.concat("refused with ", VM.toString(reason)));
    }

    /// A checkpoint of the current slot on the tip, with all messages.
    function _build(bytes32 stateRoot) internal view returns (Built memory c) {
        uint256 slot = (block.timestamp - GENESIS) / SLOT;
        uint64 deposits = uint64(InboxModule(_rollup).depositCount());
        bytes memory fields = abi.encodePacked(Tries.number(slot), hex"a0", _chain[_tip].record.payloadHash);
        fields = abi.encodePacked(fields, Tries.number(slot), hex"01a0", slot, hex"a0", slot, hex"a0", stateRoot);
        c.header = Tries.list(abi.encodePacked(fields, hex"a0", InboxModule(_rollup).inHashOf(deposits)));
        c.stateRoot = stateRoot;
        bytes32 hash = keccak256(c.header);
        c.record = Checkpoint(hash, keccak256(abi.encode(_blobOf(hash))), uint64(slot), deposits);
    }

    /// @param kind Of the committee's attestations.
    function _proofCall(Provers memory provers, uint256 signers, uint8 kind) internal view returns (bytes memory) {
        Built memory c = _chain[_tip];
        Attestations.Certificate memory cert;
        (cert.seed, cert.kind, cert.committee) = (_seeds[c.record.slot / EPOCH_SLOTS], kind, _members(c));
        (cert.signers, cert.signatures) = _votes(c, keccak256("CheckpointAttestation"), _attestation(c, kind));
        bytes memory proof = _endorse(provers, signers, ProofModule(_rollup).proofStatement(_tip));
        return abi.encodeCall(ProofModule.submitProof, (_tip, c.record, c.record, proof, cert));
    }

    function _members(Built memory c) internal view returns (address[] memory) {
        return _committees[c.record.slot / EPOCH_SLOTS];
    }

    function _attestation(Built memory c, uint8 kind) internal pure returns (bytes memory) {
        bytes32 typeHash = keccak256("CheckpointAttestation(uint64 slot,uint8 kind,bytes32 payloadHash)");
        return abi.encode(typeHash, c.record.slot, kind, c.record.payloadHash);
    }

    function _proveWithdrawal(
        Portal.WithdrawalTransaction memory w,
        bytes[] memory account,
        bytes[] memory stored
    ) private {
        Portal portal = Portal(payable(_portal));
        Built storage c = _chain[_tip];
        portal.proposeOutput(_tip, c.record, c.header, account);
        Portal.OutputRootProof memory root;
        (root.stateRoot, root.messagePasserStorageRoot) = (c.stateRoot, keccak256(stored[0]));
        root.latestBlockhash = bytes32(uint256(c.record.slot));
        portal.proveWithdrawalTransaction(w, portal.nextOutputIndex() - 1, root, stored);
    }

    function _call(address sender, address to, bytes memory data) private returns (bool, bytes memory) {
        VM.prank(sender, sender);
        // solhint-disable-next-line avoid-low-level-calls
        return to.call(data);
    }

    /// Signatures of a quorum, or of all members whose keys are at hand.
    function _votes(
        Built memory c,
        bytes32 kind,
        bytes memory fields
    ) private view returns (uint256 signers, bytes memory signatures) {
        address[] memory members = _members(c);
        for (uint256 i; i < members.length && 3 * _popCount(signers) <= 2 * members.length; ++i) {
            if (_keyOf[members[i]] == 0) continue;
            signers |= 1 << i;
            signatures = _append(signatures, _keyOf[members[i]], _domain(kind), fields);
        }
    }

    function _endorse(Provers memory provers, uint256 signers, bytes32 statement) private view returns (bytes memory) {
        bytes32 domain = _domain(keccak256("EpochProof"), block.chainid, provers.verifier);
        bytes memory fields = abi.encode(keccak256("EpochProof(bytes32 statement)"), statement);
        bytes memory proof = abi.encode(signers);
        for (uint256 i; signers >> i != 0; ++i) {
            if (_has(signers, i)) proof = _append(proof, provers.firstKey + i, domain, fields);
        }

        return proof;
    }

    function _data(Built memory c) private view returns (bytes memory) {
        bytes32 seed = _seeds[c.record.slot / EPOCH_SLOTS];
        return abi.encodePacked(c.header, c.record.depositCount, seed, uint8(_members(c).length));
    }

    function _blobOf(bytes32 payloadHash) private pure returns (bytes32) {
        return bytes32(uint256(1) << 248) | (payloadHash >> 8);
    }
}
