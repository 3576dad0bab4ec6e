using System.Collections.Concurrent;
using System.Data.Common;
using System.Globalization;
using Cloud.Storage;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;
using Orleans.Networking.Shared;
using Orleans.Runtime.Messaging;

namespace Cloud.Silo.Hosting;

/// <summary>
/// The console's log: with times, and with the rollup on every line where a process runs several.
/// Only a defect has a stack trace.
/// A database that fails is one line and no stack trace, and each event about it comes at most once in ten seconds, since every membership and storage call of Orleans logs it several times.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="options">How it writes.</param>
internal sealed class HostLogFormatter(TimeProvider time, IOptions<HostLogOptions> options) : ConsoleFormatter(FormatterName)
{
    /// <summary>The name by which it is chosen.</summary>
    public const string FormatterName = "preconf";

    private const string Indent = "      ";

    /// <summary>How stack traces and exceptions of the database's driver begin, where they are part of a message.</summary>
    private const string Driver = "Npgsql.";

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<(string Category, int Event), long> _said = new();
    private readonly long _started = time.GetTimestamp();
    private readonly string _rollup = options.Value.Rollup is { Length: > 0 } name ? $"{name} | " : "";

    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        if (IsFalseAlarm(in logEntry))
        {
            return;
        }

        string message = logEntry.Formatter(logEntry.State, logEntry.Exception);
        DbException? fault = CauseOf<DbException>(logEntry.Exception);
        bool isTrace = fault is null && message.Contains(Driver, StringComparison.Ordinal);
        if ((fault is not null || isTrace) && !IsDue((logEntry.Category, logEntry.EventId.Id)))
        {
            return;
        }

        string level = logEntry.LogLevel switch
        {
            LogLevel.Trace => "trce",
            LogLevel.Debug => "dbug",
            LogLevel.Information => "info",
            LogLevel.Warning => "warn",
            LogLevel.Error => "fail",
            _ => "crit",
        };
        textWriter.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{_rollup}{time.GetUtcNow():yyyy-MM-dd'T'HH:mm:ss.fff'Z'} {level}: {logEntry.Category}[{logEntry.EventId.Id}]"));
        Say(textWriter, isTrace ? FirstLineOf(message) : message);
        if (logEntry.Exception is { } exception)
        {
            Say(textWriter, fault is not null ? $"The database: {fault.Message}" : Describe(exception));
        }
    }

    private static string Describe(Exception exception) =>
        CauseOf<StorageException>(exception) is { } storage ? storage.Message
        : IsUnreachable(exception) ? $"{exception.GetType().Name}: {FirstLineOf(exception.Message)}"
        : exception.ToString();

    /// <summary>Until its first check Orleans' watchdog counts from the machine's start, and warns of a deadlock that is older than the silo.</summary>
    private bool IsFalseAlarm<TState>(in LogEntry<TState> entry) =>
        entry is { Category: "Orleans.Runtime.Watchdog", State: IEnumerable<KeyValuePair<string, object?>> values }
        && values.Any(value => value.Value is TimeSpan stalled && stalled > time.GetElapsedTime(_started));

    private bool IsDue((string Category, int Event) key)
    {
        long now = time.GetTimestamp();
        while (true)
        {
            if (!_said.TryGetValue(key, out long said))
            {
                if (_said.TryAdd(key, now))
                {
                    return true;
                }
            }
            else if (time.GetElapsedTime(said, now) < Pause)
            {
                return false;
            }
            else if (_said.TryUpdate(key, now, said))
            {
                return true;
            }
        }
    }

    /// <summary>Whether it says that another silo is not there. Its stack trace says nothing more, and takes up to 0.2 s to make, just while this silo takes the other's work over.</summary>
    private static bool IsUnreachable(Exception exception) =>
        exception is OrleansMessageRejectionException or ClientNotAvailableException or ConnectionFailedException or SocketConnectionException or ConnectionResetException or ConnectionAbortedException
            or TimeoutException or SiloUnavailableException

        // Orleans has no type of its own for a grain that finds no silo, as when the last one stops.
        || (exception is OrleansException
            && exception.Message.StartsWith("No active nodes", StringComparison.Ordinal));

    private static string FirstLineOf(string message)
    {
        int end = message.AsSpan().IndexOfAny('\r', '\n');
        return end < 0 ? message : message[..end];
    }

    private void Say(TextWriter writer, string text) => writer.WriteLine(_rollup + Indent + text.ReplaceLineEndings(Environment.NewLine + _rollup + Indent));

    private static T? CauseOf<T>(Exception? exception)
        where T : Exception
    {
        for (Exception? at = exception; at is not null; at = at.InnerException)
        {
            if (at is T fault)
            {
                return fault;
            }
        }

        return null;
    }
}
