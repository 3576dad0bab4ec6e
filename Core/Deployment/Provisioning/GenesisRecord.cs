using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Deployment.Provisioning;

/// <summary>What a rollup's contract records of its genesis file.</summary>
/// <param name="Rollup">The contract.</param>
/// <param name="Hash">See <see cref="GenesisPackage.HashOf"/>.</param>
/// <param name="PublishedIn">The L1 block with the file.</param>
/// <param name="CreatedIn">The L1 block in which the contract was created.</param>
internal sealed record GenesisRecord(Address Rollup, Hash256 Hash, ulong PublishedIn, ulong CreatedIn)
{
    /// <summary>The call with which the deployer makes the record.</summary>
    internal static Bytes Publish(GenesisConfig genesis) =>
        RollupAbi.PublishGenesis(GenesisPackage.HashOf(genesis), GenesisPackage.Pack(genesis));

    /// <summary>Reads the record; null for a rollup that began without a place for it, or has made none.</summary>
    internal static async Task<GenesisRecord?> ReadAsync(
        IL1Client client, Address rollup, IRollupContract contract, CancellationToken token)
    {
        PinnedViews views = new(client, rollup, BlockTag.Latest, token);
        if (!contract.HasRemedies)
        {
            return null;
        }

        (Hash256 hash, ulong publishedIn, ulong createdIn) =
            await views.ReadAsync(RollupAbi.GenesisFile).ConfigureAwait(false);
        return hash.IsZero ? null : new(rollup, hash, publishedIn, createdIn);
    }

    /// <summary>Whether a genesis has other rules or accounts than the recorded one.</summary>
    internal bool Contradicts(GenesisConfig genesis) => GenesisPackage.HashOf(genesis) != Hash;

    /// <summary>Reads the file from its event; null where the deployer has published only the hash.</summary>
    internal async Task<GenesisConfig?> FetchAsync(IL1Client client, CancellationToken token)
    {
        ImmutableArray<L1Log> logs =
            await client.GetLogsAsync(new LogFilter(Rollup, PublishedIn, PublishedIn), token).ConfigureAwait(false);
        if (logs.Select(static log => RollupAbi.GenesisPublishedEvent(log.Topics, log.Data)?.Packed)
            .FirstOrDefault(static one => one is not null) is not { } packed)
        {
            throw Unavailable("lacks the event with the genesis file. Add an endpoint with full history to --l1.");
        }

        return packed.IsEmpty ? null
            : GenesisPackage.Unpack(packed, Hash)
            ?? throw Unavailable(
                $"gives no valid genesis file with the hash {Hash}. Try another endpoint, or release.");

        L1Exception Unavailable(string what) =>
            new(new L1Failure.Unavailable($"Block {PublishedIn} of L1 endpoint {client.Endpoint} {what}"));
    }
}
