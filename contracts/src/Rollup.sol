// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {CheckpointChain} from "./CheckpointChain.sol";
import {Links} from "./Links.sol";
import {Modules} from "./Modules.sol";
import {Parameters} from "./Parameters.sol";
import {Router} from "./Router.sol";
import {Signatures} from "./Signatures.sol";

/// The core: the code behind the one address of a rollup for calls, events and stakes. It posts checkpoints itself,
/// since that happens in every slot, and leaves all else to its modules.
/// Committee attestations are in the first blob: anyone may show that they are bad as long as the checkpoint is not
/// proven.
contract Rollup is CheckpointChain, Router {
    error NoBlobs();
    error MalformedBatch();
    error BlobsNotPosted(bytes32 blobsHash);
    error TooManyBlobs(uint256 limit);
    error NoSuchCheckpoint(uint256 number);
    error OneMendOnly();
    error PlaceReserved(bytes32 payloadHash, uint256 lastSlot);

    event CheckpointProposed(
        uint256 indexed number,
        bytes32 indexed payloadHash,
        bytes32 blobsHash,
        uint64 slot,
        uint64 depositCount
    );
    event BlobsPosted(bytes32 indexed blobsHash);
    /// The list behind a hash of blobs, where the transaction's own blobs are not all.
    event BlobsNamed(bytes32 indexed blobsHash, bytes versionedHashes);
    /// The versioned hashes of the transaction's own blobs, and of those that were posted ahead.
    event CheckpointMended(uint256 indexed number, bytes own, bytes ahead);

    /// Changes with the calldata, the events, the blob format or the way that a rollup is deployed.
    uint256 public constant VERSION = 5;

    bytes32 private constant PUBLICATION_TYPE =
        keccak256("CheckpointPublication(uint64 slot,bytes32 payloadHash,bytes32 blobsHash)");

    /// Bytes of a checkpoint in a batch's list.
    uint256 private constant ENTRY_BYTES = 42;
    /// Most blobs of a checkpoint.
    uint256 private constant MAX_BLOBS = 96;
    /// Slots for which blobs that were posted ahead can be named. Readers look that far back for them.
    uint256 private constant PART_SLOTS = 1024;

    bytes32 private immutable _publicationDomain;

    constructor(Parameters memory p, Links memory links, Modules memory modules) Router(p, links, modules) {
        _publicationDomain = Signatures.domain("CheckpointPublication", p.chainId, links.rollup);
    }

    /// Posts the checkpoint whose data the transaction's blobs hold. Anyone may send it: the slot's proposer has signed
    /// header and blobs.
    /// @param parentBlobsHash Of the pending tip.
    /// @param r Of the proposer's signature of CheckpointPublication.
    /// @param vs Of the same signature.
    /// @param data The header in RLP; how many messages of the inbox it has consumed with all before it, in 8 bytes;
    /// the seed of the epoch's committee; its number of members in one byte; the proposer's path in the committee's
    /// tree.
    function propose(bytes32 parentBlobsHash, bytes32 r, bytes32 vs, bytes calldata data) external {
        (Header memory h, uint256 headerLength) = _readHeader(data);
        bytes calldata tail = data[headerLength:];
        bytes32 blobsHash = _blobsHash();
        _checkSlot(h.slot);
        address proposer = _checkPublisher(h, blobsHash, r, vs, tail);
        _append(h, parentBlobsHash, blobsHash, _word(tail, 0) >> 192, proposer);
    }

    /// Posts blobs of a checkpoint that has more than one transaction has room for; proposeWith names them in the same
    /// slots.
    function postBlobs() external {
        bytes32 blobsHash = _blobsHash();
        _parts[blobsHash] = _currentSlot() + 1;
        emit BlobsPosted(blobsHash);
    }

    /// Posts a checkpoint like propose, with more blobs or later.
    /// @param parts Versioned hashes of blobs that were posted before, those of a transaction in one item; they stand
    /// behind the transaction's own.
    /// @param lock Empty for a slot that is open. With a quorum's votes to lock the checkpoint in these very blobs it
    /// may come as long as it can be proven, and anybody may have signed the publication.
    function proposeWith(
        bytes32 parentBlobsHash,
        bytes32 r,
        bytes32 vs,
        bytes calldata data,
        bytes[] calldata parts,
        Lock calldata lock
    ) external {
        (Header memory h, uint256 headerLength) = _readHeader(data);
        bytes calldata tail = data[headerLength:];
        bytes32 blobsHash = _blobsHashWith(parts, h.slot);
        address proposer;
        if (lock.committee.length == 0) {
            _checkSlot(h.slot);
            proposer = _checkPublisher(h, blobsHash, r, vs, tail);
        } else {
            _checkLock(h, blobsHash, tail, lock);
            address publisher = _publisher(h, blobsHash, r, vs);
            if (publisher == address(0)) revert Signatures.BadSignature();
            _noteAge(h.slot);
            _latePublishers[_hash(h.hash, blobsHash, h.slot, _word(tail, 0) >> 192)] = publisher;
        }

        _append(h, parentBlobsHash, blobsHash, _word(tail, 0) >> 192, proposer);
    }

    /// Posts the locked checkpoints of the slots right after the tip in shared blobs, by anyone. Only the last
    /// one gets a place in the ring, so the others cost little more than their events. The blobsHash of those events
    /// has the last 20 bytes of the batch's, behind zeros.
    /// @param earlier The payload hash of the pending tip; then for each checkpoint but the last its slot and its count
    /// of messages, 5 bytes each, and its payload hash.
    /// @param data Of the last one, as for propose, without a path.
    /// @param lock Signatures of LockedBatch by a quorum of the last one's committee.
    function proposeBatch(
        bytes32 parentBlobsHash,
        bytes calldata earlier,
        bytes calldata data,
        Lock calldata lock
    ) external {
        (Header memory h, uint256 headerLength) = _readHeader(data);
        bytes calldata tail = data[headerLength:];
        bytes32 blobsHash = _blobsHash();
        uint256 length = earlier.length;
        if (length < ENTRY_BYTES || length % ENTRY_BYTES != 32 || bytes32(_word(earlier, length - 32)) != h.parent)
            revert MalformedBatch();
        _checkLate(h, tail, lock);
        _attestationJudge.checkBatch(lock, h.slot, h.hash, blobsHash, keccak256(earlier));
        uint256 tips_ = _appendEarlier(earlier, parentBlobsHash, bytes32(uint256(uint160(uint256(blobsHash)))));
        if (h.chunks > _maxChunks) revert TooManyChunks(h.chunks, _maxChunks);
        uint256 deposits = _word(tail, 0) >> 192;
        _checkFollows(tips_, h.slot, deposits, h.inHash);
        _ring[tips_ & FIELD_MASK & (_ringSize - 1)] = keccak256(earlier);
        _store(tips_, h, blobsHash, deposits);
    }

    /// Posts the data of a checkpoint again, by anyone, for one whose own blobs do not hold it. Its header shows
    /// whether data is right, and readers take the first that is. So the chain stays as it is. A proven checkpoint can
    /// be mended too, because a reorganisation can remove a mend and leave the provers' signatures valid.
    /// @param parts As for proposeWith.
    function mend(uint256 number, bytes[] calldata parts) external {
        if (number == 0 || number > _tips & FIELD_MASK) revert NoSuchCheckpoint(number);
        // Readers try each mend, so each must cost its sender a blob.
        if (_hasMended) revert OneMendOnly();
        _hasMended = true;
        (bytes memory own, bytes memory ahead) = _blobsWith(parts, 0);
        emit CheckpointMended(number, own, ahead);
    }

    /// Several calls in one transaction, such as an invalidation and the checkpoint that replaces the bad one.
    function multicall(bytes[] calldata calls) external {
        for (uint256 i; i < calls.length; ++i) {
            // solhint-disable-next-line avoid-low-level-calls
            (bool done, bytes memory result) = address(this).delegatecall(calls[i]);
            if (!done) _revertWith(result);
        }
    }

    /// Puts a checkpoint on top of the chain.
    /// @param proposer Who published it in its window; zero for a checkpoint that comes with its lock.
    function _append(
        Header memory h,
        bytes32 parentBlobsHash,
        bytes32 blobsHash,
        uint256 deposits,
        address proposer
    ) private {
        uint256 tips_ = _prunedTips();
        _checkNext(tips_, h, parentBlobsHash, deposits);
        if (_called != 0) _endCall(h, proposer);
        _store(tips_, h, blobsHash, deposits);
    }

    /// Takes the checkpoints of a batch's list, by the rules that each would meet alone.
    /// @return tips_ The tips with all of them; not stored yet.
    function _appendEarlier(
        bytes calldata earlier,
        bytes32 parentBlobsHash,
        bytes32 mark
    ) private returns (uint256 tips_) {
        tips_ = _prunedTips();
        Header memory h;
        h.parent = bytes32(_word(earlier, 0));
        for (uint256 offset = 32; offset < earlier.length; offset += ENTRY_BYTES) {
            uint256 counts = _word(earlier, offset) >> 176;
            uint256 deposits = counts & FIELD_MASK;
            h.slot = counts >> 40;
            h.hash = bytes32(_word(earlier, offset + 10));
            h.inHash = _hashes[deposits];
            if (offset == 32) {
                _checkProvable(h.slot);
                _checkNext(tips_, h, parentBlobsHash, deposits);
                if (_called != 0) _endCall(h, address(0));
                _noteAge(h.slot);
            }

            _checkFollows(tips_, h.slot, deposits, h.inHash);
            tips_ = _announce(tips_, h, mark, deposits);
            _insideBatch[(tips_ & FIELD_MASK) >> 8] |= 1 << (tips_ & 255);
        }
    }

    /// Gives the provers their time for an old checkpoint, unless an older one waits for them already.
    function _noteAge(uint256 slot) private {
        if (block.timestamp <= _genesisTime + slot * _slotDuration + _provingTime) return;
        uint256 tips_ = _tips;
        if (tips_ & FIELD_MASK == (tips_ >> 120) & FIELD_MASK || _pruneDue(tips_)) _caughtUpAt = block.timestamp;
    }

    /// Makes a checkpoint that has passed all checks the tip.
    function _store(uint256 tips_, Header memory h, bytes32 blobsHash, uint256 deposits) private {
        tips_ = _announce(tips_, h, blobsHash, deposits);
        _ring[tips_ & FIELD_MASK & (_ringSize - 1)] = _hash(h.hash, blobsHash, h.slot, deposits);
        _tips = tips_;
    }

    /// Emits the event of the next checkpoint, and gives the tips with it.
    function _announce(uint256 tips_, Header memory h, bytes32 blobsHash, uint256 deposits) private returns (uint256) {
        uint256 number = (tips_ & FIELD_MASK) + 1;
        uint256 proven = (tips_ >> 120) & FIELD_MASK;
        uint256 oldest = number == proven + 1 ? h.slot : tips_ >> 160;
        emit CheckpointProposed(number, h.hash, blobsHash, uint64(h.slot), uint64(deposits));
        return number | (h.slot << 40) | (deposits << 80) | (proven << 120) | (oldest << 160);
    }

    /// Ends the reservation of the next place. After the call's window, a locked checkpoint can take it at no cost,
    /// because the called one's data may be lost. A proposer that takes it without a lock answers for that.
    function _endCall(Header memory h, address proposer) private {
        bytes32 called = _called;
        Call storage call = _calls[called];
        if (h.hash != called && h.parent == call.parent && _currentEpoch() <= _epochOf(call.slot) + _proofWindow) {
            if ((proposer == address(0) ? _currentSlot() : h.slot) <= call.lastSlot)
                revert PlaceReserved(called, call.lastSlot);
            call.passedBy = proposer;
        } else {
            delete _calls[called];
        }

        _called = 0;
    }

    /// Refuses a checkpoint of a batch that cannot follow the one before it. It may skip no slot, so that the slots
    /// inside it follow from its last one.
    function _checkFollows(uint256 tips_, uint256 slot, uint256 deposits, bytes32 inHash) private view {
        uint256 tipSlot = (tips_ >> 40) & FIELD_MASK;
        if (slot != (tips_ & FIELD_MASK == 0 ? 0 : tipSlot + 1)) revert MalformedBatch();
        _checkMessages(tipSlot, (tips_ >> 80) & FIELD_MASK, deposits, inHash);
    }

    function _checkPublisher(
        Header memory h,
        bytes32 blobsHash,
        bytes32 r,
        bytes32 vs,
        bytes calldata tail
    ) private view returns (address proposer) {
        proposer = _publisher(h, blobsHash, r, vs);
        _checkProposer(proposer, h.slot, bytes32(_word(tail, 8)), uint8(tail[40]), tail[41:]);
    }

    /// Who signed that this checkpoint is in these blobs.
    function _publisher(Header memory h, bytes32 blobsHash, bytes32 r, bytes32 vs) private view returns (address) {
        bytes32 structHash = keccak256(abi.encode(PUBLICATION_TYPE, h.slot, h.hash, blobsHash));
        return Signatures.recover(Signatures.digest(_publicationDomain, structHash), r, vs);
    }

    function _checkSlot(uint256 slot) private view {
        uint256 current = _currentSlot();
        if (slot > current) revert SlotNotOpen(slot, current);
        unchecked {
            if (current - slot >= _inclusionWindow) revert SlotClosed(slot, current);
        }
    }

    function _blobsHash() private view returns (bytes32 result) {
        bool none;
        assembly ("memory-safe") {
            let free := mload(0x40)
            let end := free
            for {
                let i := 0
            } 1 {
                i := add(i, 1)
            } {
                let hash := blobhash(i)
                if iszero(hash) {
                    break
                }
                mstore(end, hash)
                end := add(end, 32)
            }
            none := eq(end, free)
            result := keccak256(free, sub(end, free))
        }

        if (none) revert NoBlobs();
    }

    function _blobsHashWith(bytes[] calldata parts, uint256 slot) private returns (bytes32 blobsHash) {
        (bytes memory own, bytes memory ahead) = _blobsWith(parts, slot);
        bytes memory hashes = bytes.concat(own, ahead);
        blobsHash = keccak256(hashes);
        if (ahead.length != 0) emit BlobsNamed(blobsHash, hashes);
    }

    /// The versioned hashes of the transaction's own blobs, and of those that were posted since a slot began, or while
    /// it was built.
    function _blobsWith(
        bytes[] calldata parts,
        uint256 slot
    ) private view returns (bytes memory own, bytes memory ahead) {
        for (uint256 i; blobhash(i) != 0; ++i) {
            own = bytes.concat(own, blobhash(i));
        }

        if (own.length == 0) revert NoBlobs();
        for (uint256 i; i < parts.length; ++i) {
            bytes32 part = keccak256(parts[i]);
            uint256 posted = _parts[part];
            if (posted == 0 || posted < slot || posted + PART_SLOTS <= _currentSlot()) revert BlobsNotPosted(part);
            ahead = bytes.concat(ahead, parts[i]);
            if (own.length + ahead.length > MAX_BLOBS * 32) revert TooManyBlobs(MAX_BLOBS);
        }
    }
}
