// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Checkpoint} from "./Checkpoint.sol";

/// How a checkpoint is accused of bad attestations.
abstract contract Attestations {
    /// A field element of the first blob with its proof.
    struct Opening {
        bytes32 value;
        bytes proof;
    }

    /// What shows that a checkpoint's attestations are bad.
    struct Accusation {
        uint64 number;
        Checkpoint checkpoint;
        Checkpoint parent;
        bytes32[] blobHashes;
        bytes32 seed;
        address[] committee;
        /// Of the first blob, 48 bytes.
        bytes commitment;
        /// The member whose attestation is bad; not looked at where the frame is malformed or the signers are too few.
        uint64 member;
        /// Field element 0, and for a bad attestation those that hold it.
        Opening[] openings;
    }

    /// A quorum's attestations of a checkpoint, as its first blob has them.
    struct Certificate {
        /// Of the epoch's committee.
        bytes32 seed;
        /// The kind of the attestations.
        uint8 kind;
        /// All members in the order drawn.
        address[] committee;
        /// Who signed, by place.
        uint256 signers;
        /// 64 bytes each (EIP-2098), in that order.
        bytes signatures;
    }

    /// A quorum's votes to lock a checkpoint. Each is a signature of LockedData, which names the blobs too.
    struct Lock {
        /// All members in the order drawn.
        address[] committee;
        /// Who signed, by place.
        uint256 signers;
        /// 64 bytes each (EIP-2098), in that order.
        bytes signatures;
        /// Not read. Version 2 has the replaced tip's header here, and both versions take the same calldata.
        bytes replaced;
        /// For `drop`: the wrong checkpoint and the one below it. Else not read.
        Checkpoint[] records;
    }

    enum Fault {
        MalformedFrame,
        TooFewAttestations,
        BadAttestation,
        /// Only older versions replace a tip by a locked checkpoint.
        Replaced,
        /// The committee has given it up, and the provers will not prove it.
        Dropped,
        /// The provers dispute its execution, and its committee has voted to remove it. It never comes back.
        RolledBack
    }

    error WrongOpenings(uint256 count, uint256 expected);
    error NoAttestation(uint256 member);
    error AttestationIsGood(uint256 member);
    error BadOpening(uint256 element);
    error TooFewVotes(uint256 votes, uint256 quorum);
    error BadVote(uint256 member);
    error NotExecuted(uint256 kind);
}
