// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Term} from "../src/Term.sol";
import {BatchActions} from "./BatchActions.sol";

/// The proofs and vetoes that stand, and what follows from them: which checkpoints pay, and who may act.
abstract contract ProofModel is BatchActions {
    struct Proof {
        uint64 to;
        /// What the standby has found.
        bool isUpheld;
        bool isRefuted;
        /// The end of its challenge period.
        Moment payableAt;
        bytes32 statement;
    }

    /// The place of the honest prover in every verifier.
    uint256 internal constant HONEST_PLACE = 2;
    /// Bitmaps of places: all, and two that are enough for a proof of every verifier.
    uint256 internal constant ALL_PROVERS = 7;
    uint256 internal constant ENOUGH = 5;

    Proof[] internal _proofs;
    /// Index of the rollup's verifier.
    uint256 internal _verifier;
    uint256 internal _standby = 2;
    /// Whether the standby is the former verifier.
    bool internal _isTakenOver;
    /// The standby that governance has named.
    uint256 internal _namedStandby = 2;
    address internal _guardian = GUARDIAN;
    address internal _council = COUNCIL;
    /// For each prover, one more than the index of the proof that it has vetoed; zero for none.
    uint16[PROVERS] internal _vetoes;
    /// The number of proofs before the first one that is held.
    uint256 internal _paying;
    /// The number of proofs up to the newest one that has paid.
    uint256 internal _proofsPaid;
    /// The number of proofs that were once past their challenge period and not held, with all before them.
    uint256 internal _finalized;
    /// When a veto or a stall last ended.
    uint256 internal _exitsResumedAt;
    /// Messages that had been queued at the last revocation.
    uint256 internal _queuedAtRevocation;
    /// The newest proof or revocation.
    Moment internal _provenAt = Moment(GENESIS, block.number);

    /// Follows a change of the proofs, the vetoes or the verdicts.
    function _recount() internal {
        _noteFinalized();
        (uint256 before, uint256 index) = (_paying, _proofs.length);
        for (uint256 i; i < PROVERS; ++i) {
            if (_vetoes[i] != 0) index = Math.min(index, _vetoes[i] - 1);
        }

        while (index < _proofs.length && _vetoesUpTo(index) < (_proofs[index].isUpheld ? 2 : 1)) ++index;
        _paying = index;
        // A veto has kept users in only if it has put a payment off for longer than a proof takes.
        if (index > before && block.timestamp > _proofs[before].payableAt.time + PROVING_TIME)
            _exitsResumedAt = block.timestamp;
    }

    function _noteFinalized() internal {
        while (_finalized < _paying && _isPast(_proofs[_finalized].payableAt)) ++_finalized;
    }

    /// Waits for a moment, unless it is past.
    function _reach(Moment memory due) internal {
        _moveTo(Moment(Math.max(due.time, block.timestamp), Math.max(due.l1Block, block.number)));
    }

    /// One second or one block before a moment that is not past.
    function _justBefore(Moment memory due) internal returns (Moment memory) {
        if (block.number >= due.l1Block || (block.timestamp < due.time && _oneIn(2)))
            return Moment(due.time - 1, Math.max(due.l1Block, block.number));
        return Moment(Math.max(due.time, block.timestamp), due.l1Block - 1);
    }

    function _now() internal view returns (Moment memory) {
        return Moment(block.timestamp, block.number);
    }

    function _isPast(Moment memory moment) internal view returns (bool) {
        return block.timestamp >= moment.time && block.number >= moment.l1Block;
    }

    /// How many vetoes stand against a proof or an earlier one.
    function _vetoesUpTo(uint256 index) internal view returns (uint256 count) {
        for (uint256 i; i < PROVERS; ++i) {
            if (_vetoes[i] != 0 && _vetoes[i] <= index + 1) ++count;
        }
    }

    function _proofOf(uint256 number) internal view returns (uint256 index) {
        index = _proofs.length - 1;
        while (index != 0 && _proofs[index - 1].to >= number) --index;
    }

    function _proof(uint256 verifier, bytes32 statement, uint256 signers) internal view returns (bytes memory proof) {
        if (signers == 0) return "";
        bytes32 domain = _domain(keccak256("EpochProof"), block.chainid, _verifiers[verifier]);
        bytes memory fields = abi.encode(keccak256("EpochProof(bytes32 statement)"), statement);
        proof = abi.encode(signers);
        for (uint256 place; place < 3; ++place) {
            if (_has(signers, place)) proof = _append(proof, PROVER_KEYS + _proverAt(verifier, place), domain, fields);
        }
    }

    /// What provers sign to say something about a checkpoint.
    /// @param entry The checkpoint, or the last one of its batch.
    function _statement(string memory kind, uint256 number, uint256 entry) internal view returns (bytes32) {
        bytes32 kept = keccak256(abi.encode(_checkpoint(entry)));
        return keccak256(abi.encode(keccak256(bytes(kind)), block.chainid, _rollup, number, kept));
    }

    function _mayVeto(uint256 prover) internal view returns (bool) {
        return _isProverOf(_verifier, prover) || (_isTakenOver && _isProverOf(_standby, prover));
    }

    function _isVetoed() internal view returns (bool) {
        return _paying != _proofs.length;
    }

    /// The chain goes back to each proof only once, and puts each message off only once.
    function _isRevocable() internal view returns (bool) {
        if (_isClosed || !_isVetoed()) return false;
        if (_revocations.length != 0 && _lastPaying() <= _revocations[_revocations.length - 1].kept) return false;
        return _proposalAt(_lastPaying()).state.deposits >= _queuedAtRevocation;
    }

    /// The time of the last revocation; zero for none.
    function _revokedAt() internal view returns (uint256) {
        return _revocations.length == 0 ? 0 : _revocations[_revocations.length - 1].time;
    }

    /// From when the first held proof can be revoked without a verdict.
    function _vetoFinalAt() internal view returns (Moment memory) {
        return _after(_proofs[_paying].payableAt, CLOSE_DELAY);
    }

    /// From when the chain can end. A revocation that is possible gets a close delay first, and the provers get time
    /// for a proof after a veto.
    function _closesAt() internal view returns (Moment memory due) {
        if (_isVetoed()) return _after(_proofs[_paying].payableAt, _isRevocable() ? 2 * CLOSE_DELAY : CLOSE_DELAY);
        due = _after(_provenAt, CLOSE_DELAY);
        due.time = Math.max(due.time, _exitsResumedAt + Math.max(_terms[Term.ChallengePeriod], PROVING_TIME));
    }

    /// Whether a message has waited for its proof for half the time that the governance delay has to spare.
    function _isStalled() internal view returns (bool) {
        return block.timestamp > _waitingSince() + PROVING_TIME + (GOVERNANCE_DELAY - _timeToLeave()) / 2;
    }

    /// Whether the oldest unproven checkpoint has waited for the delay, or for the proving time if a message has.
    function _isStandbyDue() internal view returns (bool) {
        if (_standby == NO_VERIFIER || _pending == _proven) return false;
        uint256 since = GENESIS + (_proposalAt(_proven + 1).slot + 1) * SLOT;
        if (since < _caughtUpAt) since = _caughtUpAt;
        uint256 delay = _terms[Term.StandbyDelay];
        bool hasWaited = block.timestamp >= _waitingSince() + delay && block.timestamp >= _revokedAt() + delay;
        return block.timestamp >= since + (hasWaited ? PROVING_TIME : delay);
    }

    /// Seconds that a forced withdrawal and a pause take.
    function _timeToLeave() internal view returns (uint256) {
        return PROVING_TIME + _terms[Term.ChallengePeriod] + WITHDRAWAL_DELAY + MAX_PAUSE;
    }

    function _mayCouncilAct() internal view returns (bool) {
        return !_isClosed && (_isVetoed() || _isStalled());
    }

    /// The number of the newest checkpoint that no veto holds.
    function _lastPaying() internal view returns (uint256) {
        return _paying == 0 ? 0 : _proofs[_paying - 1].to;
    }

    /// The end of a period: its seconds, and seven in eight of the blocks that fit into them.
    function _after(Moment memory start, uint256 period) internal pure returns (Moment memory) {
        return Moment(start.time + period, start.l1Block + (period * 7) / 8 / L1_BLOCK_TIME);
    }

    function _earlier(Moment memory a, Moment memory b) internal pure returns (Moment memory) {
        return Moment(Math.min(a.time, b.time), Math.min(a.l1Block, b.l1Block));
    }

    /// The place of a prover in a verifier as a bitmap; zero where it has none.
    function _placeOf(uint256 verifier, uint256 prover) internal pure returns (uint256) {
        for (uint256 place; place < 3 && verifier != NO_VERIFIER; ++place) {
            if (_proverAt(verifier, place) == prover) return 1 << place;
        }

        return 0;
    }

    function _isProverOf(uint256 verifier, uint256 prover) internal pure returns (bool) {
        return _placeOf(verifier, prover) != 0;
    }

    function _isHonest(uint256 prover) internal pure returns (bool) {
        return prover == 2 || prover == 6 || prover == 9;
    }

    /// Whether the provers at these places can make a proof.
    function _isEnough(uint256 verifier, uint256 places) internal pure returns (bool) {
        return _popCount(places) >= 2 && (verifier == ONE_GROUP || _has(places, 0));
    }

    /// Whether they can make a proof, or the others cannot.
    function _isDecisive(uint256 verifier, uint256 places) internal pure returns (bool) {
        return _isEnough(verifier, places) || !_isEnough(verifier, ALL_PROVERS & ~places);
    }

    /// The end of the slot of the oldest unproven message; now where there is none.
    function _waitingSince() private view returns (uint256) {
        uint256 next = _proposalAt(_proven).state.deposits;
        return next == _deposits.length ? block.timestamp : GENESIS + (_slotOfDeposit(next) + 1) * SLOT;
    }
}
