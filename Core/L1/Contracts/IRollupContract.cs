using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;

namespace Cloud.L1.Contracts;

/// <summary>The port to one version of the rollup's contracts. Callers speak in the terms of the newest.</summary>
/// <remarks>
/// It has only what differs between versions: three values for the committee's rules, the parts that a rollup can
/// lack, and the calls and code that an older version translates. <see cref="ContractVersions"/> finds a version.
/// </remarks>
public interface IRollupContract
{
    /// <summary>What <c>VERSION()</c> returns. It is for files and messages, and decides nothing.</summary>
    ulong Version { get; }

    /// <summary>Whether a lock names its blobs, so that L1 needs no signature of the proposer.</summary>
    bool LocksNameBlobs { get; }

    /// <summary>Whether a sign-off waits for its parent on L1, since a child could bury a wrong body.</summary>
    bool AwaitsParent { get; }

    /// <summary>Whether the rollup has a portal, with withdrawals and forced transactions.</summary>
    bool HasPortal { get; }

    /// <summary>Whether the contract has the hash of block 0, so that anybody can check a genesis file.</summary>
    bool CommitsToGenesis { get; }

    /// <summary>Whether a proof has a challenge period, in which a prover can veto it.</summary>
    bool HasVetoes { get; }

    /// <summary>Whether the rollup has a governor, an allow-list, a roll call and a fee vault.</summary>
    bool IsGoverned { get; }

    /// <summary>Whether a token payment that fails becomes a claim.</summary>
    bool HasTokenClaims { get; }

    /// <summary>
    /// Whether the rollup has mends, drops, roll-backs and revocations, second and standby provers, a council, seats,
    /// and a place for its genesis file.
    /// </summary>
    bool HasRemedies { get; }

    /// <summary>Whether the standby decides a lone veto. Otherwise the owner has to overrule the prover.</summary>
    bool JudgesVetoes { get; }

    /// <summary>The calldata that must come a notice before <c>close</c>; empty where none is needed.</summary>
    Bytes CloseNotice { get; }

    /// <summary>The default periods of a deployment on a public L1.</summary>
    PublicPeriods Periods { get; }

    /// <summary>Until when L1 takes a locked checkpoint after its window.</summary>
    /// <param name="slotsPerEpoch">Slots of an epoch.</param>
    /// <param name="proofWindow">Epochs after its own in which an epoch may be proven.</param>
    LateInclusion LateInclusionOf(int slotsPerEpoch, ulong proofWindow);

    /// <summary>Whether evidence is worth sending, because the contract takes stake for its kind.</summary>
    bool Judges(Evidence evidence);

    /// <summary>The calldata that proves the checkpoints after the proven one up to a number.</summary>
    /// <param name="number">The number.</param>
    /// <param name="last">That checkpoint.</param>
    /// <param name="following">The one after it; null where there is none.</param>
    /// <param name="proof">For the verifier.</param>
    /// <param name="readCertificate">Reads the last one's attestations, if the contract needs them.</param>
    Task<Bytes> SubmitProofAsync(
        ulong number,
        CheckpointRecord last,
        CheckpointRecord? following,
        Bytes proof,
        Func<Task<(Committee Committee, BlobAttestations Attestations)>> readCertificate);

    /// <summary>The calldata of a veto, which hits no other proof of that number if the contract can tell.</summary>
    /// <param name="number">A checkpoint that the proof covers.</param>
    /// <param name="checkpoint">The hash of the proof's last checkpoint.</param>
    Bytes Veto(ulong number, Hash256 checkpoint);

    /// <summary>The calldata by which governance takes a prover's veto away; null where it cannot.</summary>
    Bytes? Overrule(Address prover);

    /// <summary>The prover in such calldata; null for other calldata.</summary>
    Address? ReadOverrule(Bytes call);

    /// <summary>Finds an open call for a checkpoint that the contract's views do not list; zero for none.</summary>
    /// <param name="client">L1.</param>
    /// <param name="rollup">The contract.</param>
    /// <param name="at">The block whose state is asked.</param>
    /// <param name="suspects">The blocks that may have a call's event, oldest first; at least one.</param>
    /// <param name="isKnown">Whether the caller has the call for a checkpoint.</param>
    /// <param name="token">Ends the wait.</param>
    Task<Hash256> FindUnlistedCallAsync(
        IL1Client client,
        Address rollup,
        BlockTag at,
        IReadOnlyList<L1Block> suspects,
        Func<Hash256, bool> isKnown,
        CancellationToken token);

    /// <summary>Seconds by which a chain can be late without holding the owner's changes back.</summary>
    /// <param name="spare">Seconds of the governance delay that an exit and a pause leave.</param>
    ulong SlackOf(ulong spare);

    /// <summary>Where a bridged token keeps an account's balance.</summary>
    /// <param name="token">The token on L1.</param>
    /// <param name="account">The account.</param>
    Hash256 BalanceSlot(Address token, Address account);

    /// <summary>One of the contracts as this version has it.</summary>
    /// <param name="name">Its name in <c>contracts/artifacts</c>.</param>
    ContractArtifact Artifact(string name);

    /// <summary>The struct with which the rollup's parts are deployed.</summary>
    AbiTuple Encode(RollupParameters parameters);

    /// <summary>The arguments with which a verifier is deployed.</summary>
    /// <param name="provers">The array of both groups, the second one last.</param>
    /// <param name="threshold">How many of them a proof needs.</param>
    /// <param name="secondCount">How many are in the second group.</param>
    /// <param name="secondThreshold">How many of those a proof needs.</param>
    AbiTuple EncodeVerifier(AbiTuple provers, ulong threshold, ulong secondCount, ulong secondThreshold);
}
