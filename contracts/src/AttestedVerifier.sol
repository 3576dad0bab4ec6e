// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IProofVerifier} from "./IProofVerifier.sol";
import {Signatures} from "./Signatures.sol";

/// Takes an epoch as proven when enough of its provers have endorsed the statement. Each prover can also veto a proof.
/// The last provers can form a second group, which runs another implementation. A proof then needs enough of each
/// group, so a bug in one implementation proves nothing.
/// The provers are fixed: governance changes them by pointing the rollup to another verifier.
/// A prover endorses by a signature in the proof, or by `approve`, so that provers need no channel but L1. A proof is
/// empty, or a 32-byte bitmap of the signers and their compact signatures (EIP-2098) in the order of the bits.
contract AttestedVerifier is IProofVerifier {
    error BadProvers();
    error NotAProver(address account);

    event StatementApproved(bytes32 indexed statement, address indexed prover);

    bytes32 private constant STATEMENT_TYPE = keccak256("EpochProof(bytes32 statement)");

    /// The provers that a proof needs, of both groups together.
    uint256 public immutable threshold;
    /// The size of the second group, and how many of it a proof needs; both zero for none.
    uint256 public immutable secondCount;
    uint256 public immutable secondThreshold;
    bytes32 private immutable _domain;
    address[] public provers;
    /// Who has approved a statement, by place among the provers.
    mapping(bytes32 => uint256) public approvals;

    constructor(address[] memory provers_, uint256 threshold_, uint256 secondCount_, uint256 secondThreshold_) {
        if (provers_.length > 256 || secondCount_ >= provers_.length) revert BadProvers();
        if (secondThreshold_ > secondCount_ || (secondThreshold_ == 0 && secondCount_ != 0)) revert BadProvers();
        if (threshold_ <= secondThreshold_ || threshold_ - secondThreshold_ > provers_.length - secondCount_)
            revert BadProvers();
        for (uint256 i; i < provers_.length; ++i) {
            if (provers_[i] == address(0)) revert BadProvers();
            for (uint256 j; j < i; ++j) {
                if (provers_[i] == provers_[j]) revert BadProvers();
            }
        }

        provers = provers_;
        (threshold, secondCount, secondThreshold) = (threshold_, secondCount_, secondThreshold_);
        _domain = Signatures.domain("EpochProof", block.chainid, address(this));
    }

    /// Endorses a statement in the caller's name.
    function approve(bytes32 statement) external {
        uint256 bit = _bitOf(msg.sender);
        if (bit == 0) revert NotAProver(msg.sender);
        approvals[statement] |= bit;
        emit StatementApproved(statement, msg.sender);
    }

    /// @inheritdoc IProofVerifier
    function verify(bytes32 statement, bytes calldata proof) external view returns (bool) {
        (uint256 first, uint256 second) = _endorsements(statement, proof);
        return first >= threshold - secondThreshold && second >= secondThreshold;
    }

    /// @inheritdoc IProofVerifier
    function isUnanimous(bytes32 statement, bytes calldata proof) external view returns (bool) {
        (uint256 first, uint256 second) = _endorsements(statement, proof);
        return first + second == provers.length;
    }

    /// @inheritdoc IProofVerifier
    function isBlocking(bytes32 statement, bytes calldata proof) external view returns (bool) {
        (uint256 first, uint256 second) = _endorsements(statement, proof);
        return
            provers.length - secondCount - first < threshold - secondThreshold ||
            secondCount - second < secondThreshold;
    }

    /// @inheritdoc IProofVerifier
    function mayVeto(address account) external view returns (bool) {
        return _bitOf(account) != 0;
    }

    function allProvers() external view returns (address[] memory) {
        return provers;
    }

    /// What a prover signs.
    function digest(bytes32 statement) public view returns (bytes32) {
        return Signatures.digest(_domain, keccak256(abi.encode(STATEMENT_TYPE, statement)));
    }

    /// How many provers of each group have signed or approved; none for a proof with anything wrong in it.
    function _endorsements(bytes32 statement, bytes calldata proof) private view returns (uint256, uint256) {
        uint256 bits = approvals[statement];
        if (proof.length != 0) {
            if (!_isSigned(statement, proof)) return (0, 0);
            bits |= uint256(bytes32(proof[:32]));
        }

        uint256 second = _count(bits >> (provers.length - secondCount));
        return (_count(bits) - second, second);
    }

    function _count(uint256 bits) private pure returns (uint256 count) {
        for (; bits != 0; bits &= bits - 1) ++count;
    }

    function _isSigned(bytes32 statement, bytes calldata proof) private view returns (bool) {
        if (proof.length % 64 != 32) return false;
        uint256 bitmap = uint256(bytes32(proof[:32]));
        bytes32 hash = digest(statement);
        uint256 offset = 32;
        uint256 count = provers.length;
        for (uint256 i; i < count; ++i) {
            if ((bitmap >> i) & 1 == 0) continue;
            if (offset == proof.length) return false;
            bytes32 r = bytes32(proof[offset:offset + 32]);
            if (Signatures.recover(hash, r, bytes32(proof[offset + 32:offset + 64])) != provers[i]) return false;
            offset += 64;
        }

        return offset == proof.length && bitmap >> count == 0;
    }

    /// Zero for an account that is no prover.
    function _bitOf(address account) private view returns (uint256) {
        for (uint256 i; i < provers.length; ++i) {
            if (provers[i] == account) return 1 << i;
        }

        return 0;
    }
}
