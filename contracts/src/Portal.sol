// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ERC1967Utils} from "@openzeppelin/contracts/proxy/ERC1967/ERC1967Utils.sol";
import {Aliasing} from "./Aliasing.sol";
import {Checkpoint} from "./Checkpoint.sol";
import {IRollup} from "./IRollup.sol";
import {ProvenStates} from "./ProvenStates.sol";
import {StateProof} from "./StateProof.sol";

/// Holds what was deposited, and pays it out against proofs of the proven L2 state. Functions and structs are those of the OP stack's portal and output oracle, as its clients call them.
contract Portal is ProvenStates {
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

    /// The withdrawals up to a block of the L2.
    struct Output {
        bytes32 outputRoot;
        uint128 timestamp;
        uint128 l2BlockNumber;
    }

    struct ProvenWithdrawal {
        bytes32 outputRoot;
        uint128 timestamp;
        uint128 l2OutputIndex;
    }

    error AlreadyPaid(bytes32 id);
    error AlreadyProven(bytes32 withdrawalHash);
    error CallFailed(address target, bytes reason);
    error MessageConsumed(uint256 index);
    error NoOutput(uint256 l2OutputIndex);
    error NotReady(bytes32 withdrawalHash, uint256 readyAt);
    error NotTheSender(address caller, address sender);
    error OnlyRollup();
    error OutputMismatch(uint256 index);
    error OutputNotNewer(uint256 l2BlockNumber, uint256 newest);
    error Reentered();
    error TooLittleGas(uint256 gasLimit);
    error WithdrawalNotProven(bytes32 withdrawalHash);
    error WrongMessage(uint256 index);
    error WrongTarget(address target);

    event OutputProposed(bytes32 indexed outputRoot, uint256 indexed l2OutputIndex, uint256 indexed l2BlockNumber, uint256 l1Timestamp);
    event WithdrawalProven(bytes32 indexed withdrawalHash, address indexed from, address indexed to);
    event WithdrawalFinalized(bytes32 indexed withdrawalHash, bool success);
    event BalanceClaimed(address indexed account, address indexed to, uint256 amount);
    event DepositRefunded(uint256 indexed index, address indexed to, uint256 amount);

    address private constant MESSAGE_PASSER = 0x4200000000000000000000000000000000000016;
    /// Gas that is left for what follows the call.
    uint256 private constant RESERVE = 40_000;

    // solhint-disable-next-line var-name-mixedcase
    uint256 public immutable FINALIZATION_PERIOD_SECONDS;

    /// Who sends, on L2, the message that is being delivered; zero in between.
    address public l2Sender;
    Output[] private _outputs;
    mapping(bytes32 => ProvenWithdrawal) public provenWithdrawals;
    mapping(bytes32 => bool) public finalizedWithdrawals;
    /// Balances and deposits that were paid out after the end of the chain, by the hash of what they are.
    mapping(bytes32 => bool) private _paid;
    /// The number of each output's checkpoint, by the output's index.
    mapping(uint256 => uint256) private _checkpoints;

    /// @param rollup_ The core, which is deployed later.
    /// @param delay Seconds from a withdrawal's proof to its payment.
    constructor(IRollup rollup_, uint256 delay) ProvenStates(rollup_) {
        FINALIZATION_PERIOD_SECONDS = delay;
    }

    /// Takes deposits.
    receive() external payable {
        if (msg.sender != address(rollup)) revert OnlyRollup();
    }

    /// Replaces the code behind the portal's proxy. The rollup does so for its governance.
    function upgradeTo(address code, bytes calldata firstCall) external {
        if (msg.sender != address(rollup)) revert OnlyRollup();
        ERC1967Utils.upgradeToAndCall(code, firstCall);
    }

    /// Makes the withdrawals up to a proven checkpoint provable, by anyone.
    /// @param header The checkpoint's header in RLP.
    /// @param accountProof Of the message passer under the checkpoint's state root.
    function proposeOutput(uint256 number, Checkpoint calldata checkpoint, bytes calldata header, bytes[] calldata accountProof) external {
        _checkProven(number, checkpoint);
        (bytes32 stateRoot, bytes32 blockHash, uint256 l2BlockNumber) = _read(checkpoint, header);
        uint256 count = _outputs.length;
        uint256 newest = count == 0 ? 0 : _outputs[count - 1].l2BlockNumber;
        if (l2BlockNumber <= newest) revert OutputNotNewer(l2BlockNumber, newest);
        bytes32 storageRoot = StateProof.account(stateRoot, MESSAGE_PASSER, accountProof).storageRoot;
        bytes32 outputRoot = keccak256(abi.encode(bytes32(0), stateRoot, storageRoot, blockHash));
        _outputs.push(Output(outputRoot, uint128(block.timestamp), uint128(l2BlockNumber)));
        _checkpoints[count] = number;
        emit OutputProposed(outputRoot, count, l2BlockNumber, block.timestamp);
    }

    /// Shows that a withdrawal is in the state of an output; its delay begins.
    function proveWithdrawalTransaction(
        WithdrawalTransaction calldata withdrawal,
        uint256 l2OutputIndex,
        OutputRootProof calldata outputRootProof,
        bytes[] calldata withdrawalProof
    ) external {
        bytes32 outputRoot = keccak256(abi.encode(outputRootProof));
        if (l2OutputIndex >= _outputs.length || _outputs[l2OutputIndex].outputRoot != outputRoot) revert OutputMismatch(l2OutputIndex);
        bytes32 id = hashOf(withdrawal);
        if (provenWithdrawals[id].timestamp != 0) revert AlreadyProven(id);
        // The place of a mapping's value in slot 0.
        bytes32 key = keccak256(abi.encode(keccak256(abi.encode(id, uint256(0)))));
        bytes calldata sent = StateProof.value(outputRootProof.messagePasserStorageRoot, key, withdrawalProof);
        if (sent.length != 1 || sent[0] != 0x01) revert StateProof.NotInState(key);
        provenWithdrawals[id] = ProvenWithdrawal(outputRoot, uint128(block.timestamp), uint128(l2OutputIndex));
        emit WithdrawalProven(id, withdrawal.sender, withdrawal.target);
    }

    /// Delivers a withdrawal after its delay, by anyone. Where the target refuses it, all is as before and it may be tried again.
    function finalizeWithdrawalTransaction(WithdrawalTransaction calldata withdrawal) external {
        bytes32 id = _finish(withdrawal);
        if (withdrawal.target == address(this) || withdrawal.target == address(rollup)) revert WrongTarget(withdrawal.target);
        // A call gets at most 63 of 64 parts of what is left.
        if (gasleft() * 63 / 64 < withdrawal.gasLimit + RESERVE) revert TooLittleGas(withdrawal.gasLimit);
        l2Sender = withdrawal.sender;
        _call(withdrawal.target, withdrawal.value, withdrawal.gasLimit, withdrawal.data);
        l2Sender = address(0);
        emit WithdrawalFinalized(id, true);
    }

    /// Pays a withdrawal's money without its call, as its sender decides: for a target that takes neither.
    function redirectWithdrawal(WithdrawalTransaction calldata withdrawal, address to) external {
        address caller = Aliasing.callerOnL2();
        if (caller != withdrawal.sender) revert NotTheSender(caller, withdrawal.sender);
        bytes32 id = _finish(withdrawal);
        _pay(to, withdrawal.value);
        emit WithdrawalFinalized(id, false);
    }

    /// After the end of the chain: pays the caller's balance in its last state.
    function claimBalance(address to, Checkpoint calldata last, bytes calldata header, bytes[] calldata accountProof) external {
        _checkEnded(last);
        rollup.releasePayouts(0);
        address owner = Aliasing.callerOnL2();
        _payOnce(keccak256(abi.encode(owner)));
        (bytes32 stateRoot,,) = _read(last, header);
        uint256 amount = StateProof.account(stateRoot, owner, accountProof).balance;
        emit BalanceClaimed(owner, to, amount);
        _pay(to, amount);
    }

    /// After the end of the chain: gives the caller back what it deposited and the L2 never saw.
    /// @param index Place of the message in the inbox; target, value, gasLimit and data are the message's.
    function refundDeposit(address to, Checkpoint calldata last, uint256 index, address target, uint256 value, uint64 gasLimit, bytes calldata data)
        external
    {
        _checkEnded(last);
        rollup.releasePayouts(0);
        if (index <= last.depositCount) revert MessageConsumed(index);
        bytes32 message = keccak256(abi.encode(index, Aliasing.callerOnL2(), target, value, gasLimit, keccak256(data)));
        bytes32 inHash = rollup.inHashOf(index);
        if (inHash == 0 || keccak256(abi.encodePacked(rollup.inHashOf(index - 1), message)) != inHash) revert WrongMessage(index);
        _payOnce(inHash);
        // The low half is what came from here.
        emit DepositRefunded(index, to, uint128(value));
        _pay(to, uint128(value));
    }

    /// The semantic version of the interface that clients of the OP stack ask for.
    function version() external pure returns (string memory) {
        return "2.0.0";
    }

    function getL2Output(uint256 l2OutputIndex) external view returns (Output memory) {
        if (l2OutputIndex >= _outputs.length) revert NoOutput(l2OutputIndex);
        return _outputs[l2OutputIndex];
    }

    /// The first output that has the withdrawals of a block. Clients of the OP stack know by the text that there is none yet.
    function getL2OutputIndexAfter(uint256 l2BlockNumber) external view returns (uint256 low) {
        uint256 high = _outputs.length;
        while (low < high) {
            uint256 middle = (low + high) / 2;
            if (_outputs[middle].l2BlockNumber < l2BlockNumber) low = middle + 1;
            else high = middle;
        }

        // solhint-disable-next-line gas-custom-errors, reason-string
        require(low < _outputs.length, "L2OutputOracle: cannot get output for a block that has not been proposed");
    }

    function nextOutputIndex() external view returns (uint256) {
        return _outputs.length;
    }

    /// What names a withdrawal on both sides.
    function hashOf(WithdrawalTransaction calldata w) public pure returns (bytes32) {
        return keccak256(abi.encode(w.nonce, w.sender, w.target, w.value, w.gasLimit, w.data));
    }

    function _finish(WithdrawalTransaction calldata withdrawal) private returns (bytes32 id) {
        if (l2Sender != address(0)) revert Reentered();
        id = hashOf(withdrawal);
        uint256 provenAt = provenWithdrawals[id].timestamp;
        if (provenAt == 0) revert WithdrawalNotProven(id);
        if (block.timestamp < provenAt + FINALIZATION_PERIOD_SECONDS) revert NotReady(id, provenAt + FINALIZATION_PERIOD_SECONDS);
        if (finalizedWithdrawals[id]) revert AlreadyPaid(id);
        rollup.releasePayouts(_checkpoints[provenWithdrawals[id].l2OutputIndex]);
        finalizedWithdrawals[id] = true;
    }

    function _payOnce(bytes32 id) private {
        if (_paid[id]) revert AlreadyPaid(id);
        _paid[id] = true;
    }

    function _pay(address to, uint256 amount) private {
        _call(to, amount, gasleft(), "");
    }

    function _call(address to, uint256 amount, uint256 gasLimit, bytes memory data) private {
        // solhint-disable-next-line avoid-low-level-calls
        (bool done, bytes memory reason) = to.call{value: amount, gas: gasLimit}(data);
        if (!done) revert CallFailed(to, reason);
    }
}
