using System.Collections.Immutable;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.L1;

namespace Cloud.Settlement.Contracts;

/// <summary>The parts of a rollup that are deployed so far, and the transactions that deploy the others.</summary>
/// <param name="Addresses">Where each deployed part is.</param>
internal sealed record RollupContracts(ImmutableDictionary<RollupPart, Address> Addresses)
{
    internal static RollupContracts None { get; } = new(ImmutableDictionary<RollupPart, Address>.Empty);

    internal static ImmutableArray<RollupPart> Order { get; } = [.. Enum.GetValues<RollupPart>()];

    /// <summary>The core's address, known once the factory is deployed: that of the factory's first creation.</summary>
    internal Address Rollup
    {
        get
        {
            // RLP of the factory's address and the nonce 1.
            byte[] creation = [0xd6, 0x94, .. Addresses[RollupPart.RollupFactory].ToArray(), 0x01];
            return new Address(Keccak256.Hash(creation).ToArray().AsSpan(Hash256.Length - Address.Length));
        }
    }

    /// <summary>The transaction that deploys a part, once those before it are deployed.</summary>
    /// <returns>Its receiver, which is null for a creation, and its data.</returns>
    internal (Address? To, Bytes Data) Creation(RollupPart part, RollupParameters parameters)
    {
        AbiTuple arguments = part switch
        {
            RollupPart.FaultJudge => new AbiTuple().Add(parameters.ChainId),
            RollupPart.RollupFactory => new AbiTuple(),
            RollupPart.Portal => new AbiTuple().Add(Rollup).Add(parameters.WithdrawalDelay),
            RollupPart.AttestationJudge => new AbiTuple().Add(parameters.ChainId).Add(Rollup),
            RollupPart.Rollup => WithLinks(parameters)
                .Add(Addresses[RollupPart.ValidatorModule]).Add(Addresses[RollupPart.InboxModule])
                .Add(Addresses[RollupPart.ProofModule]).Add(Addresses[RollupPart.EvidenceModule]),
            _ => WithLinks(parameters),
        };
        byte[] code = [.. ContractArtifact.Of(part).CreationCode.Span, .. arguments.Encode()];
        if (part != RollupPart.Rollup)
        {
            return (null, code);
        }

        Bytes create = ContractArtifact.Of(RollupPart.RollupFactory).Selector("create");
        return (Addresses[RollupPart.RollupFactory], new AbiTuple().AddBytes(code).EncodeCall(create.Span));
    }

    /// <summary>Adds a part by the receipt of its <see cref="Creation"/>.</summary>
    internal RollupContracts With(RollupPart part, L1Receipt receipt) =>
        new(Addresses.SetItem(part, part == RollupPart.Rollup ? Rollup : receipt.ContractAddress!.Value));

    /// <summary>The structs Parameters and Links, whose fields all have a fixed size and so stand in a row.</summary>
    private AbiTuple WithLinks(RollupParameters parameters) => parameters.ToAbi()
        .Add(Rollup).Add(Addresses[RollupPart.Portal])
        .Add(Addresses[RollupPart.AttestationJudge]).Add(Addresses[RollupPart.FaultJudge]);
}
