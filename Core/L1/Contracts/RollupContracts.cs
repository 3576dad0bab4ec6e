using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;

namespace Cloud.L1.Contracts;

/// <summary>The parts of a rollup that are deployed so far, and the transactions that deploy the others.</summary>
/// <param name="L1ChainId">The L1 that they are on.</param>
internal sealed record RollupContracts(ulong L1ChainId)
{
    internal static ImmutableArray<RollupPart> Order { get; } = [.. Enum.GetValues<RollupPart>()];

    /// <summary>The version whose code is deployed.</summary>
    internal ulong Version { get; init; } = RollupCalls.Version;

    private IRollupContract Contract => ContractVersions.Of(Version);

    /// <summary>Where each deployed part is.</summary>
    internal ImmutableDictionary<RollupPart, Address> Addresses { get; init; } =
        ImmutableDictionary<RollupPart, Address>.Empty;

    /// <summary>The treasury, which is deployed before the governor that names it; zero for none.</summary>
    internal Address Treasury { get; init; }

    /// <summary>The address of the factory's RollupCreator, whose salt is L1's chain id.</summary>
    internal Address Creator
    {
        get
        {
            Hash256 code = Keccak256.Hash(ContractArtifact.RollupCreator.CreationCode.Span);
            byte[] saltAndCode = new AbiTuple().Add(L1ChainId).Add(code).Encode();
            return AddressOf([0xff, .. Addresses[RollupPart.RollupFactory].ToArray(), .. saltAndCode]);
        }
    }

    /// <summary>The rollup's address, known once the factory is deployed: the creator's creation of nonce 1.</summary>
    internal Address Rollup => Addresses.TryGetValue(RollupPart.Rollup, out Address deployed)
        ? deployed
        : AddressOf([0xd6, 0x94, .. Creator.ToArray(), 0x01]);

    /// <summary>The transaction that deploys a part, once those before it are deployed.</summary>
    /// <returns>Its receiver, which is null for a creation, and its data.</returns>
    internal (Address? To, Bytes Data) Creation(RollupPart part, RollupParameters parameters)
    {
        AbiTuple arguments = part switch
        {
            RollupPart.FaultJudge => new AbiTuple().Add(parameters.ChainId),
            RollupPart.RollupFactory => new AbiTuple(),
            RollupPart.PortalCode => new AbiTuple().Add(Rollup).Add(parameters.WithdrawalDelay),

            // The proxy insists on a first call, and the portal has nothing to initialise.
            RollupPart.Portal => ProxyOf(RollupPart.PortalCode, PortalAbi.RollupSelector),
            RollupPart.AttestationJudge => new AbiTuple().Add(parameters.ChainId).Add(Rollup),
            RollupPart.Governor => new AbiTuple().Add(parameters.Owner).Add(parameters.GovernanceDelay).Add(Treasury),
            RollupPart.Core => WithLinks(parameters)
                .Add(Addresses[RollupPart.ValidatorModule]).Add(Addresses[RollupPart.InboxModule])
                .Add(Addresses[RollupPart.ProofModule]).Add(Addresses[RollupPart.EvidenceModule])
                .Add(Addresses[RollupPart.GovernanceModule]),
            RollupPart.Rollup => ProxyOf(
                RollupPart.Core,
                Contract.Encode(parameters).EncodeCall(ArtifactOf(RollupPart.Core).Selector("initialize").Span)),
            _ => WithLinks(parameters),
        };
        byte[] code = [.. ArtifactOf(part).CreationCode.Span, .. arguments.Encode()];
        if (part != RollupPart.Rollup)
        {
            return (null, code);
        }

        return (Addresses[RollupPart.RollupFactory], RollupFactoryAbi.Create(code));
    }

    /// <summary>Adds a part by the receipt of its <see cref="Creation"/>.</summary>
    internal RollupContracts With(RollupPart part, L1Receipt receipt) => this with
    {
        Addresses = Addresses.SetItem(part, part == RollupPart.Rollup ? Rollup : receipt.ContractAddress!.Value),
    };

    private static Address AddressOf(ReadOnlySpan<byte> creation) =>
        new(Keccak256.Hash(creation).ToArray().AsSpan(Hash256.Length - Address.Length));

    private ContractArtifact ArtifactOf(RollupPart part) => Contract.Artifact(ContractArtifact.NameOf(part));

    private AbiTuple ProxyOf(RollupPart code, Bytes firstCall) =>
        new AbiTuple().Add(Addresses[code]).AddBytes(firstCall.Span);

    /// <summary>The structs Parameters and Links, whose fields all have a fixed size and so stand in a row.</summary>
    private AbiTuple WithLinks(RollupParameters parameters) => Contract.Encode(parameters)
        .Add(Rollup).Add(Addresses[RollupPart.Portal]).Add(Addresses[RollupPart.AttestationJudge])
        .Add(Addresses[RollupPart.FaultJudge]).Add(Addresses[RollupPart.Governor]);
}
