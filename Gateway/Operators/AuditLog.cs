using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Status;

namespace Cloud.Gateway.Operators;

/// <summary>What operators did: a line of JSON each in a file that is only ever added to, and the newest in memory. Safe for several threads.</summary>
internal sealed class AuditLog(KeyOptions options)
{
    private const int Remembered = 1000;

    /// <summary>How much of the file's end is read at the start: room for that many entries.</summary>
    private const int TailLength = 1 << 20;

    private readonly Lock _gate = new();
    private readonly Queue<AuditEntry> _entries = new(ReadTail(options.AuditFile).TakeLast(Remembered));

    /// <summary>Notes an action; durable when it returns, where there is a file.</summary>
    /// <param name="entry">The action.</param>
    public void Add(AuditEntry entry)
    {
        lock (_gate)
        {
            if (options.AuditFile.Length > 0)
            {
                FileStreamOptions stream = new() { Mode = FileMode.Append, Access = FileAccess.Write, Share = FileShare.Read };
                if (!OperatingSystem.IsWindows())
                {
                    stream.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
                }

                using FileStream file = new(options.AuditFile, stream);
                file.Write([.. StatusJson.Write(entry), (byte)'\n']);
                file.Flush(flushToDisk: true);
            }

            _entries.Enqueue(entry);
            if (_entries.Count > Remembered)
            {
                _entries.Dequeue();
            }
        }
    }

    /// <summary>The newest entries.</summary>
    /// <param name="limit">How many.</param>
    /// <returns>Newest first.</returns>
    public ImmutableArray<AuditEntry> Newest(int limit)
    {
        lock (_gate)
        {
            return [.. _entries.Reverse().Take(limit)];
        }
    }

    private static IEnumerable<AuditEntry> ReadTail(string path)
    {
        if (!File.Exists(path))
        {
            yield break;
        }

        using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        file.Position = Math.Max(0, file.Length - TailLength);
        using StreamReader lines = new(file);
        while (lines.ReadLine() is { } line)
        {
            if (TryRead(line) is { } entry)
            {
                yield return entry;
            }
        }
    }

    private static AuditEntry? TryRead(string line)
    {
        try
        {
            return StatusJson.Read<AuditEntry>(Encoding.UTF8.GetBytes(line));
        }
        catch (Exception exception) when (exception is JsonException or FormatException)
        {
            // The tail begins inside a line, and a crash can cut the last one off. The file stays as it is.
            return null;
        }
    }
}
