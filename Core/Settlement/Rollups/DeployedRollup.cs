using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Provisioning;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.Rollups;

/// <summary>A rollup's genesis, clock and provers, read from the contracts.</summary>
/// <param name="GenesisHash">See <see cref="RollupParameters.GenesisHash"/>.</param>
/// <param name="Clock">Its time.</param>
/// <param name="Verifier">The contract that judges epoch proofs.</param>
/// <param name="Provers">The verifier's provers in its order; none for a verifier of another kind.</param>
/// <param name="Threshold">How many of them prove; 0 for a verifier of another kind.</param>
public sealed record DeployedRollup(Hash256 GenesisHash, RollupClock Clock, Address Verifier, ImmutableArray<Address> Provers, int Threshold)
{
    private const int MaxProvers = 256;

    /// <summary>The contract's version, up to <see cref="RollupCalls.Version"/>.</summary>
    public ulong Version { get; init; } = RollupCalls.Version;

    /// <summary>The port of that version.</summary>
    public IRollupContract Contract => ContractVersions.Of(Version);

    /// <summary>Until when L1 takes a locked checkpoint after its window.</summary>
    public LateInclusion Late => Contract.LateInclusionOf((int)Clock.EpochSlots, Clock.ProofWindow);

    /// <summary>The hash that the first checkpoint names as its parent.</summary>
    public Hash256 FirstParent => Contract.CommitsToGenesis ? default : GenesisHash;

    /// <summary>What L1 records of the genesis file; null for nothing.</summary>
    internal GenesisRecord? GenesisRecord { get; init; }

    /// <summary>Whether L1 commits to another block 0 or to another file. Older rollups have neither.</summary>
    /// <param name="genesis">The file's content.</param>
    /// <returns>True where the file is not this rollup's.</returns>
    public bool Contradicts(GenesisConfig genesis) => GenesisRecord?.Contradicts(genesis) == true
        || (Contract.CommitsToGenesis && GenesisWorld.HashOf(genesis) != GenesisHash);

    /// <summary>Reads a deployment.</summary>
    /// <param name="client">L1.</param>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="L1Exception">L1 does not answer, or the contract is no rollup.</exception>
    public static async Task<DeployedRollup> ReadAsync(IL1Client client, Address rollup, CancellationToken cancellationToken =
        default)
    {
        ArgumentNullException.ThrowIfNull(client);
        Hash256[] words = new Hash256[Functions.Length];
        for (int i = 0; i < Functions.Length; i++)
        {
            Hash256? word = await ContractWord.ReadAsync(client, rollup, RollupCalls.Query(Functions[i]), cancellationToken).ConfigureAwait(false);
            if (word is null || (i == 0 && ToUInt64(word.Value) is 0 or > RollupCalls.Version))
            {
                throw new L1Exception(new L1Failure.WrongVersion(rollup, RollupCalls.Version, i == 0 && word is { } got ? ToUInt64(got) : null));
            }

            words[i] = word.Value;
        }

        RollupClock clock = new(ToUInt64(words[2]), (uint)ToUInt64(words[3]), (uint)ToUInt64(words[4]), (uint)ToUInt64(words[5]), (uint)ToUInt64(words[6]), (uint)ToUInt64(words[7]));
        Address verifier = ContractWord.ToAddress(words[8]);
        Hash256? needed = await ContractWord.ReadAsync(client, verifier, Verify("threshold"), cancellationToken)
            .ConfigureAwait(false);
        ImmutableArray<Address>.Builder provers = ImmutableArray.CreateBuilder<Address>();
        while (needed is not null && provers.Count < MaxProvers)
        {
            Hash256? word = await ContractWord
                .ReadAsync(client, verifier, Verify("provers", (ulong)provers.Count), cancellationToken)
                .ConfigureAwait(false);

            // Behind the last one the call reverts.
            if (word is null)
            {
                break;
            }

            provers.Add(ContractWord.ToAddress(word.Value));
        }

        DeployedRollup deployed =
            new(words[1], clock, verifier, provers.ToImmutable(), needed is { } count ? (int)ToUInt64(count) : 0)
            {
                Version = ToUInt64(words[0]),
            };
        GenesisRecord? record =
            await GenesisRecord.ReadAsync(client, rollup, deployed.Contract, cancellationToken).ConfigureAwait(false);
        return deployed with { GenesisRecord = record };
    }

    private static ImmutableArray<string> Functions { get; } =
        ["VERSION", "genesisHash", "genesisTime", "slotDuration", "epochSlots", "inclusionWindow", "committeeLag", "proofWindow", "verifier"];

    private static Bytes Verify(string function, ulong? argument = null) =>
        (argument is { } value ? new AbiTuple().Add(value) : new AbiTuple()).EncodeCall(ContractArtifact.AttestedVerifier.Selector(function).Span);

    private static ulong ToUInt64(in Hash256 word) => (ulong)UInt256.FromBigEndian(Hash256.AsSpan(in word));
}
