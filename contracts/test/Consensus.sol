// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {L2Model} from "./L2Model.sol";
import {Tries} from "./Tries.sol";

/// Decides what validators sign. Honest ones keep the rules of the protocol that protect their stake, through
/// outages and restores. They are otherwise as careless as they can be: they attest past locks, and in some runs they
/// share a faulty execution and attest false roots. The dishonest one signs anything.
/// The model records who has signed what, and computes a signature when a transaction needs it.
abstract contract Consensus is L2Model {
    /// The blobs that a checkpoint can be published in. The first two have a quorum's attestations.
    enum Blobs {
        None,
        Locked,
        Repacked,
        Malformed,
        TooFewAttestations,
        BadAttestation
    }

    struct Proposal {
        uint64 slot;
        uint32 number;
        /// Index among the proposals.
        uint32 parent;
        uint8 chunks;
        /// A validator, and its place in the committee.
        uint8 proposer;
        uint8 place;
        /// Bitmaps of validators.
        uint8 attesters;
        uint8 voters;
        /// What the proposer has signed a publication for.
        Blobs published;
        bytes32 hash;
        bytes32 stateRoot;
        bytes32 inHash;
        State state;
    }

    /// A validator's slashing-protection database. Each field is the lowest slot that it may still sign.
    struct Protection {
        uint64 attestsFrom;
        uint64 votesFrom;
        uint64 proposesFrom;
    }

    uint8 internal constant EXECUTED = 2;
    uint8 internal constant LOCKED = 3;

    /// The first one stands for genesis.
    Proposal[] internal _proposals;
    Protection[VALIDATORS] internal _protections;
    /// The newest proposal that a quorum has voted to lock.
    uint256 internal _locked;

    constructor() {
        _proposals.push();
    }

    /// Takes validators offline or brings them back. One of them may come back from a backup.
    function outage(bytes32 seed) external action(seed) {
        uint256 v = _roll(VALIDATORS);
        _offline = _oneIn(3) ? (1 << v) | (_oneIn(6) ? 1 << _roll(VALIDATORS) : 0) : 0;
        if (!_oneIn(4)) return;
        uint64 safe = uint64(_slot() + 2);
        _protections[v] = Protection(safe, safe, safe + 1);
        _count("restores");
    }

    /// A lock vote that was delayed.
    function voteLate(bytes32 seed) external action(seed) {
        _vote(_recent(_proposals.length, 3));
    }

    /// @param absent Bitmap of the validators that do not get the proposal.
    function _attest(uint256 id, uint256 absent) internal {
        Proposal storage p = _proposals[id];
        uint64 slot = p.slot;
        bytes memory members = _committeeOf(slot).members;
        for (uint256 i; i < members.length; ++i) {
            uint256 v = uint8(members[i]);
            Protection storage protection = _protections[v];
            if (_has(absent | _offline, v) || (v != DISHONEST && slot < protection.attestsFrom)) continue;
            p.attesters |= uint8(1 << v);
            protection.attestsFrom = slot + 1;
            if (protection.votesFrom < slot) protection.votesFrom = slot;
        }
    }

    /// A voter has seen the certificate. It may have attested another checkpoint of the slot.
    function _vote(uint256 id) internal {
        Proposal storage p = _proposals[id];
        if (!_isAttested(p)) return;
        uint64 slot = p.slot;
        bytes memory members = _committeeOf(slot).members;
        uint256 absent = _offline | (_oneIn(4) ? _roll(1 << VALIDATORS) : 0);
        for (uint256 i; i < members.length; ++i) {
            uint256 v = uint8(members[i]);
            Protection storage protection = _protections[v];
            if (_has(absent, v) || (v != DISHONEST && slot < protection.votesFrom)) continue;
            p.voters |= uint8(1 << v);
            protection.votesFrom = slot + 1;
        }

        if (id > _locked && _isLocked(p)) _locked = id;
    }

    /// Signatures of up to a quorum of members. Where too few have signed, the dishonest key sometimes fills the gaps.
    /// @param signers Bitmap of the validators that have signed these fields.
    /// @return places Bitmap of places in the committee.
    /// @return signatures In the order of the places.
    function _gather(
        uint256 slot,
        uint256 signers,
        bytes32 domain,
        bytes memory fields
    ) internal returns (uint256 places, bytes memory signatures) {
        bytes memory members = _committeeOf(slot).members;
        bool forges = !_isQuorum(signers, slot) && _oneIn(3);
        for (uint256 i; i < members.length && signatures.length < 64 * _quorumOf(slot); ++i) {
            uint256 v = uint8(members[i]);
            if (!_has(signers, v)) {
                if (!forges || v == DISHONEST) continue;
                v = DISHONEST;
            }

            places |= 1 << i;
            signatures = _append(signatures, VALIDATOR_KEYS + v, domain, fields);
        }
    }

    function _isAttested(Proposal storage p) internal view returns (bool) {
        return _isQuorum(p.attesters, p.slot);
    }

    function _isLocked(Proposal storage p) internal view returns (bool) {
        return _isQuorum(p.voters, p.slot);
    }

    function _header(uint256 id) internal view returns (bytes memory) {
        Proposal storage p = _proposals[id];
        bytes memory front = abi.encodePacked(Tries.number(p.slot), hex"a0", _proposals[p.parent].hash);
        front = abi.encodePacked(front, Tries.number(2 * uint256(p.number)), p.chunks, hex"a0", id);
        return Tries.list(abi.encodePacked(front, hex"a0", _blockHash(id), hex"a0", p.stateRoot, hex"a0", p.inHash));
    }

    function _attestation(uint256 id, uint8 kind) internal view returns (bytes memory) {
        bytes32 typeHash = keccak256("CheckpointAttestation(uint64 slot,uint8 kind,bytes32 payloadHash)");
        return abi.encode(typeHash, _proposals[id].slot, kind, _proposals[id].hash);
    }

    function _lockedData(uint256 id) internal view returns (bytes memory) {
        bytes32 typeHash = keccak256("LockedData(uint64 slot,bytes32 payloadHash,bytes32 blobsHash)");
        return abi.encode(typeHash, _proposals[id].slot, _proposals[id].hash, _blobsHash(id, Blobs.Locked));
    }

    function _publication(uint256 id, Blobs blobs) internal view returns (bytes memory) {
        bytes32 typeHash = keccak256("CheckpointPublication(uint64 slot,bytes32 payloadHash,bytes32 blobsHash)");
        return abi.encode(typeHash, _proposals[id].slot, _proposals[id].hash, _blobsHash(id, blobs));
    }

    function _blockHash(uint256 id) internal pure returns (bytes32) {
        return keccak256(abi.encode(id));
    }

    /// Every fourth checkpoint has two blobs, and the others one.
    function _blobHashes(uint256 id, Blobs blobs) internal pure returns (bytes32[] memory hashes) {
        hashes = new bytes32[](id % 4 == 0 ? 2 : 1);
        for (uint256 i; i < hashes.length; ++i) hashes[i] = bytes32((1 << 248) | (id << 8) | (i << 7) | uint256(blobs));
    }

    function _blobsHash(uint256 id, Blobs blobs) internal pure returns (bytes32) {
        return id == 0 ? bytes32(0) : keccak256(abi.encodePacked(_blobHashes(id, blobs)));
    }
}
