// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Attestations} from "../src/Attestations.sol";
import {EvidenceModule} from "../src/EvidenceModule.sol";
import {Term} from "../src/Term.sol";
import {EvidenceActions} from "./EvidenceActions.sol";
import {VM} from "./IVm.sol";

/// A reporter accuses pending checkpoints of bad attestations.
/// Solidity cannot compute a blob's KZG proofs. So the true openings of the model's blobs are mocked as valid, and all
/// others reach the real precompile, which rejects them.
abstract contract InvalidationActions is EvidenceActions {
    address private constant POINT_EVALUATION = address(0x0a);
    uint256 private constant MODULUS = 0x73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001;
    /// Of order 8. The first 8 field elements of a blob are its values at the powers of it, in bit-reversed order.
    uint256 private constant ROOT_OF_UNITY = 0x345766f603fa66e78c0625cd70d77ce2b38b21c28713b7007228fd3397743f7a;

    function invalidate(bytes32 seed) external action(seed) {
        uint256 number = _pending;
        while (number > _proven && _chain[number].blobs <= Blobs.Repacked) --number;
        if (number == _proven) number = _recent(_pending + 1, 4);
        if (number == 0) return;
        Posted memory posted = _chain[number];
        Proposal storage p = _proposals[posted.id];
        bytes memory data = abi.encodeCall(EvidenceModule.invalidate, (_accusation(number)));
        (bool done, uint256 reward) = _report(p.proposer, data);
        VM.clearMockedCalls();
        if (!done) return;
        _check(number > _proven, "a proven checkpoint was invalidated");
        _check(posted.blobs > Blobs.Repacked, "a checkpoint with good attestations was invalidated");
        _pending = number - 1;
        _count("invalidations");
        bytes memory fault = abi.encode("publication", p.slot);
        if (!_committeeOf(p.slot).isLate && !_charged[keccak256(fault)]) {
            _chargeOnce(p.proposer, fault, Term.PublicationPenalty, reward);
            _count("publications slashed");
        }

        _checkStake(p.proposer);
    }

    function _accusation(uint256 number) private returns (Attestations.Accusation memory a) {
        Posted memory posted = _chain[number];
        (a.number, a.checkpoint, a.parent) = (uint64(number), _checkpoint(number), _checkpoint(number - 1));
        a.blobHashes = _blobHashes(posted.id, posted.blobs);
        a.seed = _committeeOf(a.checkpoint.slot).seed;
        a.committee = _accountsOf(_committeeOf(a.checkpoint.slot).members);
        a.commitment = new bytes(48);
        a.member = uint64(_roll(a.committee.length));
        (uint256 frame, bytes memory signatures) = _blob(posted);
        uint256 start = 64 * _popCount(frame & ((1 << a.member) - 1));
        a.openings = new Attestations.Opening[](2 + (start + 63) / 31 - start / 31);
        a.openings[0] = _open(a.blobHashes[0], 0, bytes32(frame));
        for (uint256 i = 1; i < a.openings.length; ++i) {
            a.openings[i] = _open(a.blobHashes[0], start / 31 + i, _element(signatures, start / 31 + i));
        }

        if (_oneIn(4)) a.openings[_roll(a.openings.length)].value ^= bytes32(uint256(1));
    }

    /// @return frame Field element 0: the format's version, the kind of the attestations, and their places.
    /// @return signatures What follows it.
    function _blob(Posted memory posted) private returns (uint256 frame, bytes memory signatures) {
        Proposal storage p = _proposals[posted.id];
        if (posted.blobs <= Blobs.Repacked) {
            bytes32 domain = _domain(keccak256("CheckpointAttestation"));
            (frame, signatures) = _gather(p.slot, p.attesters, domain, _attestation(posted.id, EXECUTED));
        } else {
            frame = posted.blobs == Blobs.TooFewAttestations ? 3 : 7;
            signatures = abi.encode(1, 2, 3, 4, 5, 6);
        }

        if (posted.blobs != Blobs.Malformed) frame |= (1 << 240) | (uint256(EXECUTED) << 232);
        signatures = bytes.concat(signatures, new bytes(32));
    }

    function _open(bytes32 blob, uint256 element, bytes32 value) private returns (Attestations.Opening memory) {
        uint256 point = 1;
        uint256 power = ROOT_OF_UNITY;
        for (uint256 bit = 4; bit != 0; bit >>= 1) {
            if (element & bit != 0) point = mulmod(point, power, MODULUS);
            power = mulmod(power, power, MODULUS);
        }

        // A quorum's signatures end in element 7.
        if (element < 8) VM.mockCall(POINT_EVALUATION, abi.encode(blob, point, value), abi.encode(4096, MODULUS));
        return Attestations.Opening(value, new bytes(48));
    }

    /// Each field element after the frame holds 31 bytes.
    function _element(bytes memory signatures, uint256 element) private pure returns (bytes32 value) {
        if (element * 31 > signatures.length) return 0;
        assembly ("memory-safe") {
            value := shr(8, mload(add(add(signatures, 1), mul(element, 31))))
        }
    }
}
