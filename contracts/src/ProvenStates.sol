// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Checkpoint} from "./Checkpoint.sol";
import {IRollup} from "./IRollup.sol";
import {StateProof} from "./StateProof.sol";

/// Reads the L2's state as L1 knows it: by the headers of proven checkpoints.
abstract contract ProvenStates {
    error ChainGoesOn();
    error CheckpointNotProven(uint256 number);
    error HeaderMismatch(bytes32 payloadHash);

    IRollup public immutable rollup;

    constructor(IRollup rollup_) {
        rollup = rollup_;
    }

    /// Refuses everything but the last checkpoint of a chain that has ended, and that one during a pause. Its challenge
    /// period is over, since the close delay is at least as long.
    function _checkEnded(Checkpoint calldata last) internal {
        (bool isEnded, uint256 number) = rollup.ended();
        if (!isEnded) revert ChainGoesOn();
        _checkProven(number, last);
        rollup.releasePayouts(0);
    }

    function _checkProven(uint256 number, Checkpoint calldata c) internal view {
        if (rollup.provenHash(number) != keccak256(abi.encode(c))) revert CheckpointNotProven(number);
    }

    /// Reads slot, parent, firstBlock, chunks, chunksHash, blockHash, stateRoot from the front of a header.
    function _read(Checkpoint calldata c, bytes calldata header) internal pure returns (bytes32 stateRoot, bytes32 blockHash, uint256 l2BlockNumber) {
        if (keccak256(header) != c.payloadHash) revert HeaderMismatch(c.payloadHash);
        (uint256 start, uint256 length) = StateProof.item(header, 0);
        (start, length) = StateProof.item(header, start);
        (start, length) = StateProof.item(header, start + length);
        (start, length) = StateProof.item(header, start + length);
        l2BlockNumber = StateProof.number(header, start, length);
        (start, length) = StateProof.item(header, start + length);
        l2BlockNumber += StateProof.number(header, start, length) - 1;
        (start, length) = StateProof.item(header, start + length);
        (start, length) = StateProof.item(header, start + length);
        blockHash = bytes32(StateProof.number(header, start, length));
        (start, length) = StateProof.item(header, start + length);
        stateRoot = bytes32(StateProof.number(header, start, length));
    }
}
