using System.Collections.Immutable;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Time;
using Cloud.Replica.Node;
using Cloud.Settlement.Costs;
using Cloud.Settlement.Watching;
using Cloud.Tenants;

namespace Cloud.Silo.Books;

/// <summary>Reads income and cost of the checkpoints whose proof is final: L1 can drop any other one.</summary>
internal sealed class FinalCheckpoints(ReplicaNode replica, StoredWatcher watcher, L1CostReader costs, OwnAccounts own)
{
    /// <summary>Bounds the time of a round.</summary>
    public const int MaxPerRound = 256;

    /// <summary>Reads the next checkpoints. It leaves out those whose blocks or receipts have been pruned.</summary>
    /// <param name="next">The number of the first.</param>
    /// <param name="proven">The number of the newest proven one.</param>
    /// <param name="final">The height of L1's final block.</param>
    /// <param name="token">Ends the wait.</param>
    public async Task<Page> ReadAsync(ulong next, ulong proven, ulong final, CancellationToken token)
    {
        ConsensusTimetable timetable = replica.Timetable.Consensus;
        SlotIncome income = new(replica.View, timetable, own.IsFeeRecipient);
        List<BookedCheckpoint> found = [];
        PostingCost? posting = null;
        for (ulong last = Math.Min(proven, next + MaxPerRound - 1); next <= last; next++)
        {
            // After a start from a snapshot, the watcher fills in the older checkpoints over time.
            if (watcher.FindCheckpoint(next) is not { Posted: var posted, ProvenIn: { } proof }
                || proof.Number > final || !income.HasProven(posted.Record.Slot))
            {
                break;
            }

            try
            {
                posting = posting?.Checkpoints.Contains(next) == true ? posting : await costs.ReadAsync(posted, token);
            }
            catch (L1Exception exception) when (exception.Failure is L1Failure.Refused { IsPruned: true })
            {
                posting = null;
            }

            ulong slot = posted.Record.Slot;
            bool hasDeposits =
                watcher.FindCheckpoint(next - 1)?.Posted.Record.DepositCount != posted.Record.DepositCount;
            if (posting is not null && income.Read(slot, hasDeposits) is var (baseFees, tips))
            {
                // Without a vault the base fee is burned.
                decimal earned = replica.Genesis.Fees.Vault is null ? 0 : BookedValues.WeiOf(baseFees);
                decimal cost = BookedValues.WeiOf(posting.ShareOf(next).Wei);
                DateTimeOffset at = BookedValues.TimeOf(timetable.ChunkTimestamp(slot, 0));
                found.Add(new(next, slot, at, earned, cost, BookedValues.WeiOf(tips)));
            }
        }

        return new Page([.. found], next);
    }

    /// <summary>What takes a booked checkpoint back; null unless L1 has revoked its proof.</summary>
    public async Task<UnbookIncome?> FindRevokedAsync(
        BookedCheckpoint? booked, ulong proven, CancellationToken token)
    {
        if (booked is null || (booked.Number <= proven && (FindSlot(booked.Number) ?? booked.Slot) == booked.Slot))
        {
            return null;
        }

        Revocations revoked = await Revocations.ReadAsync(watcher.Client, replica.Genesis.Rollup, token);
        return revoked.FindKeptBelow(booked.Number, booked.At) is { } kept ? Unbook(booked, kept) : null;
    }

    /// <exception cref="IOException">The watcher has yet to read that day's checkpoints.</exception>
    private UnbookIncome Unbook(BookedCheckpoint revoked, ulong kept)
    {
        (DateOnly day, ulong first) = (DayOf(kept), kept + 1);
        while (first > 1 && DayOf(first - 1) == day)
        {
            first--;
        }

        return new(revoked, day, first);

        DateOnly DayOf(ulong number) => number == 0 ? DateOnly.MinValue : DateOnly.FromDateTime(
            BookedValues.TimeOf(replica.Timetable.Consensus.ChunkTimestamp(
                FindSlot(number) ?? throw new IOException($"Checkpoint {number} is not read yet."), 0)).UtcDateTime);
    }

    private ulong? FindSlot(ulong number) => watcher.FindCheckpoint(number)?.Posted.Record.Slot;

    /// <summary>Checkpoints, oldest first, and the number at which the next reading begins.</summary>
    internal sealed record Page(ImmutableArray<BookedCheckpoint> Checkpoints, ulong Next);
}
