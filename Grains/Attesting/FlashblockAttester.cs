using System.Collections.Immutable;
using Cloud.Grains.Duties;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Grains.Validators;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;

namespace Cloud.Grains.Attesting;

/// <summary>Has the validators that are here attest chunks under construction: at once what comes after a quiet time, then at a steady pace, and in one message for all of them.</summary>
/// <remarks>Which flashblocks are attested follows from the flashblocks alone, so that all silos sign the same ones. What a quorum misses is certified with a later one, or with the chunk.</remarks>
internal sealed class FlashblockAttester(SiloContext silo, Residents residents)
{
    private static readonly TimeSpan ShortestInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LongestRest = TimeSpan.FromSeconds(5);
    private const int RestFactor = 10;

    private readonly FlashblockCadence _cadence = new(
        silo.Rollup.Timetable.Budgets.FlashblockInterval > ShortestInterval ? silo.Rollup.Timetable.Budgets.FlashblockInterval : ShortestInterval);

    private FlashblockCertificate? _certified;
    private int _running;
    private bool _wasLate;

    /// <summary>A quorum has signed up to a flashblock.</summary>
    internal void Take(FlashblockCertificate certificate) => _certified = certificate;

    /// <summary>A flashblock was shown here.</summary>
    internal void Take(FlashblockPayload payload, PendingBlock pending)
    {
        // The chunk itself is attested right after its last flashblock. Who catches up sees what all others have attested.
        if (silo.Now.ToUnixTimeMilliseconds() - (long)payload.EmittedAt > silo.Consensus.Timing.Chunk.TotalMilliseconds)
        {
            return;
        }

        if (!silo.Options.AttestsFlashblocks || silo.Options.Isolated || silo.Options.Mode != AttestationMode.PerChunk || !_cadence.EndsFrame(payload) || payload.IsLast)
        {
            return;
        }

        // Events may come late: the block may have more by now.
        int count = CountAt(pending, payload.Index);
        int certified = _certified is { } known && (known.Slot, known.Chunk) == (payload.Slot, payload.Chunk) ? CountAt(pending, known.Index) : 0;
        if (count <= certified || Interlocked.CompareExchange(ref _running, 1, 0) != 0)
        {
            return;
        }

        Hash256[] transactions = new Hash256[count];
        for (int i = 0; i < count; i++)
        {
            transactions[i] = pending.Transactions[i].Hash;
        }

        FlashblockToAttest flashblock = new(
            payload.Slot,
            payload.Producer,
            payload.Chunk,
            payload.Index,
            pending.Header.ParentHash,
            payload.Diff.BlockHash,
            count,
            FlashblockPrefix.HashOf(transactions));
        silo.Duties.Start(DutyKind.Attest, payload.Slot, () => AttestAsync(payload, flashblock));
    }

    private static int CountAt(PendingBlock pending, uint index) => index < (uint)pending.Counts.Length ? pending.Counts[(int)index] : 0;

    private async Task AttestAsync(FlashblockPayload payload, FlashblockToAttest flashblock)
    {
        try
        {
            if (!await silo.Replica.WaitForReexecutionAsync(payload).WaitAsync(silo.Stopped))
            {
                return;
            }

            long begin = silo.Time.GetTimestamp();
            SignReply?[] replies = await Task.WhenAll(residents.Validators.Values.Select(validator => silo.Ask(validator.Attest(flashblock))));
            TimeSpan signing = silo.Time.GetElapsedTime(begin);
            ImmutableArray<byte[]> signatures = [.. replies.Where(reply => reply is { Signature.Length: > 0 }).Select(reply => reply!.Signature)];
            if (!signatures.IsEmpty)
            {
                await silo.Ask(silo.Grains.Chunk(flashblock.Slot, flashblock.Chunk).Attest(flashblock.Index, flashblock.BlockHash, signatures));
            }

            // Each round writes every member's ledger. A silo that is busy with that for half of its time, twice in a row, leaves rounds out: the slot stands on chunks' attestations, not on these.
            bool isLate = silo.Options.HasOtherSilos && signing > ShortestInterval / 2;
            bool rests = isLate && _wasLate;
            _wasLate = isLate;
            if (rests)
            {
                await Task.Delay(signing * RestFactor < LongestRest ? signing * RestFactor : LongestRest, silo.Time, silo.Stopped);
            }
        }
        finally
        {
            Volatile.Write(ref _running, 0);
        }
    }
}
