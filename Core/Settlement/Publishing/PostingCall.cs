using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Sending;

namespace Cloud.Settlement.Publishing;

/// <summary>The transactions that bring a checkpoint's blobs to L1: a call, which is part 0, and those ahead.</summary>
/// <param name="Blobs">All blobs.</param>
/// <param name="Hashes">Their versioned hashes. A timely publication without parts has none.</param>
/// <param name="Layout">Which go into which transaction.</param>
/// <param name="Encode">Gives the call's calldata that names some parts.</param>
internal sealed record PostingCall(
    ImmutableArray<Bytes> Blobs,
    ImmutableArray<Hash256> Hashes,
    PartLayout Layout,
    Func<ImmutableArray<Hash256>[], Bytes> Encode)
{
    /// <summary>Says why a call with some blobs would not be mined; null if it would.</summary>
    public delegate Task<ContractCallOutcome?> Simulation(
        Bytes data, ImmutableArray<Hash256> blobs, CancellationToken token);

    /// <summary>How many transactions carry the blobs that do not fit the call's own.</summary>
    public int Parts => Layout.Parts(Blobs.Length);

    /// <summary>The parts to send before the call, last first.</summary>
    public ImmutableArray<int> Ahead { get; init; } = [.. Enumerable.Range(1, Layout.Parts(Blobs.Length)).Reverse()];

    public Bytes CalldataOf(int part) =>
        part > 0 ? RollupAbi.PostBlobs : Encode([.. Enumerable.Range(1, Parts).Select(HashesOf)]);

    public ImmutableArray<Bytes> BlobsOf(int part) => Layout.Of(Blobs, part);

    public ImmutableArray<Hash256> HashesOf(int part) => Layout.Of(Hashes, part);

    /// <summary>The same without the parts that L1 has from an earlier attempt; or why L1 does not tell.</summary>
    /// <remarks>The contract checks the parts before all else, so a call with one part shows that.</remarks>
    public async Task<(PostingCall? Call, string? Delay)> SkipPostedAsync(Simulation simulate, CancellationToken token)
    {
        List<int> missing = [];
        foreach (int part in Ahead)
        {
            switch (await simulate(Encode([HashesOf(part)]), HashesOf(0), token).ConfigureAwait(false))
            {
                case ContractCallOutcome.Delayed outage:
                    return (null, outage.Reason);
                case ContractCallOutcome.Refused { Rule: "" or "BlobsNotPosted" }:
                    missing.Add(part);
                    break;
            }
        }

        return (this with { Ahead = [.. missing] }, null);
    }
}
