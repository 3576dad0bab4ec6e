using Cloud.Storage.Journals;

namespace Cloud.Simulation.Tests.Support;

/// <summary>Tells of each wait for the disk.</summary>
internal sealed class CountedJournal(IJournal inner, Action flushed) : IJournal
{
    public long FirstSequence => inner.FirstSequence;

    public long NextSequence => inner.NextSequence;

    public ValueTask<long> AppendAsync(ReadOnlyMemory<byte> record, CancellationToken cancellationToken = default)
    {
        flushed();
        return inner.AppendAsync(record, cancellationToken);
    }

    public Task AppendAllAsync(ReadOnlyMemory<byte>[] records)
    {
        flushed();
        return inner.AppendAllAsync(records);
    }

    public Task WriteAllAsync(ReadOnlyMemory<byte>[] records) => inner.WriteAllAsync(records);

    public Task SyncAsync()
    {
        flushed();
        return inner.SyncAsync();
    }

    public IEnumerable<JournalRecord> Read(long from = 0) => inner.Read(from);

    public void TruncateBefore(long sequence) => inner.TruncateBefore(sequence);

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}
