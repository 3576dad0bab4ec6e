using System.Text;
using System.Text.Json;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Status;
using Cloud.Tenants;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Operators;

/// <summary>Records operators' actions in the store, which keeps the newest, and in a file if one is named.</summary>
internal sealed partial class AuditLog(
    KeyOptions options, ITenantStore store, TimeProvider time, ILogger<AuditLog> logger)
{
    /// <summary>How much of the file's end is imported: room for all entries that the store keeps.</summary>
    private const int TailLength = 1 << 20;

    // Any key can cause refusals, and each entry is a write to the storage that the validators wait for.
    private static readonly RateLimit RefusalsOfKey = new(PerSecond: 0.2, Burst: 30);

    private readonly ClientLimiter _refusals = new(time);
    private readonly Lock _gate = new();

    /// <summary>The import of the entries at the end of an audit file, if it has any.</summary>
    public static ITenantCommand[] ImportOf(string path) =>
        ReadTail(path).ToArray() is [_, ..] entries ? [new ImportAudit([.. entries])] : [];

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

    /// <summary>Records an action. That has happened, so a failure is logged and its answer still goes out.</summary>
    public async Task AddAsync(AuditEntry entry)
    {
        if (entry.Status >= 400 && !_refusals.TryTake(entry.Key, in RefusalsOfKey, 1, out _))
        {
            return;
        }

        // The file has milliseconds, and an import knows an entry by its value.
        entry = entry with { At = DateTimeOffset.FromUnixTimeMilliseconds(entry.At.ToUnixTimeMilliseconds()) };
        try
        {
            await store.ExecuteAsync(new AppendAudit(entry), CancellationToken.None);
        }
        catch (TenantStoreException exception)
        {
            LogUnstored(entry.Action, entry.Key, entry.Status, exception.Message);
        }

        if (options.AuditFile.Length > 0)
        {
            Append(entry);
        }
    }

    /// <summary>The newest entries of all gateways, newest first.</summary>
    public async Task<AuditEntry[]> ReadAsync(int limit, CancellationToken token) =>
        [.. (await store.ReadAsync(TenantAudit.Part, token)).As<TenantAudit>().Entries.Reverse().Take(limit)];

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

    private void Append(AuditEntry entry)
    {
        FileStreamOptions stream = new() { Mode = FileMode.Append, Access = FileAccess.Write, Share = FileShare.Read };
        if (!OperatingSystem.IsWindows())
        {
            stream.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        lock (_gate)
        {
            using FileStream file = new(options.AuditFile, stream);
            file.Write([.. StatusJson.Write(entry), (byte)'\n']);
            file.Flush(flushToDisk: true);
        }
    }

    [LoggerMessage(LogLevel.Error, "The audit log lacks {Action} by the key {Key} with status {Status}: {Reason}")]
    private partial void LogUnstored(string action, string key, int status, string reason);
}
