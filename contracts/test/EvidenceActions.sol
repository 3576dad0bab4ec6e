// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {EvidenceModule} from "../src/EvidenceModule.sol";
import {FaultJudge} from "../src/FaultJudge.sol";
import {Faults} from "../src/Faults.sol";
import {Term} from "../src/Term.sol";
import {PortalActions} from "./PortalActions.sol";

/// A reporter puts evidence together from whatever a validator has signed, be it honest or not.
abstract contract EvidenceActions is PortalActions {
    /// A message, and where it belongs.
    struct Signed {
        Faults.Position position;
        Faults.SignedMessage message;
    }

    uint8 private constant FLASHBLOCK = 1;
    uint8 private constant CHUNK_PROPOSAL = 2;
    uint8 private constant CHUNK_ATTESTATION = 4;
    uint8 private constant CHECKPOINT_ATTESTATION = 5;
    uint8 private constant PUBLICATION = 9;
    uint8 private constant COMMIT = 7;
    bytes32 private constant CHUNK_ATTESTATION_TYPE =
        keccak256("ChunkAttestation(uint64 slot,address producer,uint32 index,uint8 kind,bytes32 payloadHash)");
    bytes32 private constant SKIP_TYPE = keccak256("Skip(uint64 slot,uint32 index,uint64 toSlot)");

    /// The faults that the dishonest validator has paid for.
    mapping(bytes32 => bool) internal _charged;

    /// Presents two messages of one validator, of the same or of neighbouring proposals, as a contradiction.
    function slashEquivocation(bytes32 seed) external action(seed) {
        if (_proposals.length < 3) return;
        uint256 id = 1 + _recent(_proposals.length - 2, 12);
        if (_oneIn(2)) {
            while (id > 1 && _proposals[id].slot != _proposals[id + 1].slot) --id;
        }

        uint256 v = _oneIn(2) ? _proposals[id].proposer : _roll(VALIDATORS);
        uint256 choice = _roll(1 << 16);
        Signed memory first = _signed(id, v, choice);
        Signed memory second = _signed(id + _roll(2), v, _oneIn(2) ? choice : _roll(1 << 16));
        if (first.message.r == 0 || second.message.r == 0) return;
        (bool done, uint256 reward) = _report(
            v,
            abi.encodeCall(EvidenceModule.slashEquivocation, (first.position, first.message, second.message))
        );
        if (!done) return;
        _chargeOnce(v, abi.encode(first.position.kind, first.position.slot), Term.EquivocationPenalty, reward);
        _check(keccak256(abi.encode(first.position)) == keccak256(abi.encode(second.position)), "two positions");
        _check(first.message.payloadHash != second.message.payloadHash, "one payload counted as a contradiction");
        _count("equivocations slashed");
    }

    /// Presents a signature of the called checkpoint's data, by the proposer that passed it by if it made one.
    function slashWithholding(bytes32 seed) external action(seed) {
        if (_passedBy.length == 0) return;
        PassedBy memory passed = _passedBy[_recent(_passedBy.length, 2)];
        Proposal storage called = _proposals[passed.called];
        uint256 v = _proposals[passed.by].proposer;
        uint256 signer = v;
        while (!_has(called.voters, signer)) signer = _roll(VALIDATORS);
        (bytes32 r, bytes32 vs) = _sign(
            VALIDATOR_KEYS + signer,
            _domain(keccak256("LockedData")),
            _lockedData(passed.called)
        );
        (bool done, uint256 reward) = _report(v, abi.encodeCall(EvidenceModule.slashWithholding, (called.hash, r, vs)));
        if (!done) return;
        _chargeOnce(v, abi.encode("withholding", called.slot), Term.WithholdingPenalty, reward);
        _check(signer == v, "a proposer was slashed for data that it had not signed for");
        _count("withholdings slashed");
    }

    /// Presents a commit with a skip. An honest member's skips end before its commit's slot, or begin after its view.
    function slashSkippedCommit(bytes32 seed) external action(seed) {
        uint256 v = _roll(VALIDATORS);
        // Few views, so that the same evidence comes again.
        uint64 slot = uint64((_slot() / 32) * 32 + 2 + _roll(2));
        uint32 index = uint32(_roll(2));
        Faults.SignedSkip memory skip;
        (skip.slot, skip.index) = (slot - uint64(_roll(2)), uint32(_roll(3)));
        skip.toSlot = skip.slot + uint64(_roll(2));
        bool isSkipped = (skip.slot < slot || skip.index <= index) && slot <= skip.toSlot;
        if (isSkipped && v != DISHONEST) return;
        (bool done, uint256 reward) = _report(v, _skippedCommit(v, slot, index, skip));
        if (!done) return;
        _chargeOnce(v, abi.encode("skip", skip.slot, skip.index), Term.EquivocationPenalty, reward);
        _check(isSkipped, "a commit was slashed that no skip covers");
        _count("skipped commits slashed");
    }

    /// @param v The accused validator.
    function _report(uint256 v, bytes memory data) internal returns (bool done, uint256 reward) {
        (done, reward) = _collect(address(_payee), _rollup, data);
        if (!done && v != DISHONEST) _count("accusations of honest rejected");
    }

    function _chargeOnce(uint256 v, bytes memory fault, Term penalty, uint256 reward) internal {
        _charge(v, penalty, reward);
        _check(!_charged[keccak256(fault)], "one fault was charged twice");
        _charged[keccak256(fault)] = true;
    }

    function _skippedCommit(
        uint256 v,
        uint64 slot,
        uint32 index,
        Faults.SignedSkip memory skip
    ) private view returns (bytes memory) {
        Faults.SignedMessage memory commit;
        commit.payloadHash = keccak256(abi.encode(slot, index));
        bytes memory data = abi.encode(CHUNK_ATTESTATION_TYPE, slot, STRANGER, index, COMMIT, commit.payloadHash);
        (commit.r, commit.vs) = _signAs(v, "ChunkAttestation", data);
        data = abi.encode(SKIP_TYPE, skip.slot, skip.index, skip.toSlot);
        (skip.r, skip.vs) = _signAs(v, "Skip", data);
        data = abi.encodeCall(FaultJudge.slashSkippedCommit, (slot, index, STRANGER, commit, skip));
        return abi.encodeCall(EvidenceModule.slash, (data));
    }

    /// One of the messages that a validator has signed for a proposal; without a signature if it has not signed it.
    function _signed(uint256 id, uint256 v, uint256 choice) private view returns (Signed memory s) {
        Proposal storage p = _proposals[id];
        s.position.slot = p.slot;
        s.message.payloadHash = p.hash;
        uint256 kind = choice % (p.proposer == v ? 6 : 3);
        if (kind < 2) {
            if (!_has(kind == 0 ? p.attesters : p.voters, v)) return s;
            (s.position.kind, s.position.attestationKind) = (CHECKPOINT_ATTESTATION, kind == 0 ? EXECUTED : LOCKED);
            (s.message.r, s.message.vs) = _signAs(
                v,
                "CheckpointAttestation",
                _attestation(id, s.position.attestationKind)
            );
        } else if (kind == 3) {
            if (p.published == Blobs.None) return s;
            // A proposer may publish the locked blobs late, after others in its window.
            Blobs blobs = _has(choice, 8) && _isLocked(p) ? Blobs.Locked : p.published;
            (s.position.kind, s.message.blobsHash) = (PUBLICATION, _blobsHash(id, blobs));
            (s.message.r, s.message.vs) = _signAs(v, "CheckpointPublication", _publication(id, blobs));
        } else if (kind != 2 || _has(p.attesters, v)) {
            s.position.kind = kind == 2 ? CHUNK_ATTESTATION : (kind == 4 ? CHUNK_PROPOSAL : FLASHBLOCK);
            s.position.chunk = _has(choice, 8) ? 1 : 0;
            if (kind == 5 && _has(choice, 9)) s.position.index = 1;
            if (kind == 2) s.position.producer = _validators[p.proposer].account;
            s.message.payloadHash = keccak256(abi.encode(p.hash, s.position.chunk, s.position.index));
            (s.message.r, s.message.vs) = _signChunk(v, s.position, s.message.payloadHash);
        }
    }

    function _signChunk(uint256 v, Faults.Position memory p, bytes32 hash) private view returns (bytes32, bytes32) {
        bytes32 typeHash;
        if (p.kind == FLASHBLOCK) {
            typeHash = keccak256("Flashblock(uint64 slot,uint32 chunk,uint32 index,bytes32 payloadHash)");
            return _signAs(v, "Flashblock", abi.encode(typeHash, p.slot, p.chunk, p.index, hash));
        }

        if (p.kind == CHUNK_PROPOSAL) {
            typeHash = keccak256("ChunkProposal(uint64 slot,uint32 index,bytes32 payloadHash)");
            return _signAs(v, "ChunkProposal", abi.encode(typeHash, p.slot, p.chunk, hash));
        }

        p.attestationKind = EXECUTED;
        typeHash = CHUNK_ATTESTATION_TYPE;
        return _signAs(v, "ChunkAttestation", abi.encode(typeHash, p.slot, p.producer, p.chunk, EXECUTED, hash));
    }

    function _signAs(uint256 v, bytes memory kind, bytes memory fields) private view returns (bytes32, bytes32) {
        return _sign(VALIDATOR_KEYS + v, _domain(keccak256(kind)), fields);
    }
}
