// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Attestations} from "../src/Attestations.sol";
import {Authority} from "../src/Authority.sol";
import {EvidenceModule} from "../src/EvidenceModule.sol";
import {Faults} from "../src/Faults.sol";
import {GovernanceModule} from "../src/GovernanceModule.sol";
import {IProofVerifier} from "../src/IProofVerifier.sol";
import {Portal} from "../src/Portal.sol";
import {ProofModule} from "../src/ProofModule.sol";
import {Rollup} from "../src/Rollup.sol";
import {ValidatorModule} from "../src/ValidatorModule.sol";
import {VM} from "./IVm.sol";
import {Rig} from "./Rig.sol";

/// With the periods of a public L1, no single key or mishap erases a chain, closes it or takes its money.
contract Mishaps is Rig {
    /// Bitmaps of places: the two provers of a default rollup, and all but the third of three and a second prover.
    uint256 private constant BOTH = 3;
    uint256 private constant ALL_BUT_THIRD = 11;
    uint256 private constant THIRD = PROVER_KEYS + 2;
    uint256 private constant NEW_KEYS = VALIDATOR_KEYS + 10;

    function testFalseVetoAndAWeekendEraseNothing() external {
        _start(3, 1);
        _live(1, _provers, ALL_BUT_THIRD);
        bytes memory payment = _withdraw(USER, 1 ether, _provers, ALL_BUT_THIRD);
        _veto(THIRD, _tip);
        _live(3, _provers, ALL_BUT_THIRD);
        _refuse(STRANGER, _portal, payment, ProofModule.RootVetoed.selector);
        for (uint256 day; day < 35; ++day) {
            _judge(_tip, true);
            _live(1, _provers, ALL_BUT_THIRD);
        }

        _pay(payment);
    }

    function testProverThatVetoesEveryProofClosesNothingWithoutAnOwner() external {
        _start(3, 1);
        for (uint256 round; round < 24; ++round) {
            bytes memory payment = _withdraw(USER, 1 ether, _provers, ALL_BUT_THIRD);
            _pass(3 days - SLOT);
            _veto(THIRD, _tip);
            _wait(SLOT);
            _judge(_tip, true);
            _pay(payment);
            _accept(VM.addr(THIRD), _rollup, abi.encodeCall(ProofModule.liftVeto, ()));
        }
    }

    function testLostValidatorsAreReplacedAfterAWeekAndBeforeTheClose() external {
        _start(1, 1);
        _live(1, _provers, BOTH);
        _wait(7 days);
        bytes[] memory ejections = new bytes[](4);
        for (uint256 i; i < 4; ++i) {
            delete _keyOf[VM.addr(VALIDATOR_KEYS + i)];
            ejections[i] = abi.encodeCall(ValidatorModule.eject, (VM.addr(VALIDATOR_KEYS + i)));
        }

        bytes memory seats = _schedule(abi.encodeCall(ValidatorModule.setSeats, (OWNER, 4)));
        bytes memory ejection = _schedule(abi.encodeCall(Rollup.multicall, (ejections)));
        _wait(16 days);
        _accept(STRANGER, _governor, seats);
        for (uint256 i; i < 4; ++i) _register(OWNER, NEW_KEYS + i);
        _wait(1 hours);
        _accept(STRANGER, _governor, ejection);
        _wait(1 days);
        _checkGoesOn(_provers, BOTH);
    }

    function testOneWeiDoesNotKeepALostProverInPlace() external {
        _start(1, 1);
        _live(1, _provers, BOTH);
        Provers memory next = _newProvers(PROVER_KEYS + 20, 1, 1);
        bytes memory change = _schedule(abi.encodeCall(GovernanceModule.setVerifier, (IProofVerifier(next.verifier))));
        _wait(13 days);
        _deposit(STRANGER, 1);
        _post(0);
        _wait(3 days);
        _refuse(STRANGER, _governor, change, Authority.UsersCannotLeave.selector);
        _live(8, _standby, BOTH);
        _accept(STRANGER, _governor, change);
        _checkGoesOn(next, BOTH);
    }

    function testWithdrawerEmptiesTheCommitteeOnlyAfterTheGovernanceDelay() external {
        _start(1, 1);
        _live(1, _provers, BOTH);
        _exitAll();
        _wait(3 hours);
        _checkGoesOn(_provers, BOTH);
        _live(12, _provers, BOTH);
        _refuse(WITHDRAWER, _rollup, _exitOf(3), ValidatorModule.ExitNotDue.selector);
        _live(1, _provers, BOTH);
        _accept(WITHDRAWER, _rollup, _exitOf(3));
        _check(ValidatorModule(_rollup).activeCount() == 1, "the notice began no exit");
    }

    /// The first committee is drawn already, so it would start the chain with what is left.
    function testWithdrawerKeepsToTheFloorBeforeTheFirstCheckpoint() external {
        _start(1, 1);
        _exitAll();
        _check(ValidatorModule(_rollup).activeCount() == 2, "an exit went below the floor without notice");
    }

    function testWithdrawerWithOneSeatIsNoQuorum() external {
        _start(1, 1);
        ValidatorModule(_rollup).limitSeats(1);
        _live(1, _provers, BOTH);
        _register(address(this), NEW_KEYS);
        _wait(1 hours);
        _exitAll();
        for (uint256 hour; hour < 3; ++hour) _wait(1 hours);
        _post(0);
        for (uint256 i; i < 4; ++i) delete _keyOf[VM.addr(VALIDATOR_KEYS + i)];
        _refuse(STRANGER, _rollup, _proofCall(_provers, BOTH, EXECUTED), Attestations.TooFewVotes.selector);
        for (uint256 i; i < 4; ++i) _keyOf[VM.addr(VALIDATOR_KEYS + i)] = VALIDATOR_KEYS + i;
        _checkGoesOn(_provers, BOTH);
    }

    /// An old copy of a lone node's folder signs one slot off a second time, with every key.
    function testSlashOfAllKeysTakesStakeAndLeavesACommittee() external {
        _start(1, 1);
        _live(1, _provers, BOTH);
        for (uint256 i; i < 4; ++i) _slash(VALIDATOR_KEYS + i, _build("all chunks"), _build("fewer chunks"));
        for (uint256 hour; hour < 3; ++hour) _wait(1 hours);
        _checkGoesOn(_provers, BOTH);
    }

    function testSoleProverCanVetoItsOwnBugForThreeDays() external {
        _start(1, 0);
        bytes memory theft = _withdraw(STRANGER, 100 ether, _provers, 1);
        _pass(3 days - SLOT);
        _refuse(STRANGER, _portal, theft, ProofModule.InChallengePeriod.selector);
        _veto(PROVER_KEYS, _tip);
        _pass(7 days);
        _refuse(STRANGER, _portal, theft, ProofModule.RootVetoed.selector);
    }

    function testOneImplementationProvesNothingAndBothPayInAnHour() external {
        _start(1, 1);
        _post(0);
        _refuse(STRANGER, _rollup, _proofCall(_provers, 1, EXECUTED), ProofModule.ProofRefused.selector);
        bytes memory payment = _withdraw(USER, 100 ether, _provers, BOTH);
        _pass(1 hours);
        _pay(payment);
    }

    /// The owner has the quorum and enough provers on its side.
    function testOwnerCannotMakeAVetoedRootPayAndTheStandbyRevokesIt() external {
        _start(3, 1);
        _live(1, _provers, ALL_BUT_THIRD);
        bytes memory theft = _withdraw(OWNER, 100 ether, _provers, ALL_BUT_THIRD);
        _veto(THIRD, _tip);
        IProofVerifier own = IProofVerifier(_newProvers(PROVER_KEYS, 2, 0).verifier);
        bytes memory replacement = _schedule(abi.encodeCall(GovernanceModule.setVerifier, (own)));
        bytes memory overruling = _schedule(abi.encodeWithSignature("overrule(address)", VM.addr(THIRD)));
        _pass(16 days);
        _refuse(STRANGER, _governor, replacement, Authority.UsersCannotLeave.selector);
        _check(!_try(_governor, overruling), "the owner can overrule a veto");
        _pass(3 days);
        _refuse(STRANGER, _portal, theft, ProofModule.RootVetoed.selector);
        _judge(_tip, false);
        ProofModule(_rollup).revokeProofs(_chain[--_tip].record);
        _checkGoesOn(_provers, ALL_BUT_THIRD);
        _refuse(STRANGER, _portal, theft, Portal.WithdrawalNotProven.selector);
    }

    function testQuorumThatReplacesASignedSlotLosesStake() external {
        _start(1, 1);
        _live(1, _provers, BOTH);
        _post("rival");
        --_tip;
        Built memory promised = _build("promised");
        ++_tip;
        // As a prefix, the rival's sign-offs would contradict none of the promised checkpoint's.
        _refuse(STRANGER, _rollup, _proofCall(_provers, BOTH, 128), Attestations.NotExecuted.selector);
        _prove(_provers, BOTH);
        for (uint256 i; i < 3; ++i) _slash(_keyOf[_members(promised)[i]], promised, _chain[_tip]);
    }

    function testHaltOfL1UsesUpNeitherTheChallengePeriodNorTheCloseDelay() external {
        _start(3, 1);
        bytes memory theft = _withdraw(STRANGER, 100 ether, _provers, ALL_BUT_THIRD);
        VM.warp(block.timestamp + 40 days);
        VM.roll(block.number + 1);
        _refuse(STRANGER, _portal, theft, ProofModule.InChallengePeriod.selector);
        _wait(2 days);
        _veto(THIRD, _tip);
    }

    /// Time passes, and then a stranger tries to end the chain or to take a proof back.
    function _wait(uint256 time) private {
        _pass(time);
        (, uint256 last) = ProofModule(_rollup).ended();
        _check(!_try(_rollup, abi.encodeCall(ProofModule.revokeProofs, (_chain[last].record))), "proofs were revoked");
        _check(!_try(_rollup, abi.encodeCall(ProofModule.close, ())), "the chain was closed");
    }

    /// A checkpoint and its proof for each day.
    function _live(uint256 dayCount, Provers memory provers, uint256 signers) private {
        for (uint256 day; day < dayCount; ++day) {
            _wait(1 days - SLOT);
            _post(0);
            _prove(provers, signers);
        }
    }

    /// A new withdrawal is paid, in three days.
    function _checkGoesOn(Provers memory provers, uint256 signers) private {
        bytes memory payment = _withdraw(USER, 1 ether, provers, signers);
        _wait(3 days);
        _pay(payment);
    }

    function _pay(bytes memory payment) private {
        uint256 before = USER.balance;
        _accept(STRANGER, _portal, payment);
        _check(USER.balance > before, "the user got nothing");
    }

    function _veto(uint256 key, uint256 number) private {
        _accept(VM.addr(key), _rollup, abi.encodeCall(ProofModule.veto, (number)));
    }

    function _exitAll() private {
        for (uint256 i; i < 4; ++i) _accept(WITHDRAWER, _rollup, _exitOf(i));
    }

    /// Reports a key that has signed both checkpoints off.
    function _slash(uint256 key, Built memory a, Built memory b) private {
        Faults.Position memory position = Faults.Position(5, a.record.slot, address(0), 0, 0, EXECUTED);
        bytes memory data = abi.encodeCall(
            EvidenceModule.slashEquivocation,
            (position, _signOff(key, a), _signOff(key, b))
        );
        _accept(STRANGER, _rollup, data);
        (, uint256 stake, , , ) = ValidatorModule(_rollup).validators(VM.addr(key));
        _check(stake == 0.83 ether, "the slash took a wrong amount");
    }

    function _signOff(uint256 key, Built memory c) private view returns (Faults.SignedMessage memory message) {
        message.payloadHash = c.record.payloadHash;
        (message.r, message.vs) = _sign(key, _domain(keccak256("CheckpointAttestation")), _attestation(c, EXECUTED));
    }

    function _exitOf(uint256 v) private pure returns (bytes memory) {
        return abi.encodeCall(ValidatorModule.requestExit, (VM.addr(VALIDATOR_KEYS + v)));
    }
}
