using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Messages;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>Follows which proofs nothing can take back any more. Not thread-safe.</summary>
/// <remarks>
/// Periods count by the time of L1's final block: every veto that can still come is then in a final block. It reads
/// the newest state, since many endpoints keep no other, and so waits until the last lift of a veto is final too.
/// </remarks>
internal sealed class UnchallengedProofs(StoredWatcher watcher, CheckpointReader checkpoints)
{
    // The last checkpoint that was reported, or 0; null before the first answer.
    private ulong? _known;
    private ulong _askedAt;

    /// <summary>Asks L1 once for each final block, while a proof waits.</summary>
    /// <returns>Null if nothing is new.</returns>
    /// <exception cref="IOException">L1 does not answer.</exception>
    internal async Task<L1Update.Unchallenged?> FindNewAsync(WatcherView view, CancellationToken token)
    {
        ulong height = Math.Min(view.FinalizedNumber, view.Head.Number);
        if (height <= _askedAt || view.State.Proven.Number <= (_known ?? 0))
        {
            return null;
        }

        ulong proven = watcher.Find(log => log.RestoreFinal(height))?.Proven.Number ?? 0;
        _askedAt = height;
        if (proven <= (_known ?? 0))
        {
            return null;
        }

        L1Block final = view.Blocks.FirstOrDefault(block => block.Number == height)
            ?? await watcher.Client.GetBlockAsync(BlockTag.Of(height), token).ConfigureAwait(false)
            ?? throw new IOException($"L1 lacks its final block {height}.");
        ProofReader proofs = new(watcher.Client, watcher.Options.Rollup);
        ulong last =
            _known ?? await proofs.FindLastBeyondVetoAsync(proven, 0, final.Timestamp, token).ConfigureAwait(false);
        while (last < proven
            && await proofs.ReadProofAsync(last + 1, token).ConfigureAwait(false) is { IsVetoed: false } next
            && next.PayableAt <= final.Timestamp)
        {
            last = next.To;
        }

        if (last == (_known ?? 0))
        {
            _known = last;
            return null;
        }

        // After a start from a snapshot, the earlier postings are read later.
        if (watcher.Find(log => log.FindCheckpoint(last)) is not { } posted
            || await proofs.WasLiftedAfterAsync(final.Timestamp, token).ConfigureAwait(false))
        {
            return null;
        }

        CheckpointHeader header = HeaderSearch.FindStored(watcher, posted)
            ?? (await checkpoints.ReadProvenAsync(posted, token).ConfigureAwait(false)
                as CheckpointReading.Readable)?.Data.Header
            ?? throw new IOException($"Neither calldata nor blobs give the header of checkpoint {last}.");
        _known = last;
        return new(new L1BlockRef(height, final.Hash), header);
    }
}
