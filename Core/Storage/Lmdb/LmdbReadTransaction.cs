using System.Runtime.InteropServices;

namespace Cloud.Storage.Lmdb;

/// <summary>A snapshot: it sees the last commit before its begin, for as long as it lives. Any thread, one at a time. Long-lived ones keep freed pages from being used again.</summary>
public sealed unsafe partial class LmdbReadTransaction : LmdbTransaction
{
    private const nuint LongValue = 1 << 20;

    // Linux's MADV_DONTNEED. The pages of a file's map stay in the page cache, and come back when they are read.
    private const int NotNeeded = 4;

    private bool _active;
    private LmdbNative.Value _lastLong;

    internal LmdbReadTransaction(LmdbEnvironment environment)
        : base(environment)
    {
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        if (_active)
        {
            _active = false;
            UnmapLastLong();
            LmdbNative.TransactionReset(Native);
            Environment.Return(this);
        }
    }

    internal void Begin()
    {
        if (Native == 0)
        {
            Environment.Check(LmdbNative.TransactionBegin(Environment.Handle, 0, LmdbNative.TransactionReadOnly, out nint native));
            Native = native;
        }
        else
        {
            Environment.Check(LmdbNative.TransactionRenew(Native));
        }

        _active = true;
    }

    /// <summary>Ends the snapshot so that the databases that it has opened stay open.</summary>
    internal void KeepDatabases()
    {
        nint native = RequireOpen();
        (Native, _active) = (0, false);
        int code = LmdbNative.TransactionCommit(native);
        Environment.Return(this);
        Environment.Check(code);
    }

    internal void Free()
    {
        if (Native != 0)
        {
            LmdbNative.TransactionAbort(Native);
            Native = 0;
        }
    }

    /// <summary>Long values that were read once would stay in the resident memory, and grow it with the chain.</summary>
    private protected override void NoteRead(in LmdbNative.Value stored)
    {
        if (stored.Size >= LongValue && stored.Data != _lastLong.Data)
        {
            UnmapLastLong();
            _lastLong = stored;
        }
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nuint address, nuint length, int advice);

    private void UnmapLastLong()
    {
        if (_lastLong.Size > 0)
        {
            // It is advice, so a failure changes no result.
            nuint inPage = (nuint)_lastLong.Data % (nuint)System.Environment.SystemPageSize;
            _ = Advise((nuint)_lastLong.Data - inPage, _lastLong.Size + inPage, NotNeeded);
            _lastLong = default;
        }
    }
}
