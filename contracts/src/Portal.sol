// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ERC1967Utils} from "@openzeppelin/contracts/proxy/ERC1967/ERC1967Utils.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Aliasing} from "./Aliasing.sol";
import {Checkpoint} from "./Checkpoint.sol";
import {IRollup} from "./IRollup.sol";
import {OutputOracle} from "./OutputOracle.sol";
import {Payout} from "./Payout.sol";
import {ProvenStates} from "./ProvenStates.sol";
import {Refusals} from "./Refusals.sol";
import {Revocation} from "./Revocation.sol";
import {StateProof} from "./StateProof.sol";

/// Takes deposits, holds them, and pays them out against proofs of the proven L2 state. Functions, structs and events
/// are those of the OP stack's portal, as its clients use them.
contract Portal is OutputOracle {
    /// A message that the message passer of the L2 has recorded.
    struct WithdrawalTransaction {
        uint256 nonce;
        address sender;
        address target;
        uint256 value;
        uint256 gasLimit;
        bytes data;
    }

    /// What an output root is the hash of.
    struct OutputRootProof {
        bytes32 version;
        bytes32 stateRoot;
        bytes32 messagePasserStorageRoot;
        bytes32 latestBlockhash;
    }

    /// The checkpoint decides whether it pays. Its output may be replaced during a veto that is lifted later.
    struct ProvenWithdrawal {
        bytes32 outputRoot;
        uint64 timestamp;
        uint64 l2OutputIndex;
        uint64 checkpoint;
        /// Version 4 has left an amount here.
        uint64 retired;
        /// When a second proof has made it pay sooner; zero if none has.
        uint64 hastenedAt;
    }

    /// What the payment of a withdrawal waits for. Times are seconds since 1970.
    struct Waits {
        /// The end of the withdrawal's own delay; zero while it is not proven.
        uint256 delayedUntil;
        /// The end of the challenge period of the state that it is proven against.
        uint256 challengedUntil;
        uint256 pausedUntil;
        /// From when its sender may redirect it.
        uint256 redirectableAt;
        /// Whether that state is vetoed. Before the withdrawal's proof: whether any veto stands.
        bool isVetoed;
    }

    error AlreadyPaid(bytes32 id);
    error AlreadyProven(bytes32 withdrawalHash);
    error CallFailed(address target, bytes reason);
    error MessageConsumed(uint256 index);
    error NothingToRedirect();
    error NotReady(bytes32 withdrawalHash, uint256 readyAt);
    error NotTheSender(address caller, address sender);
    error OnlyRollup();
    error OutputMismatch(uint256 index);
    error ReceiverNotNamed(address caller);
    error RedirectTooSoon(uint256 earliest);
    error Reentered();
    error TargetAccepts(address target);
    error TooLittleGas(uint256 gasLimit);
    error WithdrawalNotProven(bytes32 withdrawalHash);
    error WrongMessage(uint256 index);
    error WrongTarget(address target);

    event TransactionDeposited(address indexed from, address indexed to, uint256 indexed version, bytes opaqueData);
    event WithdrawalProven(bytes32 indexed withdrawalHash, address indexed from, address indexed to);
    event WithdrawalFinalized(bytes32 indexed withdrawalHash, bool success);
    event BalanceClaimed(address indexed account, address indexed to, uint256 amount);
    event DepositRefunded(uint256 indexed index, address indexed to, uint256 amount);

    /// Gas that a call itself costs before its target runs.
    uint256 private constant CALL_GAS = 40_000;
    /// Gas on the L2 of ether that is sent here without a call.
    uint64 private constant RECEIVE_GAS = 100_000;
    /// Most bytes of a target's revert data that are passed on. Copying costs the caller gas.
    uint256 private constant MAX_REASON = 256;
    uint256 private constant NEVER = type(uint256).max;

    // solhint-disable-next-line var-name-mixedcase
    uint256 public immutable FINALIZATION_PERIOD_SECONDS;

    /// Who sends, on L2, the message that is being delivered; zero in between.
    address public transient l2Sender;
    mapping(bytes32 => ProvenWithdrawal) private _proven;
    mapping(bytes32 => bool) public finalizedWithdrawals;
    /// Balances and deposits that were paid out after the end of the chain, by the hash of what they are.
    mapping(bytes32 => bool) private _paid;
    uint256 private _retiredShare;

    /// @param rollup_ The core, which is deployed later.
    /// @param delay Seconds from a withdrawal's proof to its payment.
    constructor(IRollup rollup_, uint256 delay) ProvenStates(rollup_) {
        FINALIZATION_PERIOD_SECONDS = delay;
    }

    /// Deposits to the same account on the L2. A contract must name a receiver, since its address is not its own there.
    // solhint-disable-next-line no-complex-fallback
    receive() external payable {
        if (!Aliasing.callerHasKey()) revert ReceiverNotNamed(msg.sender);
        depositTransaction(msg.sender, msg.value, RECEIVE_GAS, false, "");
    }

    /// Takes ether that mints nothing on the L2, such as the backing of what block 0 gave away.
    // solhint-disable-next-line no-empty-blocks
    function donateETH() external payable {}

    /// Announces a message of the inbox, and takes its ether unless that came through here. The inbox's own event is
    /// the next one in the block: nodes rely on that to know the hash that clients of the OP stack compute.
    function recordDeposit(
        address from,
        address to,
        uint256 minted,
        uint256 value,
        uint64 gasLimit,
        bytes calldata data
    ) external payable {
        _checkRollup();
        emit TransactionDeposited(from, to, 0, abi.encodePacked(minted, value, gasLimit, false, data));
    }

    /// The rollup revokes the proofs under a veto, and other checkpoints will get their numbers.
    function deleteVetoedOutputs() external {
        _checkRollup();
        _deleteVetoedOutputs();
    }

    /// Replaces the code behind the portal's proxy. The rollup does so for its governance.
    function upgradeTo(address code, bytes calldata firstCall) external {
        _checkRollup();
        ERC1967Utils.upgradeToAndCall(code, firstCall);
    }

    /// Shows that a withdrawal is in the state of an output; its delay begins. A second proof is taken only where it
    /// pays sooner than the first. So nobody can put a payment off, and a first proof against a needlessly young state
    /// can be replaced. The delay begins anew only after a veto.
    function proveWithdrawalTransaction(
        WithdrawalTransaction calldata withdrawal,
        uint256 l2OutputIndex,
        OutputRootProof calldata outputRootProof,
        bytes[] calldata withdrawalProof
    ) external {
        bytes32 outputRoot = keccak256(abi.encode(outputRootProof));
        StoredOutput storage output = _outputs[l2OutputIndex];
        if (l2OutputIndex >= nextOutputIndex() || output.outputRoot != outputRoot) revert OutputMismatch(l2OutputIndex);
        bytes32 id = hashOf(withdrawal);
        ProvenWithdrawal storage proven = _proven[id];
        uint256 due = _dueAt(proven);
        (proven.outputRoot, proven.l2OutputIndex) = (outputRoot, uint64(l2OutputIndex));
        proven.checkpoint = output.checkpoint;
        if (due == NEVER) {
            (proven.timestamp, proven.hastenedAt) = (uint64(block.timestamp), 0);
        } else {
            proven.hastenedAt = uint64(block.timestamp);
            if (_dueAt(proven) >= due) revert AlreadyProven(id);
        }

        // The place of a mapping's value in slot 0.
        bytes32 key = keccak256(abi.encode(keccak256(abi.encode(id, uint256(0)))));
        bytes calldata sent = StateProof.value(outputRootProof.messagePasserStorageRoot, key, withdrawalProof);
        if (sent.length != 1 || sent[0] != 0x01) revert StateProof.NotInState(key);
        emit WithdrawalProven(id, withdrawal.sender, withdrawal.target);
    }

    /// Delivers a withdrawal, by anyone. Its gas limit is a minimum: the target gets all gas that the caller gives.
    /// Where the call fails, all is as before and it may be tried again.
    function finalizeWithdrawalTransaction(WithdrawalTransaction calldata withdrawal) external {
        bytes32 id = _finish(withdrawal);
        _checkTarget(withdrawal.target);
        if (!_deliver(withdrawal, withdrawal.gasLimit, type(uint256).max)) _fail(withdrawal.target);
        emit WithdrawalFinalized(id, true);
    }

    /// Pays the ether of a withdrawal that its target refuses to where its sender says. The target must refuse it now,
    /// with ample gas. A sender might bring that about for a moment, so the receiver first has as long again as the
    /// withdrawal had to wait, in which anyone can deliver it.
    function redirectWithdrawal(WithdrawalTransaction calldata withdrawal, address to) external {
        address caller = Aliasing.callerOnL2();
        if (caller != withdrawal.sender) revert NotTheSender(caller, withdrawal.sender);
        if (withdrawal.value == 0) revert NothingToRedirect();
        bytes32 id = _finish(withdrawal);
        uint256 earliest = waitsOf(id).redirectableAt;
        if (block.timestamp < earliest) revert RedirectTooSoon(earliest);
        uint256 gasLimit = Math.max(withdrawal.gasLimit, Refusals.AMPLE_GAS);
        if (!_isOwn(withdrawal.target) && _deliver(withdrawal, gasLimit, gasLimit))
            revert TargetAccepts(withdrawal.target);
        _pay(to, withdrawal.value);
        emit WithdrawalFinalized(id, false);
    }

    /// After the end of the chain: pays the caller's balance in its last state.
    function claimBalance(
        address to,
        Checkpoint calldata last,
        bytes calldata header,
        bytes[] calldata accountProof
    ) external {
        _checkEnded(last);
        address owner = Aliasing.callerOnL2();
        _payOnce(keccak256(abi.encode(owner)));
        (bytes32 stateRoot, , ) = _read(last, header);
        uint256 amount = StateProof.account(stateRoot, owner, accountProof).balance;
        emit BalanceClaimed(owner, to, amount);
        _pay(to, amount);
    }

    /// After the end of the chain: gives the caller back what it deposited and the L2 never saw.
    /// @param index Place of the message in the inbox; target, value, gasLimit and data are the message's.
    function refundDeposit(
        address to,
        Checkpoint calldata last,
        uint256 index,
        address target,
        uint256 value,
        uint64 gasLimit,
        bytes calldata data
    ) external {
        _checkEnded(last);
        if (index <= last.depositCount) revert MessageConsumed(index);
        address sender = Aliasing.callerOnL2();
        bytes32 message = keccak256(abi.encode(index, sender, target, value, gasLimit, keccak256(data)));
        bytes32 inHash = rollup.inHashOf(index);
        if (inHash == 0 || keccak256(abi.encodePacked(rollup.inHashOf(index - 1), message)) != inHash)
            revert WrongMessage(index);
        _payOnce(inHash);
        // The low half is what came from here.
        emit DepositRefunded(index, to, uint128(value));
        _pay(to, uint128(value));
    }

    /// Clients of the OP stack add FINALIZATION_PERIOD_SECONDS to the timestamp to know when a withdrawal pays. So it
    /// is later than the proof where a challenge period or a pause ends later. A proof under a veto counts as none.
    function provenWithdrawals(
        bytes32 withdrawalHash
    ) external view returns (bytes32 outputRoot, uint128 timestamp, uint128 l2OutputIndex) {
        Waits memory waits = waitsOf(withdrawalHash);
        if (waits.delayedUntil == 0 || waits.isVetoed) return (0, 0, 0);
        ProvenWithdrawal storage proven = _proven[withdrawalHash];
        uint256 payableAt = Math.max(Math.max(waits.delayedUntil, waits.challengedUntil), waits.pausedUntil);
        return (proven.outputRoot, uint128(payableAt - FINALIZATION_PERIOD_SECONDS), proven.l2OutputIndex);
    }

    /// The semantic version of the interface that clients of the OP stack ask for.
    function version() external pure returns (string memory) {
        return "2.0.0";
    }

    /// Queues a transaction of the caller for the L2, as the rollup's function of this name does.
    function depositTransaction(
        address to,
        uint256 value,
        uint64 gasLimit,
        bool isCreation,
        bytes memory data
    ) public payable {
        rollup.depositFrom(Aliasing.callerOnL2(), msg.value, to, value, gasLimit, isCreation, data);
    }

    function waitsOf(bytes32 withdrawalHash) public view returns (Waits memory waits) {
        ProvenWithdrawal storage proven = _proven[withdrawalHash];
        bool isProven = _isProven(proven);
        Payout memory payout = rollup.payoutOf(isProven ? proven.checkpoint : 0);
        waits.pausedUntil = payout.pausedUntil;
        waits.isVetoed = payout.isVetoed;
        if (!isProven) return waits;
        waits.delayedUntil = proven.timestamp + FINALIZATION_PERIOD_SECONDS;
        waits.challengedUntil = payout.challengedUntil;
        // The sender could bring a second proof, which must not shorten the receiver's time.
        uint256 due = Math.max(Math.max(waits.delayedUntil, waits.challengedUntil), proven.hastenedAt);
        uint256 openSince = Math.max(due, Math.max(payout.pausedUntil, payout.vetoLiftedAt));
        waits.redirectableAt = openSince + payout.challengePeriod + FINALIZATION_PERIOD_SECONDS;
    }

    /// What names a withdrawal on both sides.
    function hashOf(WithdrawalTransaction calldata w) public pure returns (bytes32) {
        return keccak256(abi.encode(w.nonce, w.sender, w.target, w.value, w.gasLimit, w.data));
    }

    function _finish(WithdrawalTransaction calldata withdrawal) private returns (bytes32 id) {
        if (l2Sender != address(0)) revert Reentered();
        id = hashOf(withdrawal);
        ProvenWithdrawal storage proven = _proven[id];
        if (!_isProven(proven)) revert WithdrawalNotProven(id);
        uint256 readyAt = proven.timestamp + FINALIZATION_PERIOD_SECONDS;
        if (block.timestamp < readyAt) revert NotReady(id, readyAt);
        if (finalizedWithdrawals[id]) revert AlreadyPaid(id);
        rollup.releasePayouts(proven.checkpoint);
        finalizedWithdrawals[id] = true;
    }

    /// Calls a withdrawal's target with at least and at most so much gas.
    function _deliver(WithdrawalTransaction calldata w, uint256 least, uint256 most) private returns (bool done) {
        bytes memory data = w.data;
        l2Sender = w.sender;
        // A call gets at most 63 of 64 parts of what is left.
        if ((gasleft() * 63) / 64 < least + CALL_GAS) revert TooLittleGas(least);
        done = _call(w.target, w.value, most, data);
        l2Sender = address(0);
    }

    /// During a delivery the payment would seem to come from that withdrawal's sender.
    function _payOnce(bytes32 id) private {
        if (l2Sender != address(0)) revert Reentered();
        if (_paid[id]) revert AlreadyPaid(id);
        _paid[id] = true;
    }

    function _pay(address to, uint256 amount) private {
        _checkTarget(to);
        if (!_call(to, amount, type(uint256).max, "")) _fail(to);
    }

    /// Copies nothing of the answer.
    function _call(address to, uint256 amount, uint256 gasLimit, bytes memory data) private returns (bool done) {
        assembly ("memory-safe") {
            done := call(gasLimit, to, amount, add(data, 32), mload(data), 0, 0)
        }
    }

    /// Reverts with the beginning of what the last call reverted with.
    function _fail(address target) private pure {
        uint256 size;
        assembly ("memory-safe") {
            size := returndatasize()
        }

        bytes memory reason = new bytes(size < MAX_REASON ? size : MAX_REASON);
        assembly ("memory-safe") {
            returndatacopy(add(reason, 32), 0, mload(reason))
        }

        revert CallFailed(target, reason);
    }

    /// Whether a withdrawal has a proof against a state that has not been revoked since.
    function _isProven(ProvenWithdrawal storage proven) private view returns (bool) {
        if (proven.timestamp == 0) return false;
        uint256 provenAt = Math.max(proven.timestamp, proven.hastenedAt);
        Revocation[] memory all = rollup.revocations();
        for (uint256 i; i < all.length; ++i) {
            if (provenAt <= all[i].time && proven.checkpoint > all[i].kept) return false;
        }

        return true;
    }

    /// When a withdrawal pays if no pause stands. Never under a veto, or before its proof.
    function _dueAt(ProvenWithdrawal storage proven) private view returns (uint256) {
        if (!_isProven(proven)) return NEVER;
        Payout memory payout = rollup.payoutOf(proven.checkpoint);
        if (payout.isVetoed) return NEVER;
        uint256 delayedUntil = proven.timestamp + FINALIZATION_PERIOD_SECONDS;
        return Math.max(Math.max(delayedUntil, payout.challengedUntil), block.timestamp);
    }

    function _checkRollup() private view {
        if (msg.sender != address(rollup)) revert OnlyRollup();
    }

    /// The rollup takes the portal's word for the sender of a deposit, so no user may speak to it from here.
    function _checkTarget(address target) private view {
        if (_isOwn(target)) revert WrongTarget(target);
    }

    function _isOwn(address target) private view returns (bool) {
        return target == address(this) || target == address(rollup);
    }
}
