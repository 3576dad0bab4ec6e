using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;

namespace Cloud.Deployment.Provisioning;

/// <summary>What a rollup's contract records of its genesis file.</summary>
/// <param name="Rollup">The contract.</param>
/// <param name="Hash">See <see cref="GenesisPackage.HashOf"/>.</param>
/// <param name="PublishedIn">The L1 block with the file.</param>
/// <param name="CreatedIn">The L1 block in which the contract was created.</param>
internal sealed record GenesisRecord(Address Rollup, Hash256 Hash, ulong PublishedIn, ulong CreatedIn)
{
    private static readonly Hash256 Topic = ContractArtifact.Rollup.Topic("GenesisPublished");

    /// <summary>The call with which the deployer makes the record.</summary>
    internal static Bytes Publish(GenesisConfig genesis) => new AbiTuple()
        .Add(GenesisPackage.HashOf(genesis)).AddBytes(GenesisPackage.Pack(genesis).Span)
        .EncodeCall(ContractArtifact.Rollup.Selector("publishGenesis").Span);

    /// <summary>Reads the record; null for a rollup that began without a place for it, or has made none.</summary>
    internal static async Task<GenesisRecord?> ReadAsync(
        IL1Client client, Address rollup, IRollupContract contract, CancellationToken token)
    {
        PinnedViews views = new(client, rollup, BlockTag.Latest, token);
        if (!contract.HasRemedies)
        {
            return null;
        }

        Bytes answer = await views.CallAsync(RollupCalls.Query("genesisFile")).ConfigureAwait(false);
        AbiReader reader = new(answer.Span);
        GenesisRecord record = new(rollup, reader.Hash(), reader.UInt64(), reader.UInt64());
        views.Expect(!reader.Failed);
        return record.Hash.IsZero ? null : record;
    }

    /// <summary>Whether a genesis has other rules or accounts than the recorded one.</summary>
    internal bool Contradicts(GenesisConfig genesis) => GenesisPackage.HashOf(genesis) != Hash;

    /// <summary>Reads the file from its event; null where the deployer has published only the hash.</summary>
    internal async Task<GenesisConfig?> FetchAsync(IL1Client client, CancellationToken token)
    {
        ImmutableArray<L1Log> logs =
            await client.GetLogsAsync(new LogFilter(Rollup, PublishedIn, PublishedIn), token).ConfigureAwait(false);
        if (logs.FirstOrDefault(static log => log.Topics is [var topic, ..] && topic == Topic) is not { } published)
        {
            throw Unavailable("lacks the event with the genesis file. Add an endpoint with full history to --l1.");
        }

        Bytes packed = new AbiReader(published.Data.Span).Bytes();
        return packed.IsEmpty ? null
            : GenesisPackage.Unpack(packed, Hash)
            ?? throw Unavailable($"gives no valid genesis file with the hash {Hash}. Try another endpoint, or release.");

        L1Exception Unavailable(string what) =>
            new(new L1Failure.Unavailable($"Block {PublishedIn} of L1 endpoint {client.Endpoint} {what}"));
    }
}
