using System.Buffers;
using System.Globalization;
using System.Threading.Channels;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Storage.Journals;

/// <summary>A journal of files in a folder of its own. Appends that wait at the same time share one fsync.</summary>
public sealed class Journal : IJournal
{
    private const string Extension = ".journal";
    private const int MaxBatchBytes = 8 << 20;

    private readonly string _directory;
    private readonly JournalOptions _options;
    private readonly DirectoryLock _lock;
    private readonly Lock _gate = new();

    // Held while the file is written, and never while it is flushed.
    private readonly Lock _writing = new();
    private readonly List<JournalSegment> _segments = [];
    private readonly Channel<PendingAppend> _queue;
    private readonly Thread _writer;
    private readonly ManualResetEventSlim _arrived = new(initialState: false, spinCount: 0);
    private JournalFile? _file;
    private long _nextSequence;
    private StorageException? _broken;
    private bool _disposed;

    private Journal(string directory, JournalOptions options, DirectoryLock directoryLock)
    {
        _directory = directory;
        _options = options;
        _lock = directoryLock;

        // All that goes on in the appender's thread is the signal that wakes the writer.
        _queue = Channel.CreateBounded<PendingAppend>(new BoundedChannelOptions(options.MaxQueuedAppends) { SingleReader = true, AllowSynchronousContinuations = true });
        _writer = new Thread(WriteLoop) { IsBackground = true, Name = "journal" };
    }

    /// <inheritdoc/>
    public long FirstSequence
    {
        get
        {
            lock (_gate)
            {
                return _segments[0].FirstSequence;
            }
        }
    }

    /// <inheritdoc/>
    public long NextSequence => Interlocked.Read(ref _nextSequence);

    private JournalSegment Last
    {
        get
        {
            lock (_gate)
            {
                return _segments[^1];
            }
        }
    }

    private bool IsFileFull => Last.Length > _options.SegmentLength;

    /// <summary>Opens a folder, and makes it where there is none. An end that a crash left half-written is cut off.</summary>
    /// <param name="directory">A folder for this journal alone.</param>
    /// <param name="options">How.</param>
    /// <param name="report">What was found.</param>
    /// <returns>The journal, to be disposed.</returns>
    /// <exception cref="StorageException">The folder is in use, a file is damaged, or it holds another format. Nothing was changed.</exception>
    public static Journal Open(string directory, JournalOptions options, out JournalReport report)
    {
        if (System.Text.Encoding.UTF8.GetByteCount(options.Format) > JournalFormat.MaxFormatLength)
        {
            throw new ArgumentException($"The format has more than {JournalFormat.MaxFormatLength} bytes.", nameof(options));
        }

        directory = Path.GetFullPath(directory);
        Journal journal = new(directory, options, DirectoryLock.Take(directory));
        try
        {
            report = journal.Load(repairs: true);
            journal._writer.Start();
            return journal;
        }
        catch (Exception e)
        {
            journal._file?.Dispose();
            journal._lock.Dispose();
            if (e is UnauthorizedAccessException or IOException and not StorageException)
            {
                throw StorageException.From(directory, e);
            }

            throw;
        }
    }

    /// <summary>Checks a journal that no process has open, and changes nothing.</summary>
    /// <param name="directory">Its folder.</param>
    /// <param name="options">How it was written.</param>
    /// <returns>What opening it would find.</returns>
    /// <exception cref="StorageException">The folder is in use, damaged, or of another format.</exception>
    public static JournalReport Check(string directory, JournalOptions options)
    {
        using DirectoryLock held = DirectoryLock.Take(directory);
        Journal journal = new(directory, options, held);
        using (journal._arrived)
        {
            return journal.Load(repairs: false);
        }
    }

    /// <summary>Reads every record that is intact, also behind damage. Any of them may be missing.</summary>
    /// <param name="directory">The folder of a journal that no process has open.</param>
    /// <returns>The records, oldest first.</returns>
    public static IEnumerable<JournalRecord> Salvage(string directory)
    {
        string[] paths = Directory.Exists(directory) ? Directory.GetFiles(directory, "*" + Extension) : [];
        foreach (string path in paths.Order(StringComparer.Ordinal))
        {
            byte[] file = ReadFile(path, long.MaxValue);
            for (int at = JournalFormat.HeaderLength; at < file.Length;)
            {
                int length = JournalFormat.TryReadRecord(
                    file.AsSpan(at), int.MaxValue, out ReadOnlySpan<byte> content, out long sequence, out _)
                    ? content.Length
                    : -1;
                if (length >= 0)
                {
                    yield return new(sequence, file.AsMemory(at + JournalFormat.RecordHeaderLength, length));
                }

                at += length < 0 ? JournalFormat.Alignment : (int)JournalFormat.LengthInFile(length);
            }
        }
    }

