// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// Judges proofs of epochs. An attested prover and a validity proof are the same to the rollup.
interface IProofVerifier {
    /// @param statement Hash of what is claimed, as Rollup.proofStatement gives it.
    /// @param proof Bytes whose meaning is the verifier's own.
    /// @return Whether the proof shows the statement. Must not revert for bad proofs.
    function verify(bytes32 statement, bytes calldata proof) external view returns (bool);

    /// Whether all who could veto the statement have endorsed it, so that the short challenge period will do.
    function isUnanimous(bytes32 statement, bytes calldata proof) external view returns (bool);

    /// Whether so many have endorsed the statement that the others cannot prove anything without one of them.
    function isBlocking(bytes32 statement, bytes calldata proof) external view returns (bool);

    /// Whether an account may veto a proof.
    function mayVeto(address account) external view returns (bool);
}
