// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Challenges} from "./Challenges.sol";
import {Checkpoint} from "./Checkpoint.sol";
import {Faults} from "./Faults.sol";
import {IProofVerifier} from "./IProofVerifier.sol";
import {Links} from "./Links.sol";
import {Module} from "./Module.sol";
import {Parameters} from "./Parameters.sol";
import {Signatures} from "./Signatures.sol";
import {Stakes} from "./Stakes.sol";
import {Term} from "./Term.sol";

/// Takes stake for faults: contradictory signatures, bad attestations, and a locked checkpoint that is withheld. The
/// two judges say what signatures prove.
/// Every charge rests on something that the validator signed. Doing nothing never costs stake, since L1 cannot tell it
/// from an outage or a fee spike.
contract EvidenceModule is Module, Stakes, Challenges, Faults {
    /// Some members' signatures of RollBack.
    struct Votes {
        /// Of the epoch's committee.
        bytes32 seed;
        /// All members in the order drawn.
        address[] committee;
        /// A bitmap of the signers' places in 32 bytes, and 64 bytes for each signature (EIP-2098) in that order.
        bytes signatures;
    }

    error UnknownValidator(address signer);
    error AlreadyPunished(address validator, uint256 slot);
    error AlreadyCalled(bytes32 payloadHash);
    error NotWithheld(bytes32 payloadHash);
    error DataNotSigned(address proposer);
    error StillTime(uint256 currentSlot, uint256 lastSlot);
    error BlobHashesMismatch();
    error NotGivenUp(uint256 number);
    error ProversDoNotObject(bytes32 statement);
    error RolledBackSince(uint256 slot);

    event EquivocationProven(
        address indexed validator,
        uint8 indexed kind,
        uint64 indexed slot,
        bytes32 first,
        bytes32 second
    );
    event CheckpointCalled(bytes32 indexed payloadHash, uint64 indexed slot, uint64 firstSlot, uint64 lastSlot);
    event WithholdingProven(address indexed validator, bytes32 indexed payloadHash, uint64 indexed slot);

    bytes32 private constant DROP = keccak256("drop");
    bytes32 private constant ROLL_BACK_TYPE = keccak256("RollBack(bytes32 statement)");
    uint256 private constant FALSE_SKIP_FAULT = 253;
    uint256 private constant WITHHOLDING_FAULT = 254;
    uint256 private constant PUBLICATION_FAULT = 255;

    constructor(Parameters memory p, Links memory links) Module("EvidenceModule", p, links) {}

    /// Slashes the signer of two contradictory messages at once. One kind and slot costs once: a fork at one index
    /// forces forks at the next ones.
    function slashEquivocation(
        Position calldata,
        SignedMessage calldata,
        SignedMessage calldata
    ) external onlyThroughRollup {
        _slashProven(msg.data);
    }

    /// Slashes who is shown to have broken its word.
    /// @param evidence Calldata of one of FaultJudge's functions.
    function slash(bytes calldata evidence) external onlyThroughRollup {
        _slashProven(evidence);
    }

    /// Removes a checkpoint whose attestations are bad, and all that follow it; its proposer, who signed the blobs,
    /// pays. Nobody pays for one that came with its lock: its publisher could not choose the blobs.
    function invalidate(Accusation calldata a) external onlyThroughRollup {
        uint256 tips_ = _tips;
        uint256 number = a.number;
        _checkPending(number, tips_);
        _checkCheckpoint(number, a.checkpoint);
        _checkCheckpoint(number - 1, a.parent);
        if (a.blobHashes.length == 0 || keccak256(abi.encodePacked(a.blobHashes)) != a.checkpoint.blobsHash)
            revert BlobHashesMismatch();
        uint256 slot = a.checkpoint.slot;
        uint256 epoch = _epochOf(slot);
        _checkCommittee(epoch, a.seed, a.committee);
        Fault fault = _attestationJudge.judge(a);
        _removeFrom(number, tips_, a.parent);
        address proposer = _latePublishers[_ring[number & (_ringSize - 1)]];
        uint256 penalty;
        if (proposer == address(0)) {
            proposer = a.committee[_proposerIndex(epoch, slot, a.seed, a.committee.length)];
            if (!_drawnLate[epoch]) penalty = _terms[Term.PublicationPenalty];
        }

        emit CheckpointInvalidated(number, a.checkpoint.payloadHash, fault, proposer);
        if (penalty != 0 && _isRegistered(proposer) && _punish(proposer, PUBLICATION_FAULT, slot)) {
            _slash(proposer, penalty, true);
        }
    }

    /// Removes a checkpoint that can never be proven, and all that follow it, by anyone. The lock of a rival on its
    /// parent, of its slot or a later one, shows that the committee has given it up. Enough provers for a proof, or to
    /// block one, have approved `dropStatement`; the standby's count once it is due. Nobody pays.
    /// @param blobsHash Of the blobs that the lock names.
    /// @param data Of the locked checkpoint, as for propose, without a path.
    /// @param lock Its records are the wrong checkpoint, or the last one of its batch, and the one below.
    /// @param objection The provers' signatures; empty where they have approved on L1.
    function drop(
        uint256 number,
        bytes32 blobsHash,
        bytes calldata data,
        Lock calldata lock,
        bytes calldata objection
    ) external onlyThroughRollup {
        bytes32 statement = dropStatement(number);
        if (lock.records.length != 2) revert NotGivenUp(number);
        _checkCheckpoint(_entryOf(number), lock.records[0]);
        _checkCheckpoint(number - 1, lock.records[1]);
        (Header memory h, uint256 headerLength) = _readHeader(data);
        Checkpoint calldata wrong = lock.records[0];
        if (h.parent != lock.records[1].payloadHash || h.slot < wrong.slot || h.hash == wrong.payloadHash)
            revert NotGivenUp(number);
        _checkLock(h, blobsHash, data[headerLength:], lock);
        _checkObjection(statement, objection);
        _removeFrom(number, _tips, lock.records[1]);
        emit CheckpointInvalidated(number, wrong.payloadHash, Fault.Dropped, address(0));
    }

    /// Counts votes to remove a checkpoint whose execution the provers dispute, by anyone. With a quorum of its
    /// committee it goes for good, and all that follow it. Votes add up, so that each operator can send its own.
    /// @param entry The checkpoint, or the last one of its batch.
    /// @param objection As for drop.
    function rollBack(
        uint256 number,
        Checkpoint calldata entry,
        Checkpoint calldata parent,
        Votes calldata votes,
        bytes calldata objection
    ) external onlyThroughRollup {
        bytes32 statement = dropStatement(number);
        _checkCheckpoint(_entryOf(number), entry);
        _checkCheckpoint(number - 1, parent);
        _checkObjection(statement, objection);
        // In its window a checkpoint needs no lock, so anybody could send its publication again.
        _checkWindowOver(entry.slot);
        _checkCommittee(_epochOf(entry.slot), votes.seed, votes.committee);
        if (_countVotes(statement, votes) <= (votes.committee.length * 2) / 3) return;
        // A batch skips no slot.
        _rolledBack[entry.slot - (_entryOf(number) - number)] = true;
        // Validators sign one slot ahead.
        _skipsFreeBefore = _currentSlot() + 2;
        _removeFrom(number, _tips, parent);
        emit CheckpointInvalidated(number, entry.payloadHash, Fault.RolledBack, address(0));
    }

    /// Calls for a locked checkpoint that did not come in its window. For callWindow slots the next place is reserved
    /// for it, once.
    /// @param blobsHash Of the blobs that the lock names.
    /// @param data As for propose, without a path.
    function callForCheckpoint(
        bytes32 parentBlobsHash,
        bytes32 blobsHash,
        bytes calldata data,
        Lock calldata lock
    ) external onlyThroughRollup {
        (Header memory h, uint256 headerLength) = _readHeader(data);
        bytes calldata tail = data[headerLength:];
        _checkLock(h, blobsHash, tail, lock);
        _checkWindowOver(h.slot);
        uint256 current = _currentSlot();
        uint256 last = current + _callWindow;
        // It must be possible to post it throughout the window.
        if (_epochOf(last) > _epochOf(h.slot) + _proofWindow) revert SlotClosed(h.slot, current);
        _tips = _prunedTips();
        _checkNext(_tips, h, parentBlobsHash, _word(tail, 0) >> 192);
        // Calls for two rivals in turn could otherwise keep the place reserved for ever.
        if (_calls[h.hash].lastSlot != 0) revert AlreadyCalled(h.hash);
        _calls[h.hash] = Call(h.parent, blobsHash, uint40(h.slot), uint40(last), address(0));
        _called = h.hash;
        emit CheckpointCalled(h.hash, uint64(h.slot), uint64(current + 1), uint64(last));
    }

    /// Slashes the proposer that put its own checkpoint in the place of a called one whose data it had. It stays a
    /// validator.
    /// @param r Of that proposer's signature of LockedData for the called checkpoint.
    /// @param vs Of the same signature.
    function slashWithholding(bytes32 payloadHash, bytes32 r, bytes32 vs) external onlyThroughRollup {
        Call storage call = _calls[payloadHash];
        address proposer = call.passedBy;
        if (proposer == address(0)) revert NotWithheld(payloadHash);
        bytes32 digest = _attestationJudge.lockedDataDigest(call.slot, payloadHash, call.blobsHash);
        if (Signatures.recover(digest, r, vs) != proposer) revert DataNotSigned(proposer);
        emit WithholdingProven(proposer, payloadHash, call.slot);
        _charge(proposer, WITHHOLDING_FAULT, call.slot, _terms[Term.WithholdingPenalty]);
    }

    /// The call for a checkpoint; zeros where there is none, or where the checkpoint has come.
    function callOf(bytes32 payloadHash) external view returns (Call memory) {
        return _calls[payloadHash];
    }

    /// The payload hash of the called checkpoint that the next place is reserved for; zero for none.
    function calledCheckpoint() external view returns (bytes32) {
        return _called;
    }

    function equivocationPenalty() external view returns (uint256) {
        return _terms[Term.EquivocationPenalty];
    }

    function publicationPenalty() external view returns (uint256) {
        return _terms[Term.PublicationPenalty];
    }

    function withholdingPenalty() external view returns (uint256) {
        return _terms[Term.WithholdingPenalty];
    }

    function reporterReward() external view returns (uint256) {
        return _terms[Term.ReporterReward];
    }

    function callWindow() external view returns (uint256) {
        return _callWindow;
    }

    /// The members who have voted to roll an unproven checkpoint back, as a bitmap of their places.
    function rollBackVotes(uint256 number) external view returns (uint256) {
        return _rollBackVotes[dropStatement(number)];
    }

    /// What a prover approves to say that it will never endorse an unproven checkpoint.
    function dropStatement(uint256 number) public view returns (bytes32) {
        _checkPending(number, _tips);
        return _statement(DROP, number, _kept(_entryOf(number)));
    }

    function _slashProven(bytes calldata evidence) private {
        (bool isProven, bytes memory answer) = _faultJudge.staticcall(evidence);
        if (!isProven) _revertWith(answer);
        Verdict memory v = abi.decode(answer, (Verdict));
        bool isSkip = v.kind == SKIPPED_COMMIT;
        if (isSkip && v.slot < _skipsFreeBefore) revert RolledBackSince(v.slot);
        emit EquivocationProven(v.validator, v.kind, v.slot, v.first, v.second);
        // One false skip denies many commits, and its key repeats it in every slot.
        if (isSkip && !_punish(v.validator, FALSE_SKIP_FAULT, uint256(v.second)))
            revert AlreadyPunished(v.validator, v.slot);
        _charge(v.validator, v.kind, v.slot, _terms[Term.EquivocationPenalty]);
    }

    /// Takes stake for a fault; refuses who has none, and the same fault again.
    function _charge(address validator, uint256 fault, uint256 slot, uint256 penalty) private {
        if (!_isRegistered(validator)) revert UnknownValidator(validator);
        if (!_punish(validator, fault, slot)) revert AlreadyPunished(validator, slot);
        _slash(validator, penalty, fault != WITHHOLDING_FAULT);
    }

    /// Adds votes to those of earlier calls, and gives the number of all.
    function _countVotes(bytes32 statement, Votes calldata votes) private returns (uint256 count) {
        bytes32 digest = Signatures.digest(
            Signatures.domain("RollBack", block.chainid, address(this)),
            keccak256(abi.encode(ROLL_BACK_TYPE, statement))
        );
        uint256 voters = _rollBackVotes[statement];
        uint256 signers = _word(votes.signatures, 0);
        uint256 offset = 32;
        for (uint256 member; member < votes.committee.length; ++member) {
            if ((signers >> member) & 1 != 0) {
                bytes32 r = bytes32(_word(votes.signatures, offset));
                bytes32 vs = bytes32(_word(votes.signatures, offset + 32));
                if (Signatures.recover(digest, r, vs) != votes.committee[member]) revert BadVote(member);
                voters |= 1 << member;
                offset += 64;
            }

            count += (voters >> member) & 1;
        }

        _rollBackVotes[statement] = voters;
    }

    function _checkWindowOver(uint256 slot) private view {
        uint256 current = _currentSlot();
        if (current < slot + _inclusionWindow) revert StillTime(current, slot + _inclusionWindow - 1);
    }

    function _checkObjection(bytes32 statement, bytes calldata objection) private view {
        bool isObjected = _objects(_verifier, statement, objection) ||
            (_isStandbyDue() && _objects(_standby, statement, objection));
        if (!isObjected) revert ProversDoNotObject(statement);
    }

    function _objects(IProofVerifier provers, bytes32 statement, bytes calldata proof) private view returns (bool) {
        return provers.verify(statement, proof) || provers.isBlocking(statement, proof);
    }

    /// Remembers a fault; false where it is known already.
    function _punish(address validator, uint256 fault, uint256 slot) private returns (bool) {
        bytes32 key = keccak256(abi.encode(validator, fault, slot));
        if (_punished[key]) return false;
        _punished[key] = true;
        return true;
    }
}
