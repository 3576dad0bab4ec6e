// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {MessageHashUtils} from "@openzeppelin/contracts/utils/cryptography/MessageHashUtils.sol";

/// EIP-712 digests with a domain for each kind of message, and strict recovery of compact signatures (EIP-2098).
library Signatures {
    error BadSignature();

    bytes32 private constant DOMAIN_TYPE =
        keccak256("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract,bytes32 salt)");
    bytes32 private constant NAME = keccak256("Preconf Cloud");
    bytes32 private constant VERSION = keccak256("1");

    /// Domain separator of one kind of message; the salt is the hash of the kind's name.
    /// @param verifier The contract that the messages are for.
    function domain(bytes memory kind, uint256 chainId, address verifier) internal pure returns (bytes32) {
        return keccak256(abi.encode(DOMAIN_TYPE, NAME, VERSION, chainId, verifier, keccak256(kind)));
    }

    function digest(bytes32 domainSeparator, bytes32 structHash) internal pure returns (bytes32) {
        return MessageHashUtils.toTypedDataHash(domainSeparator, structHash);
    }

    /// The signer, or zero for a high s, an r that is on no point, and every other bad signature.
    /// @param vs The y parity in the top bit, s below it.
    function recover(bytes32 hash, bytes32 r, bytes32 vs) internal pure returns (address signer) {
        (signer, , ) = ECDSA.tryRecover(hash, r, vs);
    }
}
