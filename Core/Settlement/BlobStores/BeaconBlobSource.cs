using System.Collections.Immutable;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.BlobStores;

/// <summary>Reads blobs from beacon nodes: first from the one that gave the last ones. Thread-safe.</summary>
public sealed class BeaconBlobSource : IBlobSource, IDisposable
{
    private readonly ImmutableArray<BeaconEndpoint> _nodes;
    private volatile BeaconEndpoint _working;

    /// <summary>Makes a source.</summary>
    /// <param name="options">How the nodes are reached.</param>
    /// <param name="time">The clock of time-outs.</param>
    public BeaconBlobSource(BeaconOptions options, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(options);
        _nodes =
        [
            .. options.Fallbacks.Prepend(options.Endpoint)
                .Select(address => new BeaconEndpoint(options with { Endpoint = address }, time)),
        ];
        _working = _nodes[0];
    }

    /// <inheritdoc/>
    public async Task<BlobReading> ReadAsync(
        L1BlockRef block,
        ulong timestamp,
        ImmutableArray<Hash256> versionedHashes,
        CancellationToken cancellationToken = default)
    {
        List<string> refusals = [];
        foreach (BeaconEndpoint node in _nodes.Prepend(_working).Distinct())
        {
            BlobReading reading =
                await node.ReadAsync(block, timestamp, versionedHashes, cancellationToken).ConfigureAwait(false);
            if (reading is not BlobReading.Unavailable refusal)
            {
                _working = node;
                return reading;
            }

            refusals.Add(refusal.Message);
        }

        return new BlobReading.Unavailable(string.Join(' ', refusals));
    }

    /// <summary>Looks whether each is a node of L1 that has caught up and has blobs, before they are needed.</summary>
    /// <param name="chainId">L1's chain id.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What is wrong; null where nothing is, or the nodes do not say.</returns>
    public async Task<BeaconFault?> FindFaultAsync(ulong chainId, CancellationToken cancellationToken = default)
    {
        BeaconFault?[] found =
            await Task.WhenAll(_nodes.Select(node => node.FindFaultAsync(chainId, cancellationToken)))
                .ConfigureAwait(false);
        BeaconFault[] faults = [.. found.OfType<BeaconFault>()];
        return faults.Length == 0 ? null : new BeaconFault(
            string.Join(' ', faults.Select(static fault => fault.Message)), faults.Any(static one => one.IsLasting));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (BeaconEndpoint node in _nodes)
        {
            node.Dispose();
        }
    }
}
