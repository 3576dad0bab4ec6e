using System.Text.Json;
using Cloud.Consensus.Settings;
using Cloud.Silo.Publishing;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Cloud.Silo.Clustering;

/// <summary>Keeps the <see cref="ClusterRecord"/> for one process. Thread-safe.</summary>
/// <remarks>
/// A store that has lost writes refuses the next conditional write to what it has lost, and the writer reads again. So
/// it is enough to check each read of what a key has signed, before anything is decided from it.
/// </remarks>
/// <param name="storage">The cluster's storage.</param>
/// <param name="rollup">The rollup.</param>
/// <param name="name">The name of this process in the cluster.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class ClusterGuard(
    IGrainStorage storage,
    RollupSettings rollup,
    string name,
    TimeProvider time,
    ILogger<ClusterGuard> logger)
{
    private const string State = "cluster";

    // One of the processes that write at once succeeds in each round.
    private const int Attempts = 16;

    private readonly GrainId _id = GrainId.Create("cluster-record", rollup.Context.Rollup.ToString());
    private readonly Lock _gate = new();
    private volatile ClusterRecord _known = new();
    private volatile Refusal? _full;

    /// <summary>The cluster's format; it only rises.</summary>
    internal int Format => _known.Format;

    /// <inheritdoc cref="ClusterRecord.SignFrom"/>
    internal ulong SignFrom => _known.SignFrom;

    /// <summary>The store's refusal of a write for lack of room, within the last slot; null for none.</summary>
    /// <remarks>The record's own write needs no new room, and may still succeed.</remarks>
    internal StoreFault? Full =>
        _full is { } full && time.GetUtcNow() - full.At < rollup.Timetable.Consensus.Timing.Slot ? full.Fault : null;

    /// <summary>The newest record that this process has seen.</summary>
    internal ClusterRecord Known => _known;

    /// <summary>The first slot that no key can have signed yet.</summary>
    internal ulong FirstUnsignedSlot => rollup.Timetable.Consensus.FirstUnsignedSlotAt(time.GetUtcNow());

    internal DateTimeOffset Now => time.GetUtcNow();

    /// <summary>Takes over what the process had seen before its start.</summary>
    internal void Remember(ulong writes) => Adopt(new ClusterRecord { Writes = writes });

    /// <summary>Notes why a write has failed.</summary>
    internal void NoteFailure(Exception exception)
    {
        if (StoreFault.IsFull(exception))
        {
            _full = new Refusal(StoreFault.Of(exception), time.GetUtcNow());
        }
    }

    /// <summary>To be called after each read of what a key has signed, before the result is used.</summary>
    /// <param name="loss">What the read lacks although the store had it; null for nothing.</param>
    internal Task VerifyAsync(Loss? loss) => UpdateAsync(null, loss);

    /// <summary>Stores that signatures up to now may be lost, so that the keys sit out.</summary>
    internal Task NoteLossAsync(string what) => VerifyAsync(new Loss(what, Now));

    internal Task<ClusterRecord> ReadAsync() => UpdateAsync(null, null);

    /// <summary>Writes the record with this process in it.</summary>
    /// <param name="change">Gives the rest of the change; it may be asked several times.</param>
    /// <returns>What was written.</returns>
    /// <exception cref="ClusterFormatException">This process cannot work in the cluster's format.</exception>
    internal Task<ClusterRecord> WriteAsync(Func<ClusterRecord, ClusterRecord> change) => UpdateAsync(change, null);

    private async Task<ClusterRecord> UpdateAsync(Func<ClusterRecord, ClusterRecord>? change, Loss? loss)
    {
        for (int attempt = 1; ; attempt++)
        {
            // From before the read, which a later write of this process may overtake.
            ClusterRecord known = _known;
            GrainState<StoredRecord> row = new(new StoredRecord());
            await storage.ReadStateAsync(State, _id, row).ConfigureAwait(false);
            ClusterRecord stored = row.State is { Encoded: { Length: > 0 } json }
                ? JsonSerializer.Deserialize<ClusterRecord>(json)!
                : new ClusterRecord();
            if (stored.Refuse() is var (what, remedy))
            {
                throw new ClusterFormatException(what, remedy);
            }

            DateTimeOffset now = time.GetUtcNow();

            // An idle key finds its part of a loss late. The sitting out that is stored may have covered it.
            string? lost = stored.Writes < known.Writes
                ? $"the cluster's record has {stored.Writes} of {known.Writes} writes"
                : loss is not null && stored.SignFrom < rollup.Timetable.Consensus.FirstUnsignedSlotAt(loss.WrittenBy)
                    ? loss.What
                    : null;
            if (lost is null && change is null)
            {
                return Adopt(stored);
            }

            // A loss counts once it is stored. A standby that lags looks the same, but takes no write.
            ClusterRecord next = stored.AtLeast(known).With(name, now);
            next = (change?.Invoke(next) ?? next) with { Writes = next.Writes + 1 };
            next = lost is null ? next : next with { SignFrom = Math.Max(next.SignFrom, FirstUnsignedSlot) };
            row.State = new StoredRecord { Encoded = JsonSerializer.SerializeToUtf8Bytes(next) };
            try
            {
                await storage.WriteStateAsync(State, _id, row).ConfigureAwait(false);
            }
            catch (InconsistentStateException) when (attempt < Attempts)
            {
                continue;
            }

            if (lost is not null)
            {
                LogLoss(logger, lost, next.SignFrom);
            }

            return Adopt(next);
        }
    }

    private ClusterRecord Adopt(ClusterRecord record)
    {
        lock (_gate)
        {
            _known = record.AtLeast(_known);
            return record;
        }
    }

    [LoggerMessage(1, LogLevel.Error,
        "The cluster's database has lost writes: {Loss}. No key signs before slot {Slot}")]
    private static partial void LogLoss(ILogger logger, string loss, ulong slot);

    /// <param name="What">What the store lacks.</param>
    /// <param name="WrittenBy">A time at which the store had it.</param>
    internal sealed record Loss(string What, DateTimeOffset WrittenBy);

    private sealed record Refusal(StoreFault Fault, DateTimeOffset At);
}