    /// <inheritdoc/>
    public ValueTask<long> AppendAsync(ReadOnlyMemory<byte> record, CancellationToken cancellationToken = default) => new(EnqueueAsync([record], continuesInWriter: false, cancellationToken));

    /// <inheritdoc/>
    /// <remarks>One fsync. Appended one by one, the first would wake the writer, and the others wait for a second one.</remarks>
    public Task AppendAllAsync(ReadOnlyMemory<byte>[] records) => EnqueueAsync(records, _options.ContinuesInWriter, CancellationToken.None);

    /// <inheritdoc/>
    /// <remarks>It writes on the caller's thread, also while the journal's own thread flushes.</remarks>
    public Task WriteAllAsync(ReadOnlyMemory<byte>[] records)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        long length = LengthOf(records);

        // Only the journal's thread begins a file, since it may be flushing the last one.
        if (length > MaxBatchBytes || IsFileFull)
        {
            return AppendAllAsync(records);
        }

        return TryWrite([records], (int)length, out _) is { } failure
            ? Task.FromException(failure)
            : Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task SyncAsync() => EnqueueAsync([], continuesInWriter: false, CancellationToken.None);

    /// <inheritdoc/>
    public IEnumerable<JournalRecord> Read(long from = 0)
    {
        (JournalSegment Segment, long Length)[] segments;
        lock (_gate)
        {
            segments = new (JournalSegment, long)[_segments.Count];
            for (int i = 0; i < segments.Length; i++)
            {
                segments[i] = (_segments[i], _segments[i].Length);
            }
        }

        for (int i = 0; i < segments.Length; i++)
        {
            if (i + 1 < segments.Length && segments[i + 1].Segment.FirstSequence <= from)
            {
                continue;
            }

            byte[] file;
            try
            {
                file = ReadFile(segments[i].Segment.Path, segments[i].Length);
            }
            catch (FileNotFoundException)
            {
                // Truncated since.
                continue;
            }

            int at = JournalFormat.HeaderLength;
            while (at < file.Length)
            {
                if (!JournalFormat.TryReadRecord(file.AsSpan(at), _options.MaxRecordLength, out ReadOnlySpan<byte> content, out long sequence, out _))
                {
                    throw Damaged(segments[i].Segment.Path, at);
                }

                int start = at + JournalFormat.RecordHeaderLength;
                int length = content.Length;
                at += (int)JournalFormat.LengthInFile(length);
                if (sequence >= from)
                {
                    yield return new JournalRecord(sequence, file.AsMemory(start, length));
                }
            }
        }
    }

    /// <inheritdoc/>
    public void TruncateBefore(long sequence)
    {
        lock (_gate)
        {
            // The last file stays: it says which number comes next.
            while (_segments.Count > 1 && _segments[1].FirstSequence <= sequence)
            {
                try
                {
                    File.Delete(_segments[0].Path);
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException)
                {
                    throw StorageException.From(_segments[0].Path, e);
                }

                _segments.RemoveAt(0);
            }
        }
    }

    /// <summary>Writes what is queued, then closes the files.</summary>
    /// <returns>A task that ends when everything is closed.</returns>
    public async ValueTask DisposeAsync()
    {
        if (_disposed)
        {
            return;
        }

        _disposed = true;
        _queue.Writer.TryComplete();
        await Task.Run(_writer.Join).ConfigureAwait(false);
        _arrived.Dispose();
        _ = TryFlush();
        CutOffRest(_segments[^1]);
        _file?.Dispose();
        _lock.Dispose();
    }

    private static byte[] ReadFile(string path, long length)
    {
        using FileStream stream = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        byte[] bytes = new byte[Math.Min(length, stream.Length)];
        stream.ReadExactly(bytes);
        return bytes;
    }

    private static StorageException Damaged(string path, long at) => new(
        StorageFault.CorruptFile,
        path,
        $"The record at byte {at} is damaged, and later records were written after it was on disk.",
        StorageRemedy.Rebuild);

    private long LengthOf(ReadOnlyMemory<byte>[] records)
    {
        long length = 0;
        foreach (ReadOnlyMemory<byte> record in records)
        {
            length += record.Length <= _options.MaxRecordLength ? JournalFormat.LengthInFile(record.Length) : throw new StorageException(
                StorageFault.LimitExceeded,
                _directory,
                $"A record of {record.Length} bytes is above the limit of {_options.MaxRecordLength}.",
                "Raise MaxRecordLength, or write smaller records.");
        }

        return length;
    }

