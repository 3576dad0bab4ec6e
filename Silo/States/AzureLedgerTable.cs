using Azure;
using Azure.Data.Tables;

namespace Cloud.Silo.States;

/// <summary>Slashing-protection records as rows of an Azure table, written in transactions. Thread-safe.</summary>
/// <remarks>A rollup is a partition, since a transaction spans only one. Each row keeps its own condition.</remarks>
internal sealed class AzureLedgerTable
{
    // Azure allows 64 KiB in a property, 1 MiB in a row, and 100 rows or 4 MiB of Base64 in a transaction.
    private const int PartBytes = 64 << 10;
    private const int RowBytes = 15 * PartBytes;
    private const int TransactionRows = 100;
    private const int TransactionBytes = 2 << 20;

    private readonly TableClient _table;
    private readonly GroupWrites<Row> _writes;
    private volatile bool _hasTable;

    internal AzureLedgerTable(TableServiceClient account)
    {
        _table = account.GetTableClient("ledgers");
        _writes = new GroupWrites<Row>(WriteAllAsync);
    }

    /// <returns>Null if the validator has no row.</returns>
    internal async Task<Row?> ReadAsync(Address rollup, Address validator)
    {
        NullableResponse<TableEntity> found = await _table
            .GetEntityIfExistsAsync<TableEntity>(rollup.ToString(), validator.ToString()).ConfigureAwait(false);
        if (!found.HasValue)
        {
            return null;
        }

        using MemoryStream payload = new();
        for (int part = 0; found.Value!.GetBinary(PartName(part)) is { } bytes; part++)
        {
            payload.Write(bytes);
        }

        return new Row(rollup, validator, found.Value.ETag.ToString(), payload.ToArray());
    }

    /// <inheritdoc cref="GroupWrites{T}.WriteAsync"/>
    /// <exception cref="InvalidDataException">The row is too large, and would fail its whole transaction.</exception>
    internal Task<string?> WriteAsync(Row row) => row.Payload.Length <= RowBytes
        ? _writes.WriteAsync(row)
        : throw new InvalidDataException($"The record of {row.Validator} exceeds a row's {RowBytes >> 10} KiB.");

    /// <summary>A write that shows whether the table takes any.</summary>
    internal async Task ProbeAsync()
    {
        await CreateAsync().ConfigureAwait(false);
        await _table.UpsertEntityAsync(new TableEntity("health", "probe")).ConfigureAwait(false);
    }

    private static string PartName(int part) => FormattableString.Invariant($"Part{part}");

    private static TableTransactionAction ActionOf(Row row)
    {
        TableEntity entity = new(row.Rollup.ToString(), row.Validator.ToString());
        foreach ((int part, byte[] bytes) in row.Payload.Chunk(PartBytes).Index())
        {
            entity[PartName(part)] = bytes;
        }

        return row.Version is null
            ? new(TableTransactionActionType.Add, entity)
            : new(TableTransactionActionType.UpdateReplace, entity, new ETag(row.Version));
    }

    /// <summary>The places of the rows that the next transaction can hold. It may name a row only once.</summary>
    private static List<int> NextOf(List<int> left, Row[] rows)
    {
        int bytes = 0;
        return
        [
            .. left.Where(place => rows[place].Rollup == rows[left[0]].Rollup)
                .DistinctBy(place => rows[place].Validator)
                .TakeWhile(place => (bytes += rows[place].Payload.Length) <= TransactionBytes)
                .Take(TransactionRows),
        ];
    }

    private async Task CreateAsync()
    {
        if (!_hasTable)
        {
            await _table.CreateIfNotExistsAsync().ConfigureAwait(false);
            _hasTable = true;
        }
    }

    private async Task<string?[]> WriteAllAsync(Row[] rows)
    {
        await CreateAsync().ConfigureAwait(false);
        string?[] versions = new string?[rows.Length];
        List<int> left = [.. Enumerable.Range(0, rows.Length)];
        while (left.Count > 0)
        {
            List<int> next = NextOf(left, rows);
            try
            {
                Response<IReadOnlyList<Response>> written = await _table
                    .SubmitTransactionAsync(next.ConvertAll(place => ActionOf(rows[place]))).ConfigureAwait(false);
                foreach ((int place, Response response) in next.Zip(written.Value))
                {
                    versions[place] = response.Headers.ETag?.ToString()
                        ?? throw new InvalidDataException("The table has confirmed a write without its version.");
                }

                left.RemoveAll(next.Contains);
            }
            catch (TableTransactionFailedException exception) when (exception.Status is 404 or 409 or 412)
            {
                // One conflict undoes the whole transaction, so the other rows are sent again.
                left.Remove(next[exception.FailedTransactionActionIndex ?? 0]);
            }
        }

        return versions;
    }

    /// <param name="Rollup">The rollup.</param>
    /// <param name="Validator">Whose record it is.</param>
    /// <param name="Version">The row's version; in a write the one that is replaced, or null for a new row.</param>
    /// <param name="Payload">The serialized record.</param>
    internal sealed record Row(Address Rollup, Address Validator, string? Version, byte[] Payload);
}
