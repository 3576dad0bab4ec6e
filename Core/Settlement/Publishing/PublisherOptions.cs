using Cloud.Ethereum.Primitives;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Publishing;

/// <summary>What a publisher has to know besides its policy.</summary>
public sealed record PublisherOptions
{
    /// <summary>L1's chain id.</summary>
    public required ulong ChainId { get; init; }

    /// <summary>The rollup contract.</summary>
    public required Address Rollup { get; init; }

    /// <summary>How much to pay and how long to wait.</summary>
    public PublishingPolicy Policy { get; init; } = new();

    /// <summary>Least gas limit of a checkpoint's transaction. L1's fork or an estimate may raise it.</summary>
    public ulong GasLimit { get; init; } = GasLimits.Osaka.Checkpoint;

    /// <summary>Least gas limit of a transaction that also removes an invalid checkpoint.</summary>
    public ulong InvalidatingGasLimit { get; init; } = GasLimits.Osaka.Invalidating;

    /// <summary>Publications at today's prices that a key's balance should pay for; below it there is an alarm.</summary>
    public int MinRunway { get; init; } = 50;

    /// <summary>Most publications that wait or are in flight; more are refused.</summary>
    public int MaxQueue { get; init; } = 64;

    /// <summary>Holds back what would skip a called checkpoint; null where a call reserves no place.</summary>
    public CallRule? Calls { get; init; }

    /// <summary>The locked checkpoints that it also posts; null where it sends only timely publications.</summary>
    public IBacklog? Backlog { get; init; }

    /// <summary>How long checkpoints wait to save money, given a <see cref="Backlog"/>; null for never.</summary>
    public WaitRule? Wait { get; init; }

    /// <summary>Whether all must reach L1 now, whatever that costs; null for never. It must not block.</summary>
    public Func<bool>? IsUrgent { get; init; }

    /// <summary>The <see cref="Wait"/> that holds now; null while nothing may wait.</summary>
    internal WaitRule? CurrentWait => Wait is { MaxDelay: > 0 } && IsUrgent?.Invoke() != true ? Wait : null;

    /// <summary>Whether L1 takes blobs without their proofs, as that of the development chain does.</summary>
    internal bool OmitsBlobProofs { get; init; }

    /// <summary>Told before each time that a transaction is sent; null for nobody. It must not block.</summary>
    public Action<SentTransaction>? Sending { get; init; }

    internal Task<BlobSidecar> BuildSidecarAsync(IReadOnlyList<Bytes> blobs, CancellationToken token) => OmitsBlobProofs
        ? Task.FromResult(BlobSidecarBuilder.BuildUnproven(blobs))
        : BlobSidecarBuilder.BuildAsync(blobs, token);
}