    /// <returns>Number of the first record.</returns>
    private async Task<long> EnqueueAsync(ReadOnlyMemory<byte>[] records, bool continuesInWriter, CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        long length = LengthOf(records);
        if (length > MaxBatchBytes && records.Length > 1)
        {
            // What is written at once is copied into one buffer.
            long first = await EnqueueAsync(records[..(records.Length / 2)], continuesInWriter, cancellationToken).ConfigureAwait(false);
            await EnqueueAsync(records[(records.Length / 2)..], continuesInWriter, cancellationToken).ConfigureAwait(false);
            return first;
        }

        PendingAppend pending = new(records, length, continuesInWriter);
        try
        {
            await _queue.Writer.WriteAsync(pending, cancellationToken).ConfigureAwait(false);
        }
        catch (ChannelClosedException)
        {
            throw new ObjectDisposedException(nameof(Journal));
        }

        return await pending.Completion.Task.ConfigureAwait(false);
    }

    private JournalReport Load(bool repairs)
    {
        string[] paths = Directory.GetFiles(_directory, "*" + Extension);
        Array.Sort(paths, StringComparer.Ordinal);
        long records = 0;
        string? tornFile = null;
        long tornBytes = 0;
        long next = -1;
        for (int i = 0; i < paths.Length; i++)
        {
            bool last = i == paths.Length - 1;
            byte[] file = ReadFile(paths[i], long.MaxValue);
            if (!JournalFormat.TryReadHeader(file, out string format, out long first))
            {
                // A crash while a file was begun leaves it without a whole header, and without a record.
                if (last && file.Length <= JournalFormat.HeaderLength)
                {
                    tornFile = paths[i];
                    tornBytes = file.Length;
                    if (repairs)
                    {
                        File.Delete(paths[i]);
                    }

                    break;
                }

                throw Damaged(paths[i], 0);
            }

            if (format != _options.Format)
            {
                throw new StorageException(
                    StorageFault.VersionMismatch, paths[i], $"The file holds {format}, and this program reads {_options.Format}.", "Use the program's other version, or another folder.");
            }

            if (next >= 0 && first != next)
            {
                throw new StorageException(
                    StorageFault.CorruptFile,
                    paths[i],
                    $"The file begins with record {first}, and the one before ends before record {next}.",
                    StorageRemedy.Rebuild);
            }

            next = first;
            int at = JournalFormat.HeaderLength;
            while (at < file.Length
                && JournalFormat.TryReadRecord(file.AsSpan(at), _options.MaxRecordLength, out ReadOnlySpan<byte> content, out long sequence, out _)
                && sequence == next)
            {
                at += (int)JournalFormat.LengthInFile(content.Length);
                next++;
                records++;
            }

            if (at < file.Length)
            {
                // Only the end of the last file can be half-written: a new file begins when the one before is on disk.
                if (!last || JournalFormat.AnyLaterRecordCountsOn(file, at, _options.MaxRecordLength, next))
                {
                    throw Damaged(paths[i], at);
                }

                if (file.AsSpan(at).ContainsAnyExcept((byte)0))
                {
                    tornFile = paths[i];
                    tornBytes = file.Length - at;
                }

                if (repairs)
                {
                    using FileStream stream = new(paths[i], FileMode.Open, FileAccess.Write);
                    stream.SetLength(at);
                    stream.Flush(flushToDisk: true);
                }
            }

            _segments.Add(new JournalSegment(paths[i], first) { Length = at, DurableLength = at });
        }

        _nextSequence = Math.Max(next, 0);
        if (repairs && _segments is [.., var newest])
        {
            _file = new JournalFile(
                newest.Path, File.OpenHandle(newest.Path, FileMode.Open, FileAccess.Write, FileShare.Read));

            // The process before may have left records that it never flushed.
            _file.Flush();
        }
        else if (repairs)
        {
            BeginSegment();
        }

        return new JournalReport(records, tornFile, tornBytes);
    }

    private void BeginSegment()
    {
        string path = Path.Combine(_directory, _nextSequence.ToString("x16", CultureInfo.InvariantCulture) + Extension);
        SafeFileHandle file = File.OpenHandle(path, FileMode.Create, FileAccess.Write, FileShare.Read);
        try
        {
            RandomAccess.Write(file, JournalFormat.Header(_options.Format, _nextSequence), 0);
            RandomAccess.FlushToDisk(file);
            DurableFolder.Flush(_directory);
        }
        catch
        {
            file.Dispose();
            File.Delete(path);
            throw;
        }

        _file?.Dispose();
        _file = new JournalFile(path, file);
        lock (_gate)
        {
            _segments.Add(new JournalSegment(path, _nextSequence)
            {
                Length = JournalFormat.HeaderLength,
                DurableLength = JournalFormat.HeaderLength,
            });
        }
    }

