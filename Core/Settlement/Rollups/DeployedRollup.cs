using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Provisioning;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Locks;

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
    public static async Task<DeployedRollup> ReadAsync(
        IL1Client client, Address rollup, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ulong version = await AskAsync(RollupAbi.Version).ConfigureAwait(false);
        if (version is 0 or > RollupCalls.Version)
        {
            throw new L1Exception(new L1Failure.WrongVersion(rollup, RollupCalls.Version, version));
        }

        Hash256 genesisHash = await AskAsync(RollupAbi.GenesisHash).ConfigureAwait(false);
        RollupClock clock = new(
            await AskAsync(RollupAbi.GenesisTime).ConfigureAwait(false),
            (uint)await AskAsync(RollupAbi.SlotDuration).ConfigureAwait(false),
            (uint)await AskAsync(RollupAbi.EpochSlots).ConfigureAwait(false),
            (uint)await AskAsync(RollupAbi.InclusionWindow).ConfigureAwait(false),
            (uint)await AskAsync(RollupAbi.CommitteeLag).ConfigureAwait(false),
            (uint)await AskAsync(RollupAbi.ProofWindow).ConfigureAwait(false));
        Address verifier = await AskAsync(RollupAbi.Verifier).ConfigureAwait(false);
        ulong? needed =
            await client.ViewAsync(verifier, AttestedVerifierAbi.Threshold, cancellationToken).ConfigureAwait(false);
        List<Address> provers = [];

        // Behind the last one the call reverts.
        while (needed is not null && provers.Count < MaxProvers
            && await client.ViewAsync(verifier, AttestedVerifierAbi.Provers((ulong)provers.Count), cancellationToken)
                .ConfigureAwait(false) is { } prover)
        {
            provers.Add(prover);
        }

        DeployedRollup deployed =
            new(genesisHash, clock, verifier, [.. provers], (int)(needed ?? 0)) { Version = version };
        GenesisRecord? record =
            await GenesisRecord.ReadAsync(client, rollup, deployed.Contract, cancellationToken).ConfigureAwait(false);
        return deployed with { GenesisRecord = record };

        async Task<T> AskAsync<T>(ContractView<T> view)
            where T : struct =>
            await client.ViewAsync(rollup, view, cancellationToken).ConfigureAwait(false)
            ?? throw new L1Exception(new L1Failure.WrongVersion(rollup, RollupCalls.Version, null));
    }
}
