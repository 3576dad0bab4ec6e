// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Clock} from "./Clock.sol";
import {RollupStorage} from "./RollupStorage.sol";

/// Checks claims about a committee against the one word that is kept of it: keccak256(abi.encode(seed, number of
/// members, Merkle root of the members)).
/// A leaf of the tree is a member's address in 32 bytes; missing leaves up to the next power of two are zero; a node is
/// keccak256(left, right).
abstract contract CommitteeChecks is RollupStorage, Clock {
    error NoCommittee(uint256 epoch);
    error NotProposer(address signer, uint256 slot);
    error WrongCommittee(uint256 epoch);

    /// Index of a slot's proposer in its committee.
    function _proposerIndex(
        uint256 epoch,
        uint256 slot,
        bytes32 seed,
        uint256 members
    ) internal pure returns (uint256) {
        return uint256(keccak256(abi.encode(epoch, slot, seed))) % members;
    }

    /// Refuses a signer that is not the slot's proposer.
    /// @param path Siblings from the leaf up, 32 bytes each.
    function _checkProposer(
        address signer,
        uint256 slot,
        bytes32 seed,
        uint256 members,
        bytes calldata path
    ) internal view {
        uint256 epoch = _epochOf(slot);
        bytes32 commitment = _commitment(epoch);
        if (members == 0) revert WrongCommittee(epoch);
        uint256 index = _proposerIndex(epoch, slot, seed, members);
        bytes32 node = bytes32(uint256(uint160(signer)));
        assembly ("memory-safe") {
            let end := add(path.offset, path.length)
            for {
                let at := path.offset
            } lt(at, end) {
                at := add(at, 32)
            } {
                let side := shl(5, and(index, 1))
                mstore(side, node)
                mstore(xor(side, 32), calldataload(at))
                node := keccak256(0, 64)
                index := shr(1, index)
            }
        }

        // A path of the wrong length ends in another hash, for addresses have 12 zero bytes that no hash has.
        if (keccak256(abi.encode(seed, members, node)) != commitment) revert NotProposer(signer, slot);
    }

    /// Refuses a list that is not the epoch's committee.
    function _checkCommittee(uint256 epoch, bytes32 seed, address[] memory members) internal view {
        if (members.length == 0 || members.length > MAX_COMMITTEE || _commit(seed, members) != _commitment(epoch)) {
            revert WrongCommittee(epoch);
        }
    }

    function _commit(bytes32 seed, address[] memory members) internal pure returns (bytes32) {
        uint256 width = 1;
        while (width < members.length) width <<= 1;
        bytes32[] memory nodes = new bytes32[](width);
        for (uint256 i; i < members.length; ++i) {
            nodes[i] = bytes32(uint256(uint160(members[i])));
        }

        for (; width > 1; width >>= 1) {
            assembly ("memory-safe") {
                let source := add(nodes, 32)
                let target := source
                let end := add(target, shl(4, width))
                for {} lt(target, end) {} {
                    mstore(target, keccak256(source, 64))
                    target := add(target, 32)
                    source := add(source, 64)
                }
            }
        }

        return keccak256(abi.encode(seed, members.length, nodes[0]));
    }

    function _commitment(uint256 epoch) private view returns (bytes32 commitment) {
        commitment = _committees[epoch];
        if (commitment == 0) revert NoCommittee(epoch);
    }
}