    private void WriteLoop()
    {
        List<PendingAppend> batch = [];
        while (WaitForAppends())
        {
            long bytes = 0;
            while (bytes < MaxBatchBytes && _queue.Reader.TryRead(out PendingAppend? pending))
            {
                batch.Add(pending);
                bytes += pending.Length;
            }

            if (batch.Count > 0)
            {
                long first = 0;
                StorageException? failure = TryBeginFile()
                    ?? TryWrite(batch.ConvertAll(static one => one.Records), checked((int)bytes), out first)
                    ?? TryFlush();
                Complete(batch, first, failure);
                batch.Clear();
            }
        }
    }

    private bool WaitForAppends()
    {
        Task<bool> ready = _queue.Reader.WaitToReadAsync().AsTask();
        if (!ready.IsCompleted)
        {
            // Waiting for the task itself spins first: in a quiet process that costs more than all that is written.
            ready.GetAwaiter().UnsafeOnCompleted(_arrived.Set);
            _arrived.Wait();
            _arrived.Reset();
        }

        return ready.GetAwaiter().GetResult();
    }

    private static void Complete(List<PendingAppend> batch, long sequence, StorageException? failure)
    {
        foreach (PendingAppend pending in batch)
        {
            if (failure is null)
            {
                pending.Completion.SetResult(sequence);
                sequence += pending.Records.Length;
            }
            else
            {
                pending.Completion.SetException(failure);
            }
        }
    }

    private StorageException? TryBeginFile()
    {
        lock (_writing)
        {
            if (!IsFileFull || _broken is not null)
            {
                return _broken;
            }

            JournalSegment full = Last;
            try
            {
                // Only the last file may have anything behind its records.
                _file!.EndAt(full.Length);
                _file.Flush();
                BeginSegment();
                return null;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return full.DurableLength < full.Length ? Break(full, e) : StorageException.From(full.Path, e);
            }
        }
    }

    private StorageException? TryWrite(List<ReadOnlyMemory<byte>[]> appends, int bytes, out long first)
    {
        lock (_writing)
        {
            first = _nextSequence;
            if (_broken is not null || bytes == 0)
            {
                return _broken;
            }

            byte[] buffer = ArrayPool<byte>.Shared.Rent(bytes);
            JournalSegment segment = Last;
            try
            {
                int at = 0;
                long sequence = first;
                foreach (ReadOnlyMemory<byte> record in appends.SelectMany(static records => records))
                {
                    int length = (int)JournalFormat.LengthInFile(record.Length);
                    JournalFormat.WriteRecord(
                        buffer.AsSpan(at, length), record.Span, sequence++, segment.DurableLength);
                    at += length;
                }

                _file!.Write(buffer.AsSpan(0, at), segment.Length);
                lock (_gate)
                {
                    segment.Length += at;
                }

                Interlocked.Exchange(ref _nextSequence, sequence);
                return null;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                CutOffRest(segment);
                return StorageException.From(segment.Path, e);
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
    }

    private StorageException? TryFlush()
    {
        JournalSegment segment = Last;
        long length;
        lock (_writing)
        {
            length = segment.Length;
            if (_broken is not null || length == segment.DurableLength)
            {
                return _broken;
            }
        }

        try
        {
            _file!.Flush();
        }
        catch (IOException e)
        {
            return Break(segment, e);
        }

        lock (_writing)
        {
            segment.DurableLength = length;
        }

        return null;
    }

    /// <summary>After a failed fsync nobody knows what is on disk; only reading it again tells.</summary>
    private StorageException Break(JournalSegment segment, Exception cause)
    {
        lock (_writing)
        {
            return _broken = new StorageException(
                StorageFault.InputOutput,
                segment.Path,
                "The disk failed to make written data durable.",
                "Check the disk, then restart: the journal is read again.",
                cause);
        }
    }

    private void CutOffRest(JournalSegment segment)
    {
        try
        {
            _file!.EndAt(segment.Length);
        }
        catch (IOException e)
        {
            _broken = StorageException.From(segment.Path, e);
        }
    }

    private sealed class PendingAppend(ReadOnlyMemory<byte>[] records, long length, bool continuesInWriter)
    {
        public ReadOnlyMemory<byte>[] Records => records;

        /// <summary>Bytes in the file.</summary>
        public long Length => length;

        public TaskCompletionSource<long> Completion { get; } = new(continuesInWriter ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
