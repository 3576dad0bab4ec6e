using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;

namespace Cloud.L1.Contracts;

/// <summary>The contracts that this release deploys. Each older version derives from the one after it.</summary>
internal record NewestContract(ulong Version) : IRollupContract
{
    /// <summary>The most seconds by which a chain can be late without holding changes back.</summary>
    internal const ulong MostSlack = 2 * 86_400;

    public virtual bool LocksNameBlobs => true;

    public virtual bool AwaitsParent => false;

    public virtual bool HasPortal => true;

    public virtual bool CommitsToGenesis => true;

    public virtual bool HasVetoes => true;

    public virtual bool IsGoverned => true;

    public virtual bool HasTokenClaims => true;

    public virtual bool HasRemedies => true;

    public virtual bool JudgesVetoes => true;

    public virtual Bytes CloseNotice => default;

    public virtual PublicPeriods Periods => PublicPeriods.Present;

    public virtual LateInclusion LateInclusionOf(int slotsPerEpoch, ulong proofWindow) =>
        new(slotsPerEpoch, proofWindow);

    public virtual bool Judges(Evidence evidence) =>
        evidence is Evidence.Equivocation { Duty.Kind: not MessageKind.CheckpointProposal } or Evidence.SkippedCommit;

    public virtual async Task<Bytes> SubmitProofAsync(
        ulong number,
        CheckpointRecord last,
        CheckpointRecord? following,
        Bytes proof,
        Func<Task<(Committee Committee, BlobAttestations Attestations)>> readCertificate)
    {
        (Committee committee, BlobAttestations attestations) = await readCertificate().ConfigureAwait(false);
        return RollupCalls.SubmitProof(number, last, following, proof.Span, committee, attestations);
    }

    public virtual Bytes Veto(ulong number, Hash256 checkpoint) => RollupAbi.VetoAt(number, checkpoint);

    public virtual Bytes? Overrule(Address prover) => null;

    public virtual Address? ReadOverrule(Bytes call) => null;

    public virtual Task<Hash256> FindUnlistedCallAsync(
        IL1Client client,
        Address rollup,
        BlockTag at,
        IReadOnlyList<L1Block> suspects,
        Func<Hash256, bool> isKnown,
        CancellationToken token) => Task.FromResult(Hash256.Zero);

    public virtual ulong SlackOf(ulong spare) => Math.Min(spare / 2, MostSlack);

    public virtual Hash256 BalanceSlot(Address token, Address account) =>
        Keccak256.Hash(new AbiTuple().Add(account).Add(SlotInFirstMapping(token)).Encode());

    public virtual ContractArtifact Artifact(string name) => ContractArtifact.Load(name);

    public virtual AbiTuple Encode(RollupParameters parameters) => parameters.ToAbi().Add(parameters.L1BlockTime);

    public virtual AbiTuple EncodeVerifier(
        AbiTuple provers, ulong threshold, ulong secondCount, ulong secondThreshold) =>
        new AbiTuple().AddArray(provers).Add(threshold).Add(secondCount).Add(secondThreshold);

    protected static Hash256 SlotInFirstMapping(Address key) =>
        Keccak256.Hash(new AbiTuple().Add(key).Add(0UL).Encode());
}
