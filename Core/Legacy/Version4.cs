using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Contracts;
using Cloud.Legacy.Bindings;

namespace Cloud.Legacy;

/// <summary>What contract version 4 does otherwise than the newest.</summary>
internal record Version4(ulong Version = 4) : NewestContract(Version)
{
    public override bool JudgesVetoes => false;

    public override Bytes CloseNotice => Rollup4Abi.AnnounceClose;

    public override Bytes? Overrule(Address prover) => Rollup4Abi.Overrule(prover);

    public override Address? ReadOverrule(Bytes call) => Rollup4Abi.ReadOverrule(call);

    public override ContractArtifact Artifact(string name) => Released($"{name}.4") ?? base.Artifact(name);

    public override AbiTuple Encode(RollupParameters parameters) => parameters.ToAbi();

    /// <summary>A file of <c>contracts/released</c>; null for a contract that the next version has kept.</summary>
    internal static ContractArtifact? Released(string file) => ContractArtifact.Find(typeof(Version4).Assembly, file);
}
