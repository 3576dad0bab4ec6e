// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IProofVerifier} from "./IProofVerifier.sol";
import {Revocation} from "./Revocation.sol";
import {Term} from "./Term.sol";

/// All storage of a rollup. The core and its modules run on the proxy's storage, so no other contract among them may
/// declare a state variable. build.mjs refuses a layout that differs from the core's. New code for a deployed rollup
/// may only append variables, which build.mjs checks against the released layouts. A variable that is named as
/// retired holds what older code has left there.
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
        /// Wei that it registered with. Penalties are parts of it, whatever later validators deposit.
        uint96 deposit;
        /// When it was last reported absent or answered, in seconds since 1970.
        uint40 rollCallAt;
        /// Whether it has yet to answer that report.
        bool isMissing;
        /// From when it may exit although the set is at its floor, in seconds since 1970; zero before any notice.
        uint40 noticeEnd;
    }

    /// The reports of one absence window against a validator.
    struct Reports {
        /// When the first one came, in seconds since 1970.
        uint40 since;
        uint32 count;
        /// Validators that were active then.
        uint32 active;
        /// For each witness the `since` under which it has reported.
        mapping(address => uint256) witnesses;
    }

    struct Change {
        address validator;
        uint64 epoch;
        bool join;
    }

    /// A call for a locked checkpoint.
    struct Call {
        /// Payload hash of the checkpoint's parent.
        bytes32 parent;
        bytes32 blobsHash;
        uint40 slot;
        /// Up to this slot no other checkpoint can take its place.
        uint40 lastSlot;
        /// The proposer whose checkpoint took the place afterwards; zero while none has.
        address passedBy;
    }

    /// An accepted proof. It covers the checkpoints after those of the proof before it.
    struct Proof {
        /// Number of its last checkpoint.
        uint40 to;
        /// The end of its challenge period, in seconds since 1970.
        uint64 payableAt;
        /// Slot of its first checkpoint. A proof of an older version has none that a chain reaches.
        uint64 firstSlot;
        /// Messages that the chain has consumed up to its last checkpoint; zero for a proof of version 3.
        uint40 depositCount;
        /// The L1 block that its challenge period needs as well; zero for a proof of an older version.
        uint40 payableIn;
        /// The ring's hash of its last checkpoint. A chain can end there long after the ring has forgotten it.
        bytes32 checkpoint;
        /// What the provers signed; zero once all of them have.
        bytes32 statement;
    }

    struct Veto {
        address verifier;
        /// Index of the first proof that pays nothing.
        uint40 proof;
        /// In seconds since 1970.
        uint40 castAt;
    }

    /// From a time on, blocks of the L2 follow the rules of a name.
    struct Fork {
        bytes32 name;
        /// In seconds since 1970.
        uint64 time;
    }

    mapping(Term => uint256) internal _terms;

    mapping(address => Validator) internal _validators;
    address[] internal _set;
    Change[] internal _changes;
    uint256 internal _appliedChanges;
    /// Validators in the set that have not begun to exit.
    uint256 internal _activeCount;
    /// The allow-list: payers that may register any validator, and validators that anybody may pay for.
    mapping(address => bool) internal _admitted;

    /// The commitment to each epoch's committee; zero where there is none.
    mapping(uint256 => bytes32) internal _committees;
    uint256 internal _epochsSetUp;
    /// Epochs whose committee was drawn less than a whole epoch ahead, as at the start or after a pause. A
    /// reorganisation can draw it anew after a proposer has signed good attestations, so bad ones cost no stake there.
    mapping(uint256 => bool) internal _drawnLate;

    /// Faults that were paid for, by keccak256(abi.encode(validator, fault, slot)).
    mapping(bytes32 => bool) internal _punished;
    /// By the payload hash of the checkpoint.
    mapping(bytes32 => Call) internal _calls;
    /// The called checkpoint that the next place is reserved for; zero for none.
    bytes32 internal _called;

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
    /// 40 bits each: slot and deposit count of the proven checkpoint, when it was proven in seconds since 1970, and in
    /// which L1 block.
    uint256 internal _proven;
    mapping(uint256 => bytes32) internal _ring;
    /// Blobs that were posted for a checkpoint to come: one more than the slot, by the hash of their versioned hashes.
    mapping(bytes32 => uint256) internal _parts;
    /// Who signed the blobs of a checkpoint that was posted with its lock, by the hash in the ring.
    mapping(bytes32 => address) internal _latePublishers;

    IProofVerifier internal _verifier;
    Proof[] internal _proofs;
    /// The number of proofs up to the newest one that has paid. None of them can be vetoed.
    uint256 internal _proofsPaid;
    /// At most one for each prover. A lone one stays here although the standby has upheld its proof.
    Veto[] internal _vetoes;
    uint256 private _retiredWord;
    uint64 private _retiredTime;
    /// When a veto or a stall last ended that kept users from leaving, in seconds since 1970.
    uint64 internal _exitsResumedAt;

    address internal _guardian;
    /// The end of the last pause, in seconds since 1970; zero before the first one.
    uint64 internal _pausedUntil;
    Fork[] internal _forks;

    /// One bit for each checkpoint number, 256 to a word. It is set for the checkpoints of a batch but its last. Their
    /// places in the ring may hold what was there before, except that the last of them has the hash of the list.
    mapping(uint256 => uint256) internal _insideBatch;

    /// The provers that can take over; zero for none.
    IProofVerifier internal _standby;
    /// Whether a standby has taken over since governance last named the provers. Those whom it has replaced are the
    /// standby then, and can still veto.
    bool internal _isTakenOver;
    /// Whether verifier and standby are in each other's places. They can change them more than once.
    bool internal _isSwapped;
    address internal _council;
    /// Whether the last pause is the council's, which the guardian cannot end.
    bool internal _isHeld;
    /// How many more validators a payer may register who is not on the allow-list.
    mapping(address => uint256) internal _seats;
    /// Keys whose stake was withdrawn. Their registration is public, so a stranger could send it again.
    mapping(address => bool) internal _retired;
    /// The ring has no checkpoint below this number, because it has grown since, or has held revoked ones.
    uint256 internal _keptFrom;
    /// The size of the ring for which its places are filled; zero where version 3 has filled them.
    uint256 internal _placesInUse;
    /// When the oldest unproven checkpoint last came later than proving takes, in seconds since 1970.
    uint256 internal _caughtUpAt;
    /// The Keccak-256 of the genesis file; zero where the deployer has not published it.
    bytes32 internal _genesisFileHash;
    /// The L1 blocks of that publication and of the rollup's creation; zero for a rollup that began as version 3.
    uint64 internal _publishedIn;
    uint64 internal _createdIn;
    /// The members who have voted to roll a checkpoint back, by their places in its committee, for its dropStatement.
    mapping(bytes32 => uint256) internal _rollBackVotes;
    /// The slots at which a roll-back or a revocation began. Their locks are void, so no descendant finds its parent.
    mapping(uint256 => bool) internal _rolledBack;
    /// A skip below this slot costs no stake. A roll-back or a revocation has removed the locks above which
    /// honest skips begin, so a key from an old copy of a disk could not avoid such a skip.
    uint256 internal _skipsFreeBefore;
    /// Oldest first. Each has kept more checkpoints than the one before.
    Revocation[] internal _revocations;
    /// Messages that had been queued at the last revocation.
    uint256 internal _queuedAtRevocation;
    /// When the council last replaced code or provers, in seconds since 1970; zero for never.
    uint256 internal _mendedAt;
    mapping(address => Reports) internal _reports;
    uint256 private _retiredAnnouncement;
    /// The number of proofs up to the newest one that the standby has found true.
    uint40 internal _upheld;
    /// The number of proofs up to the one that it has found false; zero for none.
    uint40 internal _refuted;
    /// When a veto last ceased to hold payouts that were due, in seconds since 1970.
    uint64 internal _releasedAt;
    /// Whether this transaction has mended a checkpoint.
    bool internal transient _hasMended;
    /// The size that the ring had before this transaction has moved it; zero in all others.
    uint256 internal transient _formerRingSize;
}
