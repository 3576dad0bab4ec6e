using System.Data.Common;
using Cloud.Silo.Hosting;
using Cloud.Storage;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Cloud.Host.Tests;

public sealed class HostLogFormatterTests
{
    private readonly Clock _clock = new();
    private readonly HostLogFormatter _formatter;

    public HostLogFormatterTests() => _formatter = new HostLogFormatter(_clock, Options.Create(new HostLogOptions()));

    [Fact]
    public void A_database_that_fails_is_told_once_in_ten_seconds_for_each_event_and_without_a_stack_trace()
    {
        Exception fault = new InvalidOperationException("The state could not be read.", new Fault("nobody listens"));
        string[] lines = ["2026-12-23T01:02:03.450Z fail: Orleans.Storage[7]", "      Error reading grain state", "      The database: nobody listens"];
        Assert.Equal(lines, Written(7, "Error reading grain state", fault));
        _clock.Now = TimeSpan.FromSeconds(9);
        Assert.Empty(Written(7, "Error reading grain state", fault));
        Assert.Equal("2026-12-23T01:02:03.450Z fail: Orleans.Storage[8]", Written(8, "Error reading grain state", fault)[0]);
        _clock.Now = TimeSpan.FromSeconds(10);
        Assert.Equal(lines, Written(7, "Error reading grain state", fault));
    }

    [Fact]
    public void A_damaged_file_is_told_with_its_remedy_and_without_a_stack_trace()
    {
        StorageException damage = Assert.Throws<StorageException>(void () =>
            throw new StorageException(StorageFault.CorruptFile, "data.mdb", "It is damaged.", "Restart."));
        Assert.Equal(
            ["      Following L1 failed", "      data.mdb: It is damaged. Restart."],
            Written(1, "Following L1 failed", new InvalidOperationException("Wrapped.", damage))[1..]);
    }

    [Fact]
    public void A_silo_that_stops_is_told_without_a_stack_trace()
    {
        Exception stopping = Assert.Throws<SiloUnavailableException>(void () =>
            throw new SiloUnavailableException("It is shutting down."));
        Assert.Equal(
            ["      Not sent", "      SiloUnavailableException: It is shutting down."],
            Written(1, "Not sent", stopping)[1..]);
    }

    [Fact]
    public void A_message_that_holds_the_drivers_stack_trace_is_its_first_line()
    {
        Assert.Equal(["2026-12-23T01:02:03.450Z fail: Orleans.Storage[7]", "      Failed to activate grain"], Written(7, "Failed to activate grain\n   at Npgsql.NpgsqlDataReader.NextResult()", null));
        Assert.Empty(Written(7, "Failed to activate grain\n   at Npgsql.NpgsqlDataReader.NextResult()", null));
    }

    [Fact]
    public void A_silo_that_is_gone_is_told_without_a_stack_trace()
    {
        Exception fault = System.Runtime.ExceptionServices.ExceptionDispatchInfo.SetCurrentStackTrace(new SiloUnavailableException("it is dead"));
        Assert.Equal(["      Not sent", "      SiloUnavailableException: it is dead"], Written(7, "Not sent", fault)[1..]);
    }

    [Fact]
    public void Everything_else_is_written_whole_and_each_time()
    {
        for (int time = 0; time < 2; time++)
        {
            string[] lines = Written(7, "two\nlines", new InvalidOperationException("broken"));
            Assert.Equal(["2026-12-23T01:02:03.450Z fail: Orleans.Storage[7]", "      two", "      lines", "      System.InvalidOperationException: broken"], lines);
        }
    }

    [Fact]
    public void Every_line_names_the_rollup_where_a_process_runs_several()
    {
        HostLogFormatter formatter = new(_clock, Options.Create(new HostLogOptions { Rollup = "bakery" }));
        Assert.Equal(["bakery | 2026-12-23T01:02:03.450Z fail: Orleans.Storage[7]", "bakery |       two", "bakery |       lines"], Written(7, "two\nlines", null, formatter));
    }

    [Theory]
    [InlineData(59, true)]
    [InlineData(14_000, false)]
    public void A_standstill_is_told_unless_it_is_longer_than_the_silo_runs(int seconds, bool isTold)
    {
        _clock.Now = TimeSpan.FromMinutes(1);
        using StringWriter writer = new();
        LogEntry<KeyValuePair<string, object?>[]> entry = new(
            LogLevel.Warning, "Orleans.Runtime.Watchdog", new EventId(100150), [new("Duration", TimeSpan.FromSeconds(seconds))], null, static (_, _) => "a deadlock");
        _formatter.Write(entry, null, writer);
        Assert.Equal(isTold, writer.ToString().Contains("a deadlock", StringComparison.Ordinal));
    }

    private string[] Written(int id, string message, Exception? exception, HostLogFormatter? formatter = null)
    {
        using StringWriter writer = new();
        LogEntry<string> entry = new(LogLevel.Error, "Orleans.Storage", new EventId(id), message, exception, static (state, _) => state);
        (formatter ?? _formatter).Write(entry, null, writer);
        return writer.ToString().Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
    }

    private sealed class Fault(string message) : DbException(message);

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override DateTimeOffset GetUtcNow() => new(2026, 12, 23, 1, 2, 3, 450, TimeSpan.Zero);

        public override long GetTimestamp() => Now.Ticks;
    }
}
