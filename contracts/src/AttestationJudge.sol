// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Attestations} from "./Attestations.sol";
import {BlobOpening} from "./BlobOpening.sol";
import {IPart} from "./IPart.sol";
import {Signatures} from "./Signatures.sol";

/// Checks a committee's signatures, and finds what is wrong with a checkpoint's attestations. It changes nothing.
contract AttestationJudge is IPart, Attestations {
    // Field element 0 of the first blob: a zero byte, the format's version, the attestations' kind, 12 bytes of the frame, the bitmap of signers (16 bytes).
    uint256 private constant FORMAT_VERSION = 1;
    uint256 private constant EXECUTED = 2;
    uint256 private constant USABLE_BYTES = 31;
    uint256 private constant SIGNATURE_BYTES = 64;

    bytes32 private constant ATTESTATION_TYPE = keccak256("CheckpointAttestation(uint64 slot,uint8 kind,bytes32 payloadHash)");
    bytes32 private constant LOCKED_DATA_TYPE =
        keccak256("LockedData(uint64 slot,bytes32 payloadHash,bytes32 blobsHash)");
    bytes32 private constant LOCKED_BATCH_TYPE =
        keccak256("LockedBatch(uint64 slot,bytes32 payloadHash,bytes32 blobsHash,bytes earlier)");

    /// @inheritdoc IPart
    bytes32 public immutable partId;
    bytes32 private immutable _domain;
    bytes32 private immutable _lockedDataDomain;

    /// @param chainId Of the L2.
    constructor(uint256 chainId, address rollup) {
        partId = keccak256(abi.encode("AttestationJudge", chainId, rollup));
        _domain = Signatures.domain("CheckpointAttestation", chainId, rollup);
        _lockedDataDomain = Signatures.domain("LockedData", chainId, rollup);
    }

    /// Which fault the openings show; reverts where they show none.
    function judge(Accusation calldata a) external view returns (Fault) {
        if (a.openings.length == 0) revert WrongOpenings(0, 1);
        uint256 frame = _open(a, 0, 0);
        uint256 bitmap = frame & ((1 << 128) - 1);
        uint256 members = a.committee.length;
        uint256 kind = (frame >> 232) & 0xff;
        if (frame >> 240 != FORMAT_VERSION || kind != EXECUTED || (members < 128 && bitmap >> members != 0)) {
            return Fault.MalformedFrame;
        }

        if (_popCount(bitmap) < members * 2 / 3 + 1) return Fault.TooFewAttestations;
        uint256 member = a.member;
        if (member >= members || bitmap >> member & 1 == 0) revert NoAttestation(member);
        uint256 start = _popCount(bitmap & ((1 << member) - 1)) * SIGNATURE_BYTES;
        uint256 first = start / USABLE_BYTES;
        uint256 count = (start + SIGNATURE_BYTES - 1) / USABLE_BYTES - first + 1;
        if (a.openings.length != count + 1) revert WrongOpenings(a.openings.length, count + 1);
        bytes memory area = new bytes(count * USABLE_BYTES + 1);
        for (uint256 i; i < count; ++i) {
            uint256 value = _open(a, i + 1, first + i + 1);
            if (value >> 248 != 0) return Fault.MalformedFrame;
            assembly ("memory-safe") {
                // Each write ends with a byte too many; the next one, or the spare byte at the end, takes it.
                mstore(add(add(area, 32), mul(i, 31)), shl(8, value))
            }
        }

        bytes32 r;
        bytes32 vs;
        assembly ("memory-safe") {
            let at := add(add(area, 32), sub(start, mul(first, 31)))
            r := mload(at)
            vs := mload(add(at, 32))
        }

        bytes32 digest = _digest(a.checkpoint.slot, a.checkpoint.payloadHash);
        if (Signatures.recover(digest, r, vs) == a.committee[member]) revert AttestationIsGood(member);
        return Fault.BadAttestation;
    }

    /// Refuses anything but a quorum's votes to lock a checkpoint in these blobs.
    function checkLock(Lock calldata lock, uint256 slot, bytes32 payloadHash, bytes32 blobsHash) external view {
        _checkQuorum(lockedDataDigest(slot, payloadHash, blobsHash), lock.committee, lock.signers, lock.signatures);
    }

    /// Refuses anything but a quorum's word that a checkpoint and those of a list are locked, and are in these blobs.
    /// @param earlierHash keccak256 of the list, as Rollup.proposeBatch takes it.
    function checkBatch(
        Lock calldata lock,
        uint256 slot,
        bytes32 payloadHash,
        bytes32 blobsHash,
        bytes32 earlierHash
    ) external view {
        bytes32 structHash = keccak256(abi.encode(LOCKED_BATCH_TYPE, slot, payloadHash, blobsHash, earlierHash));
        _checkQuorum(Signatures.digest(_lockedDataDomain, structHash), lock.committee, lock.signers, lock.signatures);
    }

    /// Refuses anything but a quorum's attestations of a checkpoint.
    function checkCertificate(Certificate calldata c, uint256 slot, bytes32 payloadHash) external view {
        if (c.kind != EXECUTED) revert NotExecuted(c.kind);
        _checkQuorum(_digest(slot, payloadHash), c.committee, c.signers, c.signatures);
    }

    /// What a member signs with its lock vote: that it holds these blobs, and that they are the checkpoint's data.
    function lockedDataDigest(uint256 slot, bytes32 payloadHash, bytes32 blobsHash) public view returns (bytes32) {
        bytes32 structHash = keccak256(abi.encode(LOCKED_DATA_TYPE, slot, payloadHash, blobsHash));
        return Signatures.digest(_lockedDataDomain, structHash);
    }

    function _checkQuorum(
        bytes32 digest,
        address[] calldata committee,
        uint256 signers,
        bytes calldata signatures
    ) private pure {
        uint256 quorum = (committee.length * 2) / 3 + 1;
        uint256 votes;
        for (uint256 member; member < committee.length; ++member) {
            if ((signers >> member) & 1 == 0) continue;
            uint256 start = votes++ * SIGNATURE_BYTES;
            if (start + SIGNATURE_BYTES > signatures.length) revert BadVote(member);
            bytes32 r = bytes32(signatures[start:start + 32]);
            bytes32 vs = bytes32(signatures[start + 32:start + 64]);
            if (Signatures.recover(digest, r, vs) != committee[member]) revert BadVote(member);
        }

        if (votes < quorum) revert TooFewVotes(votes, quorum);
    }

    function _open(Accusation calldata a, uint256 index, uint256 element) private view returns (uint256) {
        Opening calldata opening = a.openings[index];
        BlobOpening.check(a.blobHashes[0], element, opening.value, a.commitment, opening.proof);
        return uint256(opening.value);
    }

    /// What a member signs of a checkpoint.
    function _digest(uint256 slot, bytes32 payloadHash) private view returns (bytes32) {
        return Signatures.digest(_domain, keccak256(abi.encode(ATTESTATION_TYPE, slot, EXECUTED, payloadHash)));
    }

    function _popCount(uint256 bits) private pure returns (uint256 count) {
        for (; bits != 0; bits &= bits - 1) ++count;
    }
}
