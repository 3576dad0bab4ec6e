// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Checkpoint} from "./Checkpoint.sol";
import {ProvenStates} from "./ProvenStates.sol";
import {StateProof} from "./StateProof.sol";

/// The proven states that withdrawals are proven against, with the functions of the OP stack's L2OutputOracle.
/// Outputs are ordered by checkpoint and by L2 block. Those under a veto are therefore the last ones. They do not count
/// while the veto stands, and the output of a good checkpoint replaces them.
abstract contract OutputOracle is ProvenStates {
    /// The withdrawals up to a block of the L2.
    struct Output {
        bytes32 outputRoot;
        uint128 timestamp;
        uint128 l2BlockNumber;
    }

    struct StoredOutput {
        bytes32 outputRoot;
        uint64 timestamp;
        uint64 checkpoint;
        uint128 l2BlockNumber;
    }

    error NoOutput(uint256 l2OutputIndex);
    error OutputNotNewer(uint256 l2BlockNumber, uint256 newest);
    error OutputVetoed(uint256 number);

    event OutputProposed(
        bytes32 indexed outputRoot,
        uint256 indexed l2OutputIndex,
        uint256 indexed l2BlockNumber,
        uint256 l1Timestamp
    );
    event OutputsDeleted(uint256 indexed prevNextOutputIndex, uint256 indexed newNextOutputIndex);

    address private constant MESSAGE_PASSER = 0x4200000000000000000000000000000000000016;
    /// The index that stands for the proven tip while it has no output. No withdrawal can be proven against it.
    uint256 private constant PROVEN_TIP = type(uint256).max;

    mapping(uint256 => StoredOutput) internal _outputs;
    /// Outputs that are stored, with those under a veto.
    uint256 private _stored;

    /// Makes the withdrawals up to a proven checkpoint provable, by anyone.
    /// @param header The checkpoint's header in RLP.
    /// @param accountProof Of the message passer under the checkpoint's state root.
    function proposeOutput(
        uint256 number,
        Checkpoint calldata checkpoint,
        bytes calldata header,
        bytes[] calldata accountProof
    ) external {
        _checkProven(number, checkpoint);
        if (number > _lastPaying()) revert OutputVetoed(number);
        (bytes32 stateRoot, bytes32 blockHash, uint256 l2BlockNumber) = _read(checkpoint, header);
        uint256 index = _deleteVetoedOutputs();
        (uint256 newestNumber, uint256 newest) = _before(index);
        if (number <= newestNumber || uint128(l2BlockNumber) <= newest) revert OutputNotNewer(l2BlockNumber, newest);
        bytes32 storageRoot = StateProof.account(stateRoot, MESSAGE_PASSER, accountProof).storageRoot;
        bytes32 outputRoot = keccak256(abi.encode(bytes32(0), stateRoot, storageRoot, blockHash));
        _outputs[index] = StoredOutput(outputRoot, uint64(block.timestamp), uint64(number), uint128(l2BlockNumber));
        _stored = index + 1;
        emit OutputProposed(outputRoot, index, l2BlockNumber, block.timestamp);
    }

    /// For the proven tip without an output it gives no root, and the highest block that the tip can have.
    function getL2Output(uint256 l2OutputIndex) external view returns (Output memory) {
        uint256 count = nextOutputIndex();
        if (l2OutputIndex == PROVEN_TIP) {
            (uint256 number, uint256 newest) = _before(count);
            return Output(0, uint128(block.timestamp), uint128(newest + (_lastPaying() - number) * rollup.maxChunks()));
        }

        if (l2OutputIndex >= count) revert NoOutput(l2OutputIndex);
        StoredOutput storage output = _outputs[l2OutputIndex];
        return Output(output.outputRoot, output.timestamp, output.l2BlockNumber);
    }

    /// The first output that has the withdrawals of a block. Clients of the OP stack know by the text that there is
    /// none yet.
    function getL2OutputIndexAfter(uint256 l2BlockNumber) external view returns (uint256 low) {
        uint256 count = nextOutputIndex();
        uint256 high = count;
        while (low < high) {
            uint256 middle = (low + high) / 2;
            if (_outputs[middle].l2BlockNumber < l2BlockNumber) low = middle + 1;
            else high = middle;
        }

        // solhint-disable-next-line gas-custom-errors, reason-string
        require(low < count, "L2OutputOracle: cannot get output for a block that has not been proposed");
    }

    /// Clients of the OP stack estimate the wait for an output from the blocks since this one. Only states with new
    /// withdrawals get an output, so the newest may be months old. Then the index of the proven tip stands in for it.
    function latestOutputIndex() external view returns (uint256) {
        uint256 count = nextOutputIndex();
        (uint256 number, ) = _before(count);
        return count != 0 && number == _lastPaying() ? count - 1 : PROVEN_TIP;
    }

    /// Blocks between two proofs, by the block time below: an epoch.
    // solhint-disable-next-line func-name-mixedcase
    function SUBMISSION_INTERVAL() external view returns (uint256) {
        return (rollup.epochSlots() * rollup.slotDuration()) / L2_BLOCK_TIME();
    }

    /// Whole seconds between the blocks of a full slot, at least 1.
    // solhint-disable-next-line func-name-mixedcase
    function L2_BLOCK_TIME() public view returns (uint256 time) {
        time = rollup.slotDuration() / rollup.maxChunks();
        if (time == 0) time = 1;
    }

    /// The number of outputs below every veto.
    function nextOutputIndex() public view returns (uint256 low) {
        uint256 last = _lastPaying();
        uint256 high = _stored;
        (uint256 newest, ) = _before(high);
        if (newest <= last) return high;
        while (low < high) {
            uint256 middle = (low + high) / 2;
            if (_outputs[middle].checkpoint <= last) low = middle + 1;
            else high = middle;
        }
    }

    /// @return count The outputs that stay.
    function _deleteVetoedOutputs() internal returns (uint256 count) {
        count = nextOutputIndex();
        if (count != _stored) emit OutputsDeleted(_stored, count);
        _stored = count;
    }

    /// The newest proven checkpoint below every veto.
    function _lastPaying() private view returns (uint256 number) {
        (, number) = rollup.ended();
    }

    /// Checkpoint and L2 block of the output before an index; zeros before the first.
    function _before(uint256 index) private view returns (uint256 checkpoint, uint256 l2BlockNumber) {
        if (index != 0) return (_outputs[index - 1].checkpoint, _outputs[index - 1].l2BlockNumber);
    }
}
