// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// What evidence of a fault consists of, and how it is refused.
abstract contract Faults {
    /// What two messages must have in common. Fields that the kind lacks are zero.
    struct Position {
        uint8 kind;
        uint64 slot;
        /// Of chunk attestations: who produced the chunk.
        address producer;
        /// Index of the chunk in the slot; not of messages about checkpoints.
        uint32 chunk;
        /// Index of a flashblock in its chunk.
        uint32 index;
        /// Of attestations.
        uint8 attestationKind;
    }

    struct SignedMessage {
        bytes32 payloadHash;
        /// Of publications; zero for others.
        bytes32 blobsHash;
        bytes32 r;
        bytes32 vs;
    }

    /// A member's word that it commits nothing from a view to the end of a slot.
    struct SignedSkip {
        uint64 slot;
        uint32 index;
        uint64 toSlot;
        bytes32 r;
        bytes32 vs;
    }

    /// A fault that is proven. Validator, kind and slot are its identity: it costs once.
    struct Verdict {
        address validator;
        uint8 kind;
        uint64 slot;
        bytes32 first;
        bytes32 second;
    }

    error SamePayload(bytes32 payloadHash);
    error DifferentSigners(address first, address second);
    error BadPosition();
    error UnknownKind(uint8 kind);
    error NotSkipped(uint64 slot, uint32 index);

    /// The kind of a verdict on a commit that its signer has skipped. It is no kind of message.
    uint8 internal constant SKIPPED_COMMIT = 102;
}
