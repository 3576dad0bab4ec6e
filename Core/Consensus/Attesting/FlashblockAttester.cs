using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Replica.Node;
using Cloud.Replica.Verdicts;

namespace Cloud.Consensus.Attesting;

/// <summary>Has the local validators attest open chunks, in one message for all of them.</summary>
/// <remarks>
/// The first flashblock after a quiet time is attested at once, and later ones at a steady pace. The choice follows
/// from the flashblocks alone, so all silos sign the same ones. What a quorum misses is certified with a later
/// flashblock, or with the chunk.
/// </remarks>
internal sealed class FlashblockAttester(
    Residents residents,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IVotingReplica> replica,
    ISigningHost host,
    IChunkTallies chunkTallies,
    Requests requests,
    DutyScope scope)
{
    private static readonly TimeSpan LongestRest = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan OrderPause = TimeSpan.FromMilliseconds(10);
    private const int RestFactor = 10;

    private readonly FlashblockCadence _cadence = new(rollup.AttestationInterval);

    private FlashblockCertificate? _certified;
    private int _running;
    private bool _wasLate;

    /// <summary>A quorum has signed up to a flashblock.</summary>
    internal void Take(FlashblockCertificate certificate) => _certified = certificate;

    /// <summary>A flashblock was shown here.</summary>
    internal void Take(FlashblockPayload payload, PendingBlock pending)
    {
        // The chunk itself is attested right after its last flashblock. A silo that catches up sees flashblocks that
        // all others have attested.
        long age = scope.Now.ToUnixTimeMilliseconds() - (long)payload.EmittedAt;
        if (age > rollup.Timetable.Consensus.Timing.Chunk.TotalMilliseconds)
        {
            return;
        }

        if (!options.AttestsFlashblocks || options.Isolated || !_cadence.EndsFrame(payload) || payload.IsLast)
        {
            return;
        }

        // Events may come late: the block may have more by now.
        int count = CountAt(pending, payload.Index);
        int certified = _certified is { } known && (known.Slot, known.Chunk) == (payload.Slot, payload.Chunk)
            ? CountAt(pending, known.Index)
            : 0;
        if (count <= certified || Interlocked.CompareExchange(ref _running, 1, 0) != 0)
        {
            return;
        }

        Hash256[] transactions = new Hash256[count];
        for (int i = 0; i < count; i++)
        {
            transactions[i] = pending.Transactions[i].Hash;
        }

        FlashblockPrefix flashblock = new(
            payload.Slot,
            payload.Producer,
            payload.Chunk,
            payload.Index,
            pending.Header.ParentHash,
            payload.Diff.BlockHash,
            count,
            FlashblockPrefix.HashOf(transactions));
        scope.Runner.Start(DutyKind.Attest, payload.Slot, () => AttestAsync(payload, flashblock, pending));
    }

    private static int CountAt(PendingBlock pending, uint index) =>
        index < (uint)pending.Counts.Length ? pending.Counts[(int)index] : 0;

    /// <summary>No chunk out of order gets a vote, so its attested flashblocks would be broken promises.</summary>
    private async Task<bool> IsInOrderAsync(PendingBlock pending)
    {
        // A flashblock can overtake its list, and the chunk before it.
        OrderVerdict? verdict = null;
        await scope.Runner.RetryAsync(
            DutyKind.Attest,
            pending.Slot,
            new RetryPolicy(scope.Now + options.ResendAfter) { Pause = OrderPause },
            async _ => (verdict = await replica.Node.CheckOrderAsync(pending)) is not OrderVerdict.Unknown,
            scope.Stopped);
        return verdict is OrderVerdict.Follows;
    }

    private async Task AttestAsync(FlashblockPayload payload, FlashblockPrefix flashblock, PendingBlock pending)
    {
        try
        {
            if (!await replica.Node.WaitForReexecutionAsync(payload).WaitAsync(scope.Stopped)
                || (rollup.Batches is not null && !await IsInOrderAsync(pending)))
            {
                return;
            }

            long begin = scope.Time.GetTimestamp();
            byte[]?[] replies = await Task.WhenAll(
                residents.Validators.Values.Select(validator => requests.Ask(validator.Attest(flashblock))));
            TimeSpan signing = scope.Time.GetElapsedTime(begin);
            ImmutableArray<byte[]> signatures =
                [.. replies.Where(reply => reply is { Length: > 0 }).Select(reply => reply!)];
            if (!signatures.IsEmpty)
            {
                await requests.Ask(
                    chunkTallies.Attest(
                        flashblock.Slot, flashblock.Chunk, flashblock.Index, flashblock.BlockHash, signatures));
            }

            // Each round writes every member's ledger. A silo that is over its budget for that twice in a row
            // leaves rounds out: the slot stands on chunks' attestations, not on these.
            bool isLate = signing > host.SigningBudget;
            bool rests = isLate && _wasLate;
            _wasLate = isLate;
            if (rests)
            {
                await scope.DelayAsync(signing * RestFactor < LongestRest ? signing * RestFactor : LongestRest);
            }
        }
        finally
        {
            Volatile.Write(ref _running, 0);
        }
    }
}
