// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// All storage of a rollup. The core and its modules run on the same storage, so no other contract among them may
/// declare a state variable. build.mjs refuses a layout that differs from the core's.
// solhint-disable-next-line max-states-count
abstract contract RollupStorage {
    enum Status {
        None,
        Queued,
        Active,
        Exiting
    }

    struct Validator {
        address withdrawer;
        uint96 stake;
        /// Place in the set, counted from 1; 0 for outside.
        uint32 position;
        /// When the stake may be withdrawn, in seconds since 1970; 0 while the validator is in the set or on its way
        /// into it.
        uint64 withdrawableAt;
        Status status;
    }

    struct Change {
        address validator;
        uint64 epoch;
        bool join;
    }

    mapping(address => Validator) internal _validators;
    address[] internal _set;
    Change[] internal _changes;
    uint256 internal _appliedChanges;

    /// The commitment to each epoch's committee; zero where there is none.
    mapping(uint256 => bytes32) internal _committees;
    uint256 internal _epochsSetUp;

    /// Faults that were paid for, by keccak256(abi.encode(validator, fault, slot)).
    mapping(bytes32 => bool) internal _punished;
    /// One more than the slot in which somebody has called for a checkpoint, by its payload hash; zero where it is
    /// here.
    mapping(bytes32 => uint256) internal _calls;

    /// Messages queued since genesis.
    uint256 internal _depositCount;
    mapping(uint256 => bytes32) internal _hashes;
    /// What a propose has to know after so many messages, in one word: one more than the slot in which the next one was
    /// queued (32 bits, 0 for none), the gas limits of all up to here (48 bits), and the beginning of their hash (176
    /// bits).
    mapping(uint256 => uint256) internal _places;
    /// L1 block (64 bits), gas bought in it (64 bits), and above them the price in wei.
    uint256 internal _market;

    /// 40 bits each from the lowest: pending number, pending slot, pending deposit count, proven number, slot of the
    /// oldest unproven checkpoint.
    /// Above them one bit that says that the chain has ended.
    uint256 internal _tips;
    /// 40 bits each: slot and deposit count of the proven checkpoint; above them when it was proven, in seconds since
    /// 1970.
    uint256 internal _proven;
    mapping(uint256 => bytes32) internal _ring;
    /// Blobs that were posted for a checkpoint to come: one more than the slot, by the hash of their versioned hashes.
    mapping(bytes32 => uint256) internal _parts;
    /// Who signed the blobs of a checkpoint that was posted with its lock, by the hash in the ring.
    mapping(bytes32 => address) internal _latePublishers;
}
