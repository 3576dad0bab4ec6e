using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Legacy.Bindings;
using Cloud.Protocol.Committees;
using Cloud.Settlement.Slashing;

namespace Cloud.Legacy;

/// <summary>What contract version 2 does otherwise than version 3. It is one contract, and immutable.</summary>
internal record Version2(ulong Version = 2) : Version3(Version)
{
    public override bool LocksNameBlobs => false;

    public override bool CommitsToGenesis => false;

    public override bool HasVetoes => false;

    public override bool IsGoverned => false;

    public override bool HasTokenClaims => false;

    internal static ContractArtifact Rollup => Released("Rollup.2")!;

    public override WithholdingCalls CallsOn(RollupClock clock) => new Version2Calls(clock);

    public override Task<Bytes> SubmitProofAsync(
        ulong number,
        CheckpointRecord last,
        CheckpointRecord? following,
        Bytes proof,
        Func<Task<(Committee Committee, BlobAttestations Attestations)>> readCertificate) =>
        Task.FromResult(SubmitProof(number, last, following, proof.Span));

    public override Task<Hash256> FindUnlistedCallAsync(
        IL1Client client,
        Address rollup,
        BlockTag at,
        IReadOnlyList<L1Block> suspects,
        Func<Hash256, bool> isKnown,
        CancellationToken token) => new UnlistedCalls(client, rollup, at, token).FindAsync(suspects, isKnown);

    public override Hash256 BalanceSlot(Address token, Address account) => SlotInFirstMapping(account);

    /// <summary>The addresses of a bridge and its tokens depend on their code, so a rollup keeps this one.</summary>
    public override ContractArtifact Artifact(string name) => Released($"{name}.2") ?? base.Artifact(name);

    /// <summary>A proof needs no attestations.</summary>
    internal static Bytes SubmitProof(
        ulong number, CheckpointRecord last, CheckpointRecord? next, ReadOnlySpan<byte> proof) =>
        Rollup2Abi.SubmitProof(
            number, last.ToAbi(), (next ?? CheckpointRecord.Genesis(default)).ToAbi(), Bytes.CopyOf(proof));
}
