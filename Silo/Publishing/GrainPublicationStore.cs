using System.Collections.Immutable;
using Cloud.L1.Sending;
using Cloud.Settlement.Publishing;
using Cloud.Storage;
using Orleans.Storage;

namespace Cloud.Silo.Publishing;

/// <summary>A publisher's memory in the cluster's grain storage: whichever silo publishes goes on with what another one began. Its conditional writes let one of two go on.</summary>
/// <remarks>
/// The ledger's row is written six times for each checkpoint, and its whole history is 400 kB. So the row holds the newest records only. The others are in a second row, which is written first
/// and holds the first record of the ledger's row too: there they are joined.
/// </remarks>
/// <param name="rollup">The rollup's contract; a store can hold several rollups.</param>
public sealed class GrainPublicationStore(Address rollup) : IPublicationStore
{
    private const string State = "publications";
    private const string LedgerType = "publication-ledger";
    private const string PayloadType = "publication-payload";
    private const string HistoryType = "publication-history";

    // Records that stay in the ledger's row when it has twice as many.
    private const int Recent = 16;

    private volatile IGrainStorage? _storage;

    /// <summary>Names the storage, which the host has only once it is built.</summary>
    /// <param name="storage">Durable grain storage that refuses a write over another version.</param>
    public void Connect(IGrainStorage storage) => _storage = storage;

    /// <inheritdoc/>
    public async ValueTask<PublicationLedger> ReadAsync(CancellationToken cancellationToken = default)
    {
        PublicationLedger row = LedgerOf(await FindAsync(LedgerId).ConfigureAwait(false));
        if (row.History.Length < Recent)
        {
            return row;
        }

        ImmutableArray<PublicationRecord> older = LedgerOf(await FindAsync(HistoryId).ConfigureAwait(false)).History;
        return row with { History = [.. older.Take(PlaceOf(row.History[0], older)).Concat(row.History).TakeLast(PublicationLedger.MaxHistory)] };
    }

    /// <inheritdoc/>
    public async ValueTask<bool> TryWriteAsync(PublicationLedger ledger, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(ledger);
        GrainState<StoredRecord> found = await FindAsync(LedgerId).ConfigureAwait(false);
        PublicationLedger row = LedgerOf(found);
        if (row.Version + 1 != ledger.Version)
        {
            return false;
        }

        try
        {
            bool isFull = row.History.Length >= 2 * Recent;
            int first = row.History.IsEmpty ? 0 : Math.Max(0, PlaceOf(isFull ? row.History[^Recent] : row.History[0], ledger.History));
            if (isFull && first > 0)
            {
                await KeepOlderAsync(ledger.History[..(first + 1)]).ConfigureAwait(false);
            }

            found.State = new StoredRecord { Encoded = PublicationLedgerCodec.Encode(ledger with { History = ledger.History[first..] }) };
            await Storage.WriteStateAsync(State, LedgerId, found).ConfigureAwait(false);
            return true;
        }
        catch (InconsistentStateException)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public async ValueTask PutAsync(PublicationPayload payload, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(payload);
        GrainId id = IdOf(payload.Header.Hash);
        GrainState<StoredRecord> found = await FindAsync(id).ConfigureAwait(false);
        if (found.State is { Encoded.Length: > 0 })
        {
            return;
        }

        found.State = new StoredRecord { Encoded = payload.Encode() };
        try
        {
            await Storage.WriteStateAsync(State, id, found).ConfigureAwait(false);
        }
        catch (InconsistentStateException)
        {
            // Another process has put the same: a payload's name is its header's hash.
        }
    }

    /// <inheritdoc/>
    public async ValueTask<PublicationPayload?> GetAsync(Hash256 checkpoint, CancellationToken cancellationToken = default) =>
        (await FindAsync(IdOf(checkpoint)).ConfigureAwait(false)).State is { Encoded: { Length: > 0 } encoded } ? PublicationPayload.Decode(encoded) : null;

    /// <inheritdoc/>
    public async ValueTask RemoveAsync(Hash256 checkpoint, CancellationToken cancellationToken = default)
    {
        GrainId id = IdOf(checkpoint);
        GrainState<StoredRecord> found = await FindAsync(id).ConfigureAwait(false);
        if (!found.RecordExists)
        {
            return;
        }

        try
        {
            await Storage.ClearStateAsync(State, id, found).ConfigureAwait(false);
        }
        catch (InconsistentStateException)
        {
            // Another process has removed it.
        }
    }

    private GrainId LedgerId => GrainId.Create(LedgerType, rollup.ToString());

    private GrainId HistoryId => GrainId.Create(HistoryType, rollup.ToString());

    private IGrainStorage Storage => _storage ?? throw new InvalidOperationException("The publisher's store is used before its host has started.");

    private GrainId IdOf(in Hash256 checkpoint) => GrainId.Create(PayloadType, $"{rollup}/{checkpoint}");

    private async Task<GrainState<StoredRecord>> FindAsync(GrainId id)
    {
        GrainState<StoredRecord> found = new(new StoredRecord());
        await Storage.ReadStateAsync(State, id, found).ConfigureAwait(false);
        return found;
    }

    private async Task KeepOlderAsync(ImmutableArray<PublicationRecord> records)
    {
        // Where another process was faster, its row may reach further.
        GrainState<StoredRecord> found = await FindAsync(HistoryId).ConfigureAwait(false);
        if (PlaceOf(records[^1], LedgerOf(found).History) < 0)
        {
            found.State = new StoredRecord { Encoded = PublicationLedgerCodec.Encode(PublicationLedger.Empty with { History = records }) };
            await Storage.WriteStateAsync(State, HistoryId, found).ConfigureAwait(false);
        }
    }

    private static int PlaceOf(PublicationRecord record, ImmutableArray<PublicationRecord> history) => history.ToList().FindIndex(other => other.Job == record.Job);

    private static PublicationLedger LedgerOf(GrainState<StoredRecord> found) => found.State is not { Encoded: { Length: > 0 } encoded }
        ? PublicationLedger.Empty
        : PublicationLedgerCodec.Decode(encoded) ?? throw new StorageException(
            StorageFault.CorruptFile, LedgerType, "The publisher state is not readable.", "Restore the database from a backup, or remove the record after checking on L1 that none of the publisher's keys has a transaction in flight.");
}
