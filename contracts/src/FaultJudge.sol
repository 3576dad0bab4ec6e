// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Faults} from "./Faults.sol";
import {IPart} from "./IPart.sol";
import {Signatures} from "./Signatures.sol";

/// Says what signatures prove, and against whom. Every function gives a verdict or reverts with the reason, and changes nothing: the rollup that asks takes the stake.
contract FaultJudge is IPart, Faults {
    // Numbers of the kinds in every encoding of the protocol.
    uint8 private constant FLASHBLOCK = 1;
    uint8 private constant CHUNK_PROPOSAL = 2;
    uint8 private constant CHUNK_ATTESTATION = 4;
    uint8 private constant CHECKPOINT_ATTESTATION = 5;
    uint8 private constant CHECKPOINT_PUBLICATION = 9;

    uint8 private constant COMMIT = 7;

    bytes32 private constant FLASHBLOCK_TYPE = keccak256("Flashblock(uint64 slot,uint32 chunk,uint32 index,bytes32 payloadHash)");
    bytes32 private constant CHUNK_PROPOSAL_TYPE = keccak256("ChunkProposal(uint64 slot,uint32 index,bytes32 payloadHash)");
    bytes32 private constant CHUNK_ATTESTATION_TYPE = keccak256("ChunkAttestation(uint64 slot,address producer,uint32 index,uint8 kind,bytes32 payloadHash)");
    bytes32 private constant CHECKPOINT_ATTESTATION_TYPE = keccak256("CheckpointAttestation(uint64 slot,uint8 kind,bytes32 payloadHash)");
    bytes32 private constant SKIP_TYPE = keccak256("Skip(uint64 slot,uint32 index,uint64 toSlot)");
    bytes32 private constant PUBLICATION_TYPE = keccak256("CheckpointPublication(uint64 slot,bytes32 payloadHash,bytes32 blobsHash)");

    /// Anybody can call any function here through the rollup's `slash`. This one word is too short to decode as a
    /// verdict; a getter with a longer answer would not be safe.
    bytes32 public immutable partId;
    uint256 private immutable _chainId;

    /// @param chainId Of the L2.
    constructor(uint256 chainId) {
        // With its version, because older judges have the same argument and other rules.
        partId = keccak256(abi.encode("FaultJudge 5", chainId));
        _chainId = chainId;
    }

    /// Two messages of one kind and one position, signed by one key, that say different things.
    function slashEquivocation(Position calldata position, SignedMessage calldata first, SignedMessage calldata second) external view returns (Verdict memory) {
        if (first.payloadHash == second.payloadHash) revert SamePayload(first.payloadHash);
        address signer = _signer(position, first);
        _checkSame(signer, _signer(position, second));
        return Verdict(signer, position.kind, position.slot, first.payloadHash, second.payloadHash);
    }

    /// A commit of a view, and the same key's skip of views that include it, in either order. A stand-in is no skip.
    /// @param producer The proposer that the commit names.
    /// @return A verdict whose second value is the skip's first view, with the highest bit set.
    function slashSkippedCommit(
        uint64 slot,
        uint32 index,
        address producer,
        SignedMessage calldata commit,
        SignedSkip calldata skip
    ) external view returns (Verdict memory) {
        uint256 from = (uint256(skip.slot) << 32) | skip.index;
        if ((uint256(slot) << 32) | index < from || slot > skip.toSlot) revert NotSkipped(slot, index);
        address signer = _signer(Position(CHUNK_ATTESTATION, slot, producer, index, 0, COMMIT), commit);
        bytes32 digest = _digestOf("Skip", keccak256(abi.encode(SKIP_TYPE, skip.slot, skip.index, skip.toSlot)));
        _checkSame(signer, _recover(digest, skip.r, skip.vs));
        return Verdict(signer, SKIPPED_COMMIT, slot, commit.payloadHash, bytes32((1 << 255) | from));
    }

    function _checkSame(address signer, address other) private pure {
        if (signer != other) revert DifferentSigners(signer, other);
    }

    function _signer(Position memory p, SignedMessage calldata m) private view returns (address) {
        return _recover(_digest(p, m), m.r, m.vs);
    }

    function _recover(bytes32 digest, bytes32 r, bytes32 vs) private pure returns (address signer) {
        signer = Signatures.recover(digest, r, vs);
        if (signer == address(0)) revert Signatures.BadSignature();
    }

    function _digest(Position memory p, SignedMessage calldata m) private view returns (bytes32) {
        uint8 kind = p.kind;
        bool attests = kind == CHUNK_ATTESTATION || kind == CHECKPOINT_ATTESTATION;
        // One position has one spelling, so that a fault has one key.
        if (
            (p.producer != address(0) && kind != CHUNK_ATTESTATION) || (p.index != 0 && kind != FLASHBLOCK) || (p.attestationKind != 0 && !attests)
                || (m.blobsHash != 0 && kind != CHECKPOINT_PUBLICATION)
                || (p.chunk != 0 && kind != FLASHBLOCK && kind != CHUNK_PROPOSAL && kind != CHUNK_ATTESTATION)
        ) revert BadPosition();
        if (kind == FLASHBLOCK) {
            return _digestOf("Flashblock", keccak256(abi.encode(FLASHBLOCK_TYPE, p.slot, p.chunk, p.index, m.payloadHash)));
        }

        if (kind == CHUNK_PROPOSAL) {
            return _digestOf("ChunkProposal", keccak256(abi.encode(CHUNK_PROPOSAL_TYPE, p.slot, p.chunk, m.payloadHash)));
        }

        if (kind == CHUNK_ATTESTATION) {
            bytes32 content = keccak256(abi.encode(CHUNK_ATTESTATION_TYPE, p.slot, p.producer, p.chunk, p.attestationKind, m.payloadHash));
            return _digestOf("ChunkAttestation", content);
        }

        if (kind == CHECKPOINT_ATTESTATION) {
            bytes32 content = keccak256(abi.encode(CHECKPOINT_ATTESTATION_TYPE, p.slot, p.attestationKind, m.payloadHash));
            return _digestOf("CheckpointAttestation", content);
        }

        if (kind == CHECKPOINT_PUBLICATION) {
            return _digestOf("CheckpointPublication", keccak256(abi.encode(PUBLICATION_TYPE, p.slot, m.payloadHash, m.blobsHash)));
        }

        revert UnknownKind(kind);
    }

    /// What is signed for the rollup that asks, whose judge this is.
    function _digestOf(bytes memory kind, bytes32 structHash) private view returns (bytes32) {
        return Signatures.digest(Signatures.domain(kind, _chainId, msg.sender), structHash);
    }
}
