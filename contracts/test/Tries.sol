// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// RLP, and Merkle Patricia tries of one branch node. The keys of a trie must differ in their first nibble.
library Tries {
    function nibbleOf(bytes32 key) internal pure returns (uint256) {
        return uint256(key) >> 252;
    }

    function accountKey(address account) internal pure returns (bytes32) {
        return keccak256(abi.encodePacked(account));
    }

    /// The key of a withdrawal in the message passer's storage, which has its mapping in slot 0.
    function withdrawalKey(bytes32 withdrawalHash) internal pure returns (bytes32) {
        return keccak256(abi.encode(keccak256(abi.encode(withdrawalHash, 0))));
    }

    /// A storage leaf with the value 1.
    function flagLeaf(bytes32 key) internal pure returns (bytes memory) {
        return abi.encodePacked(hex"e2a0", _path(key), hex"01");
    }

    /// A storage leaf with a value above 0.
    function valueLeaf(bytes32 key, uint256 value) internal pure returns (bytes memory) {
        bytes memory item = number(value);
        if (item.length > 1) item = abi.encodePacked(uint8(0x80 + item.length), item);
        return list(abi.encodePacked(hex"a0", _path(key), item));
    }

    /// A branch with one leaf, which is the proof of that leaf too.
    function single(bytes32 key, bytes memory leaf) internal pure returns (bytes[] memory) {
        bytes32[16] memory children;
        children[nibbleOf(key)] = keccak256(leaf);
        return proof(branch(children), leaf);
    }

    function accountLeaf(address account, uint256 balance, bytes32 storageRoot) internal pure returns (bytes memory) {
        bytes memory record = list(
            abi.encodePacked(hex"80", number(balance), hex"a0", storageRoot, hex"a0", keccak256(""))
        );
        return list(abi.encodePacked(hex"a0", _path(accountKey(account)), hex"b8", uint8(record.length), record));
    }

    /// @param children Hashes of the leaves; zero for none.
    function branch(bytes32[16] memory children) internal pure returns (bytes memory) {
        bytes memory items = new bytes(17 * 33);
        assembly ("memory-safe") {
            let end := add(items, 32)
            for {
                let i := 0
            } lt(i, 512) {
                i := add(i, 32)
            } {
                let child := mload(add(children, i))
                let isUsed := gt(child, 0)
                mstore8(end, add(0x80, shl(5, isUsed)))
                mstore(add(end, 1), child)
                end := add(end, add(1, shl(5, isUsed)))
            }
            mstore8(end, 0x80)
            mstore(items, sub(end, add(items, 31)))
        }

        return list(items);
    }

    function proof(bytes memory root, bytes memory leaf) internal pure returns (bytes[] memory nodes) {
        nodes = new bytes[](2);
        (nodes[0], nodes[1]) = (root, leaf);
    }

    function list(bytes memory items) internal pure returns (bytes memory) {
        if (items.length < 56) return abi.encodePacked(uint8(0xc0 + items.length), items);
        if (items.length < 256) return abi.encodePacked(hex"f8", uint8(items.length), items);
        return abi.encodePacked(hex"f9", uint16(items.length), items);
    }

    function number(uint256 value) internal pure returns (bytes memory item) {
        if (value == 0) return hex"80";
        if (value < 0x80) return abi.encodePacked(uint8(value));
        item = new bytes(33);
        assembly ("memory-safe") {
            let size := 1
            for {} shr(shl(3, size), value) {} {
                size := add(size, 1)
            }
            mstore(item, add(size, 1))
            mstore8(add(item, 32), add(0x80, size))
            mstore(add(item, 33), shl(sub(256, shl(3, size)), value))
        }
    }

    /// The 63 nibbles below the branch, behind the flag of a leaf with an odd path.
    function _path(bytes32 key) private pure returns (bytes32) {
        return ((key << 4) >> 4) | bytes32(uint256(3) << 252);
    }
}
